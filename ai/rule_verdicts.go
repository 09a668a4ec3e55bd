package ai

import (
	"context"

	"github.com/escapement-go/scheduler/console"
)

// ruleUnknownOutcome is the kind of the console's alert.
const ruleUnknownOutcome = "unknown_outcome"

// verdictRule is evaluated for every request, because a cached pass may be minutes old.
var verdictRule = analysisRule{"verdicts", (*ruleBasedAnalyzer).checkVerdicts}

// checkVerdicts returns the errors and warnings that the scheduler itself reports.
func (a *ruleBasedAnalyzer) checkVerdicts(ctx context.Context, _ *scheduleAnalysisInput) (found []Finding, err error) {
	var status console.Status
	err = a.console.get(ctx, consoleAccess{}, "status?brief=true", &status)
	for _, n := range status.Alerts {
		if n.Kind == ruleUnknownOutcome {
			found = append(found, Finding{Rule: n.Kind, Severity: "fault", Task: n.Values.Task, Text: a.redact.clean(n.Title + ": " + alertDetails(&n))})
		}
	}

	for _, p := range problemsOf(&status) {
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
