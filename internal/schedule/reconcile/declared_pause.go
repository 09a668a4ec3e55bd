package reconcile

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleIgnored is the lint rule for a change of a declaration that has no effect. Its findings are
// notes, because programs may rely on that.
const ruleIgnored = "ignored"

const keyPaused = "paused"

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

// ChangesPause reports whether a declaration of c pauses or resumes stored, which may be nil. That
// includes a change that a process without [Config].AppliesChanges has declared in vain, unless
// someone has paused or resumed the schedule since.
func (c *Config) ChangesPause(stored, declared *store.Schedule) bool {
	if !c.AppliesChanges || stored == nil || stored.Paused == declared.Paused || isOlderDeclaration(declared, stored) {
		return false
	}
	if last := stored.Declaration; last != nil {
		return last.PauseIgnored || last.Paused != declared.Paused
	}
	return pauseIgnored(stored, declared.Paused)
}

// withDeclaredPause returns the schedule of d with Paused as it was declared.
func (d *ScheduleDefinition) withDeclaredPause() *store.Schedule {
	sc := d.Schedule
	sc.Paused = d.declaresPause
	return &sc
}

func isOlderDeclaration(declared, stored *store.Schedule) bool {
	return declared.App == stored.App && declared.Gen < stored.Gen
}

// settlePause applies or reports the change of Paused in a declaration that has just replaced
// before, which may be nil. The stored declaration marks the change as ignored until the pause
// command commits, so the next start completes it after a crash.
func (r *Reconciler) settlePause(ctx context.Context, before *store.Schedule, d *ScheduleDefinition) error {
	if !r.cfg.ChangesPause(before, &d.Schedule) {
		r.warnOfIgnoredPause(before, &d.Schedule)
		return nil
	}
	if err := r.applyPaused(ctx, d); err != nil {
		return fmt.Errorf("apply the change of Paused: %w", err)
	}
	r.log.Info("changed declaration paused or resumed the schedule", keyScheduleID, d.Schedule.ID, keyPaused, d.Schedule.Paused)
	return nil
}

// warnOfIgnoredPause logs the result of [pauseIgnored] for a declaration that was just stored.
func (r *Reconciler) warnOfIgnoredPause(before, declared *store.Schedule) {
	switch {
	case !pauseIgnored(before, declared.Paused), isOlderDeclaration(declared, before):
	case declared.Paused:
		r.log.Warn("schedule is declared as paused but is active; pause it in the console or with escapement schedules pause (in Go, PauseSchedule), or adopt edition 2027", keyScheduleID, declared.ID)
	default:
		r.log.Warn("schedule is no longer declared as paused but stays paused; resume it in the console or with escapement schedules resume (in Go, ResumeSchedule), or adopt edition 2027", keyScheduleID, declared.ID)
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
