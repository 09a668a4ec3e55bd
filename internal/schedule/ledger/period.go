package ledger

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// closed reports whether the schedule's period at the given time had its tick before the
// current trigger was set.
func (r *TickReader) closed(at int64) bool {
	p := r.Schedule.Period
	return p != nil && r.Schedule.Trigger.OncePer != 0 && p.Closed.From <= at && at <= p.Closed.To
}

// withdrawn reports whether row announces the suppression of a tick that is still to come, and
// a later edit has removed that tick or lifted the limit.
func (r *TickReader) withdrawn(row *store.Tick) bool {
	announced := row.Outcome == store.TickMerged && row.Run.IsZero() && row.Decided < row.From
	if !announced || row.From <= r.Wall || r.Schedule.Period == nil {
		return false
	}
	return !r.closed(row.From) || r.Rule != nil && r.Rule.Next(row.From-1) != row.From
}

// explainClosed explains a time for which closed is true.
func (r *TickReader) explainClosed() string {
	reasons := map[store.Period]string{store.PeriodDay: message.DayHadTick, store.PeriodWeek: message.WeekHadTick, store.PeriodMonth: message.MonthHadTick}
	return fmt.Sprintf(message.TickNotRun, store.TickMerged) + ": " + reasons[r.Schedule.Trigger.OncePer]
}
