package storebridge

import "iter"

var (
	olderRun      func(st, schedule any) (run any, lasting bool)
	withOlderRuns func(st any) iter.Seq[string]
)

// RegisterOlderRuns is like [Register] for [OlderRun] and [WithOlderRuns].
func RegisterOlderRuns(run func(st, schedule any) (any, bool), schedules func(st any) iter.Seq[string]) struct{} {
	olderRun, withOlderRuns = run, schedules
	return struct{}{}
}

// OlderRun returns the run that blocks a *store.Schedule if its task, input or options differ from
// the schedule's, or else nil. lasting means that a tick would not change that. Run is store.Run.
func OlderRun[Run any](st, schedule any) (_ *Run, lasting bool) {
	run, lasting := olderRun(st, schedule)
	return run.(*Run), lasting
}

// WithOlderRuns yields the IDs of the schedules that had an [OlderRun] after their last tick.
func WithOlderRuns(st any) iter.Seq[string] { return withOlderRuns(st) }
