package ai

import "context"

// verdictRule is evaluated for every request, because a cached pass may be minutes old.
var verdictRule = analysisRule{"verdicts", (*ruleBasedAnalyzer).checkVerdicts}

// checkVerdicts returns the errors and warnings that the scheduler itself reports.
func (a *ruleBasedAnalyzer) checkVerdicts(ctx context.Context, _ *scheduleAnalysisInput) (found []Finding, err error) {
	problems, err := a.console.clusterProblems(ctx)
	for _, p := range problems {
		if p.Severity == "info" {
			continue
		}

		f := Finding{Rule: p.Kind, Severity: "warning", Text: a.redact.clean(p.Reason)}
		if p.Severity == "error" {
			f.Severity = "fault"
		}
		switch p.SubjectType() {
		case "task":
			f.Task = p.Subject
		case "schedule":
			f.Schedule = p.Subject
		case "queue":
			f.Queue = p.Subject
		}
		found = append(found, f)
	}
	return found, err
}
