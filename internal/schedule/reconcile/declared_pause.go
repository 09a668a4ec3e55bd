package reconcile

import (
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleIgnored is the lint rule for a change of a declaration that has no effect. Its findings are
// notes, because programs may rely on that.
const ruleIgnored = "ignored"

// pauseIgnored reports whether a declaration has added or removed Paused without effect on stored,
// which may be nil. It is false if the difference comes from a pause or resume at run time.
func pauseIgnored(stored *store.Schedule, declared bool) bool {
	if stored == nil || stored.Paused == declared || stored.PausedBy != nil {
		return false
	}
	switch last := stored.Declaration; {
	case last != nil:
		return last.PauseIgnored || last.Paused != declared
	case declared:
		return stored.Pause.IsZero() // it was never resumed
	}
	return stored.Declared != 0 && stored.PausedAt == stored.CreatedAt
}

// warnOfIgnoredPause logs the result of [pauseIgnored] for a declaration that was just stored.
func (r *Reconciler) warnOfIgnoredPause(before, declared *store.Schedule) {
	switch {
	case !pauseIgnored(before, declared.Paused), before.App == declared.App && before.Gen > declared.Gen:
	case declared.Paused:
		r.log.Warn("schedule is declared as paused but is active; pause it in the console or with escapement schedules pause (in Go, PauseSchedule)", keyScheduleID, declared.ID)
	default:
		r.log.Warn("schedule is no longer declared as paused but stays paused; resume it in the console or with escapement schedules resume (in Go, ResumeSchedule)", keyScheduleID, declared.ID)
	}
}

// lintPause reports the result of [pauseIgnored] for a stored or proposed schedule.
func (p *Plan) lintPause(sc *forecast.Schedule) []forecast.LintFinding {
	ignored, proposed := p.ignoredPauses[sc.ID]
	if !proposed {
		ignored = sc.Declaration != nil && pauseIgnored(sc.Schedule, sc.Declaration.Paused)
	}
	if !ignored {
		return nil
	}

	f := cron.Finding{Severity: cron.Note, Rule: ruleIgnored, Text: message.LintPauseIgnored}
	if sc.Paused {
		f.Text = message.LintResumeIgnored
	}
	return []forecast.LintFinding{{Schedule: sc.ID, Where: sc.Where, Finding: f}}
}
