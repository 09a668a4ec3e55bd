package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/ledger"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// TickOutcome is what became of a tick.
type TickOutcome uint8

// The outcomes of ticks. The zero value is none.
const (
	TickRan     TickOutcome = iota + 1 // it made the run named in Tick.Run
	TickSkipped                        // an earlier run, Tick.Run, had not ended
	TickMerged                         // the run of another tick does its work: of a later one or, if Tick.Run is set, of that earlier one
	TickMissed                         // its time has passed, and it makes no run: Tick.Reason says why
	TickPaused                         // it came in a pause, and the catch-up policy does not run it
	TickBlocked                        // it could not be decided; Tick.Reason says why
)

// String returns the outcome's word, such as "skipped".
func (o TickOutcome) String() string { return store.TickOutcome(o).String() }

// MarshalText implements [encoding.TextMarshaler].
func (o TickOutcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (o *TickOutcome) UnmarshalText(text []byte) error {
	return parseWord(o, TickBlocked, "outcome of a tick", text)
}

// A Tick is a nominal time of a schedule and what became of it.
type Tick struct {
	Nominal time.Time `json:"nominal,omitzero"` // in the trigger's zone
	// Until is the end of a span of ticks with the same outcome, if it cannot be split into
	// its ticks because the trigger has changed since; else zero.
	Until   time.Time     `json:"until,omitzero"`
	Outcome TickOutcome   `json:"outcome"`
	Reason  string        `json:"reason,omitzero"`
	Run     RunID         `json:"run,omitzero"`
	Version int           `json:"version,omitzero"` // of the schedule
	Decided time.Time     `json:"decided,omitzero"` // when the outcome was recorded
	Late    time.Duration `json:"late,omitzero"`    // of a tick that ran: from its nominal time until it was decided

	// Backfilled means that the run was asked for by [Scheduler.Backfill]. Reason has
	// what had become of the tick before.
	Backfilled bool `json:"backfilled,omitzero"`
}

// tickJSON is a Tick whose duration is a text: the field here hides the one of the Tick.
type tickJSON struct {
	*plainTick
	Late string `json:"late,omitempty"`
}

type plainTick Tick

// MarshalJSON implements [json.Marshaler].
func (t Tick) MarshalJSON() ([]byte, error) {
	return json.Marshal(tickJSON{(*plainTick)(&t), duration(t.Late)})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *Tick) UnmarshalJSON(data []byte) error {
	v := tickJSON{plainTick: (*plainTick)(t)}
	if err := json.Unmarshal(data, &v); err != nil || v.Late == "" {
		return err
	}
	late, err := time.ParseDuration(v.Late)
	t.Late = late
	return err
}

// viewTick returns a row of the ledger as a Tick, with its times in a zone.
func viewTick(row *store.Tick, zone *time.Location) Tick {
	t := Tick{
		Nominal: instant(row.From).In(zone), Outcome: TickOutcome(row.Outcome), Reason: row.Reason, Run: RunID(row.Run), Version: int(row.Version),
		Decided: instant(row.Decided), Late: time.Duration(row.Late), Backfilled: row.Backfill,
	}
	if row.To != row.From {
		t.Until = instant(row.To).In(zone)
	}
	return t
}

// Ticks yields the ledger of a schedule: the one outcome of each tick with a nominal time in [from, to), in order. A
// zero time is no bound. Nominal times of an interval are on the elapsed clock. A schedule that was deleted still has
// its ledger. Ticks that retention has dropped are missing.
//
// Errors: [ErrNotFound]; [ErrTriggerUnavailable] where only a Go trigger knows which ticks a row stands for.
func (s *Scheduler) Ticks(ctx context.Context, id string, from, to time.Time) iter.Seq2[Tick, error] {
	lo, hi := max(nanos(from), 0), int64(math.MaxInt64)
	if !to.IsZero() {
		hi = nanos(to)
	}

	return func(yield func(Tick, error) bool) {
		book, err := openBook(ctx, s, id)
		if err != nil {
			yield(Tick{}, failure(err, "ticks of schedule %q", id))
			return
		}

		for row, err := range book.Ticks(lo, hi) {
			if err != nil {
				yield(Tick{}, failure(err, "ticks of schedule %q", id))
				return
			}
			if !yield(viewTick(&row, book.Zone), nil) {
				return
			}
		}
	}
}

// openBook opens the ledger of a schedule.
func openBook(ctx context.Context, s *Scheduler, id string) (*ledger.Book, error) {
	if err := s.reading(ctx); err != nil {
		return nil, err
	}
	return in(s).keeper.Book(ctx, id)
}

// ExplainTick answers why a schedule did, or did not, run at a time. The answer is the
// Reason, a whole sentence: out of the ledger if the time is a tick that was decided, else by
// looking at the trigger and at what holds the tick up. A time without an entry in the ledger
// has no Outcome. Errors: [ErrNotFound].
func (s *Scheduler) ExplainTick(ctx context.Context, id string, at time.Time) (tick Tick, err error) {
	defer during(&err, "explain a tick of schedule %q", id)
	if err := reconcile.Time(at); err != nil {
		return Tick{}, err
	}
	book, err := openBook(ctx, s, id)
	if err != nil {
		return Tick{}, err
	}

	row, why, err := book.Explain(at.UnixNano())
	if err != nil {
		return Tick{}, err
	}
	if row.Outcome == 0 {
		return Tick{Nominal: at.In(book.Zone), Reason: why}, nil
	}
	tick = viewTick(&row, book.Zone)
	tick.Reason = why
	return tick, nil
}

// Backfill runs the ticks in [from, to) that have not run yet, the earliest first, one after another, pace apart at
// least. The range may begin before the schedule was made. Ticks in the future, and ticks that already wait for their
// turn, are left out. Ticks that come meanwhile go before those that are backfilled. It returns the number of ticks.
//
// No tick runs twice: one whose outcome the history has dropped ([WithRetention]) may have run, and is left out.
//
// Skipped, merged, missed and paused ticks have not run, and so they are backfilled. But a handler that begins at
// [Execution.Since] has done their work in a later run: backfill its schedule only for the time before it was made.
//
// Errors: [ErrNotFound]; [ErrInvalid] for an empty range, for an interval, which has only the ticks that it had, and
// for more than 100,000 ticks, or so many scattered ones that they make more than 1,024 spans; [ErrTriggerUnavailable];
// the errors of every call.
func (s *Scheduler) Backfill(ctx context.Context, id string, from, to time.Time, pace time.Duration) (n int, err error) {
	defer during(&err, "backfill schedule %q", id)
	if pace < 0 {
		return 0, fmt.Errorf("pace %v is negative: %w", pace, ErrInvalid)
	}
	if !from.Before(to) {
		return 0, fmt.Errorf("the range is empty, from %v to %v: %w", from, to, ErrInvalid)
	}

	for {
		if err := s.reading(Linearizable(ctx)); err != nil { // the leader refuses what is asked for of an older state
			return 0, err
		}
		b, n, err := in(s).keeper.Missing(ctx, id, nanos(from), nanos(to))
		if err != nil || n == 0 {
			return 0, err
		}
		b.Pace = int64(pace)
		res, err := in(s).node.Propose(ctx, store.Command{Kind: store.KindBackfill, Backfill: b})
		if err != nil {
			return 0, err
		}
		if res.Code == store.CodeConflict && ctx.Err() == nil {
			continue // the schedule has moved since its ledger was read
		}
		if err := node.ResultError(res); err != nil {
			return 0, err
		}
		return n, nil
	}
}

// A Count is how much there is that has something in common: ticks of a minute ([Scheduler.Forecast]), or runs
// ([Scheduler.Count]). What was not asked for is zero.
type Count struct {
	Time   time.Time `json:"time,omitzero"` // the beginning of its minute or hour
	Task   string    `json:"task,omitzero"`
	State  RunState  `json:"state,omitzero"` // [Scheduled] is the zero state, so JSON leaves it out
	Queue  string    `json:"queue,omitzero"`
	Tenant string    `json:"tenant,omitzero"`
	Cause  string    `json:"cause,omitzero"` // see [Run.Cause]

	N         int       `json:"n"`
	Schedules int       `json:"schedules,omitzero"` // that have any of the ticks
	Took      Histogram `json:"took,omitzero"`      // how long the runs took that have ended

	// Minute equals Time in the results of [Scheduler.Forecast].
	//
	// Deprecated: Use Time.
	Minute time.Time `json:"-"`

	// Ticks equals N in the results of [Scheduler.Forecast].
	//
	// Deprecated: Use N.
	Ticks int `json:"-"`
}

// maxForecast bounds the window of a forecast.
const maxForecast = 35 * 24 * time.Hour

// Forecast returns the ticks of all schedules that are not paused in [from, to), counted by the minute; minutes without
// a tick are left out. The window is 35 days at most. Ticks count at their nominal times: Forecast does not know of
// jitter, of how long runs take, nor of the overlap policy. The cost grows with the number of ticks.
//
// With declarations ([WithSchedule], [WithCron], [WithScheduleFile], [WithScheduleSource]) it counts as if they were applied, and applies
// nothing; see [Scheduler.Lint]. That works before Start too.
//
// Errors: [ErrInvalid]; the error of ctx; the faults of declarations. With [ErrTriggerUnavailable] it returns the ticks
// of all other schedules: those have Go triggers that are not on this node or do not answer.
func (s *Scheduler) Forecast(ctx context.Context, from, to time.Time, declared ...Option) (loads []Count, err error) {
	defer during(&err, "forecast")
	if err := cmp.Or(reconcile.Time(from), reconcile.Time(to)); err != nil {
		return nil, err
	}
	if window := to.Sub(from); window <= 0 || window > maxForecast {
		return nil, fmt.Errorf("from %v to %v: want a window up to 35 days: %w", from, to, ErrInvalid)
	}

	p, _, err := plan(ctx, s, declared)
	if err != nil {
		return nil, err
	}

	minutes, err := forecast.Ticks(ctx, p.Schedules, from.Truncate(time.Minute), to)
	if err != nil {
		return nil, err
	}

	for _, m := range minutes {
		loads = append(loads, Count{Time: m.Time, N: m.Ticks, Schedules: m.Schedules, Minute: m.Time, Ticks: m.Ticks})
	}
	return loads, p.Unanswered()
}

// WithOnMissed sets a function that is called with each tick of a schedule that does no work: it was skipped, missed or
// blocked, and t.Reason says why. After an outage one call may stand for a span of ticks with the same outcome: then t.Until
// is its end. The function does not get ticks that were merged, or that came in a pause. Default: none.
//
// The function is called in the same way as the one of [WithOnFailed]. [Scheduler.Ticks] has all ticks.
func WithOnMissed(f func(ctx context.Context, schedule string, t Tick)) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("function for missed ticks is nil: %w", ErrInvalid))
		}
		c.Missed = func(ctx context.Context, sc *store.Schedule, t *store.Tick) { f(ctx, sc.ID, viewTick(t, zoneOf(sc))) }
	})
}
