package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/ledger"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// TickOutcome is the recorded outcome of a schedule's tick.
type TickOutcome uint8

// Tick outcomes. The zero value means that none is recorded.
const (
	TickRan     TickOutcome = iota + 1 // created the run Tick.Run
	TickSkipped                        // an earlier run, Tick.Run, was unfinished
	TickMerged                         // covered by a later tick's run, by the earlier run Tick.Run if that is set, or by its period's tick; see [OncePerMonth]
	TickMissed                         // too late to run; see Tick.Reason
	TickPaused                         // fell in a pause and was not caught up
	TickBlocked                        // could not be processed; see Tick.Reason
)

// String returns the outcome's name, such as "skipped".
func (o TickOutcome) String() string { return store.TickOutcome(o).String() }

// MarshalText implements [encoding.TextMarshaler].
func (o TickOutcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (o *TickOutcome) UnmarshalText(text []byte) error {
	return parseEnum(o, TickBlocked, "tick outcome", text)
}

// A Tick is one firing time of a schedule, with its outcome.
type Tick struct {
	Nominal time.Time `json:"nominal,omitzero"` // in the trigger's zone
	// Until is set if this entry covers a span of ticks with the same outcome that
	// cannot be expanded because the trigger has changed.
	Until   time.Time     `json:"until,omitzero"`
	Outcome TickOutcome   `json:"outcome"`
	Reason  string        `json:"reason,omitzero"`
	Run     RunID         `json:"run,omitzero"`
	Version int           `json:"version,omitzero"` // of the schedule
	Decided time.Time     `json:"decided,omitzero"` // when the outcome was recorded; zero while the schedule is still paused or blocked
	Late    time.Duration `json:"late,omitzero"`    // delay from Nominal to Decided, if the tick ran

	// Backfilled reports that [Scheduler.Backfill] created the run. Reason then
	// gives the tick's previous outcome.
	Backfilled bool `json:"backfilled,omitzero"`
}

type tickJSON struct {
	*tickWithoutMarshalers
	Late string `json:"late,omitempty"`
}

type tickWithoutMarshalers Tick

// MarshalJSON implements [json.Marshaler].
func (t Tick) MarshalJSON() ([]byte, error) {
	return json.Marshal(tickJSON{(*tickWithoutMarshalers)(&t), formatDuration(t.Late)})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *Tick) UnmarshalJSON(data []byte) error {
	v := tickJSON{tickWithoutMarshalers: (*tickWithoutMarshalers)(t)}
	if err := json.Unmarshal(data, &v); err != nil || v.Late == "" {
		return err
	}
	late, err := time.ParseDuration(v.Late)
	t.Late = late
	return err
}

func publicTick(row *store.Tick, zone *time.Location) Tick {
	t := Tick{
		Nominal: timeFromNanos(row.From).In(zone), Outcome: TickOutcome(row.Outcome), Reason: row.Reason, Run: RunID(row.Run), Version: int(row.Version),
		Decided: timeFromNanos(row.Decided), Late: time.Duration(row.Late), Backfilled: row.Backfill,
	}
	if row.To != row.From {
		t.Until = timeFromNanos(row.To).In(zone)
	}
	return t
}

// Ticks yields a schedule's tick history in order: the outcome of each firing
// time in [from, to) that is still stored. A zero time means no bound. Deleting
// a schedule does not delete its history. Interval triggers, such as [Every],
// use the cluster's monotonic clock. Their tick times can therefore differ from
// wall time after a system clock change or suspend.
//
// Errors: [ErrNotFound]; [ErrTriggerUnavailable] if listing a range of ticks needs
// an unavailable [Custom] trigger.
func (s *Scheduler) Ticks(ctx context.Context, id string, from, to time.Time) iter.Seq2[Tick, error] {
	lo, hi := max(unixNanos(from), 0), int64(math.MaxInt64)
	if !to.IsZero() {
		hi = unixNanos(to)
	}

	return func(yield func(Tick, error) bool) {
		reader, err := openLedger(ctx, s, id)
		if err != nil {
			yield(Tick{}, opError(err, "list ticks of schedule %q", id))
			return
		}

		for row, err := range reader.Ticks(lo, hi) {
			if err != nil {
				yield(Tick{}, opError(err, "list ticks of schedule %q", id))
				return
			}
			if !yield(publicTick(&row, reader.Zone), nil) {
				return
			}
		}
	}
}

func openLedger(ctx context.Context, s *Scheduler, id string) (*ledger.TickReader, error) {
	if err := s.awaitReadable(ctx); err != nil {
		return nil, err
	}
	return componentsOf(s).reconciler.Ledger(ctx, id)
}

// ExplainTick explains, in the result's Reason, why a schedule did or did not run
// at the given time. If the tick history has no entry for that time, Outcome is
// zero. The reason then names the edit, deletion or calendar that removed the tick,
// with its author and time, as far as [Scheduler.ScheduleVersions] reaches back. It also
// answers for a deleted schedule, while its history remains. Errors: [ErrNotFound].
func (s *Scheduler) ExplainTick(ctx context.Context, id string, at time.Time) (tick Tick, err error) {
	defer annotate(&err, "explain a tick of schedule %q", id)
	if err := runspec.CheckTime(at); err != nil {
		return Tick{}, err
	}
	if err := s.awaitReadable(ctx); err != nil {
		return Tick{}, err
	}

	answer, err := componentsOf(s).reconciler.ExplainTicks(ctx, reconcile.TickQuery{Schedule: id, At: at})
	if err != nil {
		return Tick{}, err
	}
	return explainedTick(&answer.Ticks[0], answer.Start.Location()), nil
}

func explainedTick(row *store.Tick, zone *time.Location) Tick {
	if row.Outcome == 0 {
		return Tick{Nominal: time.Unix(0, row.From).In(zone), Reason: row.Reason}
	}
	return publicTick(row, zone)
}

// Backfill queues a schedule's ticks in [from, to) that never ran, and returns their
// number. They run sequentially, oldest first and at least pace apart. Regular ticks
// take priority. The range may precede the schedule's creation.
//
// Skipped, merged, missed and paused ticks count as never run; see [TickOutcome].
// No tick runs twice: Backfill ignores future ticks, queued ticks, and ticks so
// old that their history was deleted. Some handlers process all data since their
// last success ([Execution.Since]). Their next run already covers any missed
// ticks. Backfill such a schedule only for times before it was created.
//
// Errors: [ErrNotFound]; [ErrInvalid] for an empty range, an interval trigger, or if
// the ticks to queue exceed 100,000 or form more than 1,024 separate time ranges;
// [ErrTriggerUnavailable]; the common write errors listed in the package documentation.
func (s *Scheduler) Backfill(ctx context.Context, id string, from, to time.Time, pace time.Duration) (n int, err error) {
	defer annotate(&err, "backfill schedule %q", id)
	if pace < 0 {
		return 0, fmt.Errorf("backfill pace %v is negative: %w", pace, ErrInvalid)
	}
	if !from.Before(to) {
		return 0, fmt.Errorf("the backfill range from %v to %v is empty: %w", from, to, ErrInvalid)
	}

	for {
		if ctx, err = s.catchUp(ctx); err != nil { // the leader rejects backfills based on stale state
			return 0, err
		}
		b, n, err := componentsOf(s).reconciler.Missing(ctx, id, unixNanos(from), unixNanos(to))
		if err != nil || n == 0 {
			return 0, err
		}
		b.Pace = int64(pace)
		res, err := componentsOf(s).node.Replica.Propose(ctx, store.Command{Kind: store.KindBackfill, Backfill: b})
		if err != nil {
			return 0, err
		}
		if res.Code == store.CodeConflict {
			continue // the schedule changed after its ledger was read
		}
		if err := nodeerr.ResultError(res); err != nil {
			return 0, err
		}
		return n, nil
	}
}

// A Count is one group of runs from [Scheduler.Count] or one minute of ticks from
// [Scheduler.Forecast]. Fields not used for grouping are zero.
type Count struct {
	Time   time.Time `json:"time,omitzero"` // start of the minute or hour
	Task   string    `json:"task,omitzero"`
	State  RunState  `json:"state,omitzero"` // [Scheduled] is the zero state, so JSON leaves it out
	Queue  string    `json:"queue,omitzero"`
	Tenant string    `json:"tenant,omitzero"`
	Cause  string    `json:"cause,omitzero"` // see [Run.Cause]

	N         int       `json:"n"`
	Schedules int       `json:"schedules,omitzero"` // number of schedules with a tick in the minute
	Took      Histogram `json:"took,omitzero"`      // durations of the finished runs

	// Minute equals Time in the results of [Scheduler.Forecast].
	//
	// Deprecated: Use Time.
	Minute time.Time `json:"-"`

	// Ticks equals N in the results of [Scheduler.Forecast].
	//
	// Deprecated: Use N.
	Ticks int `json:"-"`

	// FailedAttempts counts the runs' attempts that failed or lost their worker, and
	// EverFailed the runs with at least one, even if a retry has since succeeded.
	// Attempts before format level 2 are not counted.
	FailedAttempts int `json:"failed_attempts,omitzero"`
	EverFailed     int `json:"ever_failed,omitzero"`
}

// Forecast counts the ticks of unpaused schedules per minute in [from, to), a
// window of at most 35 days, omitting empty minutes. It ignores jitter, run
// durations and overlap policies. Its cost grows with the number of ticks.
//
// Pass options such as [WithSchedule] to preview their effect without applying
// them. Like [Scheduler.Lint], Forecast works before Start.
//
// Errors: [ErrInvalid], declaration errors, or the context's error. With
// [ErrTriggerUnavailable], the result still covers all other schedules.
func (s *Scheduler) Forecast(ctx context.Context, from, to time.Time, declared ...Option) (counts []Count, err error) {
	defer annotate(&err, "forecast")
	if err := runspec.CheckForecastRange(from, to); err != nil {
		return nil, err
	}

	p, _, err := planDryRun(ctx, s, declared)
	if err != nil {
		return nil, err
	}

	minutes, err := p.Forecast(ctx, from.Truncate(time.Minute), to)
	for _, m := range minutes {
		counts = append(counts, Count{Time: m.Time, N: m.Ticks, Schedules: m.Schedules, Minute: m.Time, Ticks: m.Ticks})
	}
	return counts, err
}

// WithOnMissed sets a hook for schedule ticks that did not run: [TickSkipped],
// [TickMissed] and [TickBlocked], but not [TickMerged] or [TickPaused]. After an
// outage, one call may cover a span of ticks ending at t.Until. See [WithOnFailed]
// for delivery guarantees; [Scheduler.Ticks] is the authoritative record.
func WithOnMissed(f func(ctx context.Context, schedule string, t Tick)) Option {
	return optionFunc(func(c *schedulerConfig) {
		if f == nil {
			c.addError(fmt.Errorf("WithOnMissed: nil function: %w", ErrInvalid))
		}
		c.noteReplaced("WithOnMissed", c.Missed != nil)
		c.Missed = func(ctx context.Context, sc *store.Schedule, t *store.Tick) {
			f(ctx, sc.ID, publicTick(t, loadZoneOrUTC(sc.Spec.Zone)))
		}
	})
}

// By returns a context that attributes changes to author, with a note, in the audit
// log ([Scheduler.Events]) and [Scheduler.ScheduleVersions]. The default author is
// the application ([WithApp]). Calls return [ErrInvalid] if author exceeds 255
// bytes or contains control characters, or if note exceeds 1 KiB.
func By(ctx context.Context, author, note string) context.Context {
	return cluster.By(ctx, &store.Author{Name: strings.Clone(author), Note: strings.Clone(note)})
}

func authorFromContext(ctx context.Context) (store.Author, error) {
	by := cluster.AuthorOf(ctx)
	if by == nil {
		return store.Author{}, nil
	}
	return *by, by.Check()
}

// Canary is a [ScheduleOption] that rolls out a change gradually. The new version
// handles a deterministic share of ticks until it is promoted or reverted.
//
// A canary can change only the task, input and run options. Repeating the update
// that started it has no effect, and any other update to the schedule ends it. The
// option is ignored when a schedule is created.
//
// A canary declared in code or a file is tried once; after a revert, only a changed
// declaration starts another. Changing the declaration also ends a canary in
// progress, even if the new declaration matches the active version.
type Canary struct {
	Share      float64       // fraction of ticks for the new version, from 0.001 to 1
	Failures   int           // failed runs, plus failed attempts of an unfinished one, tolerated before reverting; default 0
	MaxLatency time.Duration // a slower attempt counts as a failure, even while it runs; 0 means no limit
	Tenants    []string      // tenants always included; [Scheduler.SetCanary] only
	Runs       int           // promote after this many finished runs; 0 waits for [Scheduler.PromoteSchedule]
}

func (c Canary) applySchedule(d *scheduleBuilder) {
	d.def.Canary = reconcile.NewCanary(c.Share, c.Failures, c.MaxLatency, c.Runs)
	if len(c.Tenants) > 0 {
		d.runOpts = append(d.runOpts, runOption(func(s *runSettings) {
			s.check(fmt.Errorf("Canary.Tenants applies only to SetCanary, not to schedules: %w", ErrInvalid))
		}))
	}
}

// A ScheduleVersion is a past, active or canary definition of a schedule.
type ScheduleVersion struct {
	Version int       `json:"version"`
	At      time.Time `json:"at,omitzero"`
	Author  string    `json:"author,omitzero"`
	Note    string    `json:"note,omitzero"`
	Trial   string    `json:"trial,omitzero"` // outcome of its canary, if any

	Trigger Trigger         `json:"trigger"`
	Task    string          `json:"task"`
	Queue   string          `json:"queue,omitzero"`    // of its runs
	Tenant  string          `json:"tenant,omitzero"`   // of its runs
	Input   json.RawMessage `json:"input,omitempty"`   // read-only
	Changes []Change        `json:"changes,omitempty"` // differences from the previous retained version
}

// A Change is a difference in one field between two schedule versions.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// String returns "field: from → to".
func (c Change) String() string { return fmt.Sprintf("%s: %s → %s", c.Field, c.From, c.To) }

// ScheduleVersions yields a schedule's last 50 versions, oldest first, even if it
// was deleted. Errors: [ErrNotFound].
func (s *Scheduler) ScheduleVersions(ctx context.Context, id string) iter.Seq2[ScheduleVersion, error] {
	return func(yield func(ScheduleVersion, error) bool) {
		err := s.awaitReadable(ctx)
		var rows []*store.ScheduleVersion
		if err == nil {
			rows, err = componentsOf(s).reconciler.Versions(id)
		}
		if err != nil {
			yield(ScheduleVersion{}, opError(err, "list versions of schedule %q", id))
			return
		}
		for i, row := range rows {
			sc := componentsOf(s).reconciler.Resolved(row.Schedule)
			v := ScheduleVersion{
				Version: int(row.Version), At: timeFromNanos(row.At), Author: row.Author, Note: row.Note, Trial: row.Trial,
				Trigger: publicTrigger(row.Schedule), Input: row.Schedule.Input,
				Task: sc.Spec.Task, Queue: sc.Spec.Queue, Tenant: sc.Spec.Tenant,
			}
			if i > 0 {
				v.Changes = diffVersions(componentsOf(s).reconciler, rows[i-1].Schedule, row.Schedule)
			}
			if !yield(v, nil) {
				return
			}
		}
	}
}

// diffVersions compares two versions as they would run now. If that shows no difference, one
// may set an option to the value that the other inherits.
func diffVersions(r *reconcile.Reconciler, a, b *store.Schedule) []Change {
	list := diffSchedules(r.Resolved(a), r.Resolved(b))
	if from, to := reconcile.OwnOptionNames(a), reconcile.OwnOptionNames(b); len(list) == 0 && from != to {
		list = append(list, Change{"own options", from, to})
	}
	return list
}

func diffSchedules(a, b *store.Schedule) (list []Change) {
	from, to := formatScheduleFields(a), formatScheduleFields(b)
	for _, name := range slices.Sorted(maps.Keys(to)) {
		if from[name] != to[name] {
			list = append(list, Change{name, from[name], to[name]})
		}
	}
	return list
}

// formatScheduleFields formats a schedule's fields for comparison and display.
func formatScheduleFields(sc *store.Schedule) map[string]string {
	t := publicTrigger(sc)
	spec, err := json.Marshal(sc.Spec)
	if err != nil {
		spec = []byte(err.Error())
	}

	meta := make([]string, len(sc.Meta))
	for i, p := range sc.Meta {
		meta[i] = p.Key + "=" + p.Value
	}

	except, err := json.Marshal(sc.Trigger.Except)
	if err != nil {
		except = []byte(err.Error())
	}

	return map[string]string{
		"trigger": t.Describe() + formatBounds(sc.Trigger.From, sc.Trigger.Until), "exclusions": string(except),
		"expression": strings.TrimSpace(sc.Trigger.Zone + " " + sc.Trigger.Expr), "dialect": formatDialect(sc.Trigger.Dialect),
		"parameters": string(sc.Trigger.Params),
		"dst":        cron.DSTPolicy(sc.Trigger.DST).String(), "hash key": sc.Trigger.HashKey,
		"task": sc.Spec.Task, "options": string(spec), "input": string(sc.Input), "meta": strings.Join(meta, " "),
		"overlap":  reconcile.OverlapText(sc.Overlap, sc.QueueMax),
		"catch-up": fmt.Sprintf("%v, age %v, count %d, pace %v", sc.CatchUp, time.Duration(sc.MaxAge), sc.MaxCount, time.Duration(sc.Pace)),
		"max runs": fmt.Sprint(sc.MaxRuns), "times": formatTimes(sc.Trigger.Times),
	}
}

func formatDialect(d uint32) string {
	if d == 0 {
		return "" // not a cron expression
	}
	return cron.Dialect(d).String()
}

func formatTimes(list []int64) string {
	text := make([]string, len(list))
	for i, t := range list {
		text[i] = timeFromNanos(t).Format(time.RFC3339Nano)
	}
	return strings.Join(text, " ")
}

func formatBounds(from, until int64) (text string) {
	if from != 0 {
		text += " from " + timeFromNanos(from).Format(time.RFC3339Nano)
	}
	if until != 0 {
		text += " until " + timeFromNanos(until).Format(time.RFC3339Nano)
	}
	return text
}

// RollbackSchedule restores an earlier version of a schedule, saving it as a new
// version, and reverts any [Canary]. A changed trigger takes effect from now. A
// schedule declared with [WithSchedule] stays rolled back until its declaration changes.
//
// It also restores a declared schedule that was pruned or deleted, which is then not
// pruned again unless a declaration takes it over.
//
// Errors: [ErrNotFound]; [ErrConflict] on a concurrent update.
func (s *Scheduler) RollbackSchedule(ctx context.Context, id string, version int) error {
	by, err := authorFromContext(ctx)
	if err == nil {
		ctx, err = s.catchUp(ctx)
	}
	if err == nil {
		err = componentsOf(s).reconciler.Rollback(ctx, id, uint64(max(version, 0)), by.Name, by.Note)
	}
	annotate(&err, "roll schedule %q back to version %d", id, version)
	return err
}

// PromoteSchedule makes a schedule's [Canary] version the active one. Errors:
// [ErrNotFound]; [ErrConflict] if there is no canary.
func (s *Scheduler) PromoteSchedule(ctx context.Context, id string) error {
	return endCanary(ctx, s, id, true)
}

// RevertSchedule discards a schedule's [Canary] version. Errors: [ErrNotFound];
// [ErrConflict] if there is no canary.
func (s *Scheduler) RevertSchedule(ctx context.Context, id string) error {
	return endCanary(ctx, s, id, false)
}

func endCanary(ctx context.Context, s *Scheduler, id string, promote bool) (err error) {
	defer annotate(&err, "end canary of schedule %q", id)
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	by, err := authorFromContext(ctx)
	if err != nil {
		return err
	}
	return componentsOf(s).reconciler.EndCanary(ctx, id, promote, by.Name)
}
