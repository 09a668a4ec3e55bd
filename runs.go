package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Enqueue asks for one run of a call. When it returns without an error, the run is on disk.
//
// Errors: [ErrInvalid], [ErrPayloadTooLarge], [ErrUnknownTask], [*UniqueError],
// [ErrConflict] (the ID is in use), [ErrOverloaded], [ErrStorage], [ErrParked],
// [ErrNoLeader], [ErrClosed]; the error of ctx if it ended before anything happened;
// [ErrOutcomeUnknown], together with the run's ID.
func (s *Scheduler) Enqueue(ctx context.Context, call Call) (RunID, error) {
	ids, err := s.EnqueueMany(ctx, []Call{call})
	if len(ids) == 0 {
		return RunID{}, err
	}
	return ids[0], err
}

// EnqueueMany asks for a run of each call, all or none, in one entry of the log. So a thousand
// calls cost little more than one. The IDs are in the order of the calls.
//
// Together the calls may take 4 MiB of the log: their inputs, keys and Meta, and about 30 bytes for each call. It has
// the errors of [Scheduler.Enqueue].
func (s *Scheduler) EnqueueMany(ctx context.Context, calls []Call) ([]RunID, error) {
	if err := s.check(); err != nil {
		return nil, failure(err, "enqueue")
	}
	if len(calls) == 0 {
		return nil, nil
	}
	x := worker.Current(ctx)
	e, err := newEnqueue(ctx, calls, in(s).cfg.MaxPayload, x != nil && x.Host() == any(s))
	if err != nil {
		return nil, err
	}
	if err := node.Seal(ctx, in(s).cfg.Codec, e, in(s).cfg.MaxPayload); err != nil {
		return nil, failure(err, "enqueue %q", calls[0].Task())
	}
	if err = in(s).node.Enqueue(ctx, calls[0].Task(), e); err != nil {
		err = failure(err, "enqueue %q", calls[0].Task())
		if !errors.Is(err, ErrOutcomeUnknown) {
			return nil, err
		}
	}

	ids := make([]RunID, len(e.Runs))
	for i := range ids {
		ids[i] = RunID(e.Runs[i].ID)
	}
	return ids, err
}

// ofHandler returns the calls of a handler, which are for the tenant of its run unless they name another one.
func ofHandler(ctx context.Context, calls []Call) []Call {
	x := worker.Current(ctx)
	if x == nil || x.Run().Spec.Tenant == "" {
		return calls
	}
	calls = slices.Clone(calls)
	for i, c := range calls {
		if c.settings != nil && c.settings.spec.Tenant == "" {
			calls[i] = c.with([]RunOption{ForTenant(x.Run().Spec.Tenant)})
		}
	}
	return calls
}

// newEnqueue returns the calls as data, or what is wrong with them. Calls with the same options share a spec.
//
// own is true if the calls are for the same scheduler as the run whose handler makes them. No other run there can have the ID of that run. In
// another cluster one may.
func newEnqueue(ctx context.Context, calls []Call, maxPayload int, own bool) (*store.Enqueue, error) {
	calls = ofHandler(ctx, calls)
	asking := worker.Current(ctx)
	e := &store.Enqueue{Runs: make([]store.NewRun, len(calls))}
	var last *settings
	var spec uint32 // of last
	index := make(map[string]uint32)
	for i := range calls {
		if err := calls[i].check(maxPayload); err != nil {
			return nil, failure(err, "enqueue %q", calls[i].Task())
		}

		set := calls[i].settings
		if own && asking != nil && !set.id.IsZero() && (set.id == asking.ID() || set.id == asking.First()) { // else it would seem to be there
			return nil, failure(fmt.Errorf("WithID has the ID of the run that asks, NewRunID makes another: %w", ErrInvalid), "enqueue %q", calls[i].Task())
		}
		if set != last {
			var seen bool
			if spec, seen = index[string(set.raw)]; !seen {
				spec = uint32(len(e.Specs))
				index[string(set.raw)] = spec
				e.Specs = append(e.Specs, set.raw)
			}
			last = set
		}

		n := &e.Runs[i]
		*n = store.NewRun{
			ID: set.id, Spec: spec, Input: calls[i].input, Unique: set.unique, Key: cmp.Or(calls[i].key, set.spec.Key), Meta: set.meta, Due: int64(set.delay),
			Tried: set.tried,
		}
		if !set.at.IsZero() {
			n.Clock, n.Due = store.Wall, set.at.UnixNano()
		}
	}
	return e, nil
}

// Await returns the run once it has ended; at once if it has already. ctx bounds
// the waiting. Errors: [ErrNotFound], [ErrClosed], the cause of ctx; [ErrParked] if the
// node stops for good before it has heard of the end, as one that is taken out of the
// cluster does. Another node can be asked then.
func (s *Scheduler) Await(ctx context.Context, id RunID) (Run, error) {
	err := s.check()
	var r *store.Run
	if err == nil {
		r, err = in(s).node.Await(ctx, store.RunID(id))
	}
	if err != nil {
		return Run{}, failure(err, "wait for run %v", id)
	}
	return s.view(r), nil
}

// Cancel ends a run for good. A run that waits never starts. If the run executes, its handler's context
// ends with [ErrCanceled], and what the handler still returns does not count. Side effects that it
// already had stay, and steps with [Undo] run.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has ended already, or only cleans up: steps with [Undo] or [Finally] are left.
func (s *Scheduler) Cancel(ctx context.Context, id RunID) (err error) {
	defer during(&err, "cancel run %v", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Cancel(ctx, store.RunID(id))
}

// RetryNow starts a waiting run at once, without its delay. So it does with the steps of a workflow that are to be tried again.
//
// A failed, canceled or expired run goes on from its last checkpoint, and has all its attempts again. Steps that have succeeded are not
// repeated, except for those with [Finally], which have tidied up. A run whose steps were undone cannot go on: [Scheduler.RunAgain] begins a
// new one.
//
// A failed [Undo] or [Finally] step can be retried by its own ID, and keeps its
// idempotency key. For a run with [Run].FailedCleanup, RetryNow retries those
// steps instead of the run, unless they are all Finally steps and the run can
// resume. The state of the run does not change, and the steps do not wait for
// newer runs of its schedule or key.
//
// If the run is of a schedule whose runs must not overlap, it waits until the run before it has ended, also
// under [OverlapReplace]; [Scheduler.Explain] names that run. It is canceled if the schedule is deleted
// meanwhile.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has started or has succeeded, if steps of it were undone, or if
// [WithRetention] may have dropped some of them, which would run again.
func (s *Scheduler) RetryNow(ctx context.Context, id RunID) (err error) {
	defer during(&err, "retry run %v", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Retry(ctx, store.RunID(id))
}

// PauseRun lets nothing new of a run start until [Scheduler.ResumeRun]: no attempt, and none of its steps. What runs
// already goes on, and so does the time of [ExpireAfter], [TotalTimeout] and [Sleep]. A pause ends with its run, and with a cancel.
// To pause a run twice changes nothing.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has ended.
func (s *Scheduler) PauseRun(ctx context.Context, id RunID) (err error) {
	defer during(&err, "pause run %v", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Pause(ctx, store.RunID(id), true)
}

// ResumeRun lets a paused run go on.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has ended.
func (s *Scheduler) ResumeRun(ctx context.Context, id RunID) (err error) {
	defer during(&err, "resume run %v", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Pause(ctx, store.RunID(id), false)
}

// RetryMany calls [Scheduler.RetryNow] for all runs that match, many at a time, and returns how many
// runs it has retried. A run that has started or succeeded, or is gone, does not count. Set States or Retrying: without
// them, runs that wait for a later time start now too. A limit is how many it retries at most, the newest first. After an error the call can be
// made again.
//
// Errors: [ErrInvalid] for a filter without a condition, also if it has a limit; the errors of [Scheduler.Runs] and [Scheduler.RetryNow].
//
// Some workflows cannot go on, because steps of them were undone ([Run].Undone) or may have been dropped by [WithRetention]. Then all others are
// retried, and the error is [ErrConflict]. It says how many there are, and names one: [Scheduler.RunAgain] begins a new run like it.
func (s *Scheduler) RetryMany(ctx context.Context, f RunFilter) (int, error) {
	var mu sync.Mutex // guards what follows: many are retried at a time
	over, last, why := 0, RunID{}, error(nil)
	retry := func(ctx context.Context, id RunID) error {
		err := s.RetryNow(ctx, id)
		if errors.Is(err, node.ErrOver) {
			mu.Lock()
			defer mu.Unlock()
			over, last, why = over+1, id, errors.Unwrap(err)
		}
		return err
	}

	n, err := changeMany(ctx, s, f, "retry", retry, func(r *Run) bool {
		return r.State == Succeeded || r.State == Running || r.State.Final() && !r.Parent.IsZero() && !s.retriedAlone(r, &f) // a step is done again with its run
	})
	if err == nil && over > 0 {
		err = fmt.Errorf("scheduler: retry runs: %d cannot go on, such as run %v: %w", over, last, why)
	}
	return n, err
}

// CancelMany calls [Scheduler.Cancel] for all runs that match, many at a time, and returns how many runs
// it has canceled. A run that has ended does not count. A limit is how many it cancels at most, the newest first. After an error the call can be
// made again.
//
// Steps with [Undo] and [Finally] are not canceled, since nothing would be undone without them: [Scheduler.Cancel] cancels a single one. A step
// whose run matches too ends with its run, and does not count.
//
// Errors: [ErrInvalid] for a filter without a condition, also if it has a limit; the errors of
// [Scheduler.Runs] and [Scheduler.Cancel].
func (s *Scheduler) CancelMany(ctx context.Context, f RunFilter) (int, error) {
	return changeMany(ctx, s, f, "cancel", s.Cancel, func(r *Run) bool {
		return r.State.Final() || r.Undo || r.Finally ||
			s.endsWithItsRun(r, &f, func(*store.Run) bool { return true })
	})
}

// endsWithItsRun reports whether a step is left to its run, or to one above that, which was canceled, or is chosen to be. The cancel of a run brings to
// its end what is to be undone. That of the step alone would not, and nobody would undo what it has done.
func (s *Scheduler) endsWithItsRun(step *Run, f *RunFilter, keeps func(*store.Run) bool) bool {
	for above := store.RunID(step.Parent); !above.IsZero(); {
		run, err := in(s).node.Find(above)
		if err != nil {
			return false
		}
		if end := run.Becomes(); end.Final() && end != store.Succeeded || f.query(in(s).node.Now()).Matches(run) && keeps(run) {
			return true
		}
		if above = (store.RunID{}); run.Step != nil {
			above = run.Step.Parent
		}
	}
	return false
}

// changeMany does the same to the runs that match, except for those that it would be refused for. These do not count for the limit either: the newest
// runs may all be steps of one workflow, or have ended.
func changeMany(
	ctx context.Context, s *Scheduler, f RunFilter, verb string, change func(context.Context, RunID) error, skip func(*Run) bool,
) (int, error) {
	if !f.chooses() {
		return 0, fmt.Errorf("scheduler: %s runs: the filter chooses nothing, so it would be all runs: %w", verb, ErrInvalid)
	}

	most, given := f.Limit, 0
	f.Limit = min(most, 0) // Runs refuses one below zero
	return node.ChangeMany(ctx, func(yield func(RunID, error) bool) {
		for run, err := range s.Runs(ctx, f) {
			if err == nil && skip(&run) {
				continue
			}
			if !run.Undone || len(run.FailedCleanup) > 0 { // else it is refused, and only told of
				given++
			}
			if !yield(run.ID, err) || most > 0 && given == most {
				return
			}
		}
	}, change)
}

// RunAgain asks for a new run that does what another one was asked to do: of the same task, with the same input and options, now. The
// options of the call win, such as [WithID] for a call that may be repeated. A unique key is not taken over, and the new run belongs to no schedule:
// its [Execution.Since] is zero.
//
// The run may have ended in any way, or not at all. To have a run that has failed go on where it was, see [Scheduler.RetryNow].
//
// Errors: [ErrNotFound], also when retention has dropped the run; [ErrInvalid] for a step that gets the results of other steps; those of
// [Scheduler.Enqueue].
func (s *Scheduler) RunAgain(ctx context.Context, id RunID, opts ...RunOption) (RunID, error) {
	if err := s.check(); err != nil {
		return RunID{}, failure(err, "run %v again", id)
	}
	r, err := in(s).node.Get(ctx, store.RunID(id))
	var input []byte
	if err == nil {
		input, err = worker.Open(ctx, in(s).cfg.Codec, r, r.Input)
	}
	if err == nil && r.Step != nil && (bytes.HasPrefix(input, []byte(resultOf)) || len(futuresIn(input)) > 0) {
		err = fmt.Errorf("it is a step that gets the results of others: run %v again, to which it belongs: %w", RunID(r.Step.Parent), ErrInvalid)
	}
	if err != nil {
		return RunID{}, failure(err, "run %v again", id)
	}

	set := &settings{spec: *r.Spec}
	set.spec.Key = r.Key // many runs share a spec, and the key is not in it
	if limit, _ := r.Timeout(); limit != 0 {
		set.spec.Timeout = limit // also the default of a schedule, which the new run is not of
	}
	if r.More != nil {
		set.meta = r.More.Meta
	}
	return s.Enqueue(ctx, Call{settings: set.with(opts), input: input})
}

// callOf makes a call again out of what newEnqueue has made of it.
func callOf(spec *store.Spec, n *store.NewRun) Call {
	set := &settings{spec: *spec, raw: spec.Encode(), unique: n.Unique, meta: n.Meta, id: n.ID, tried: n.Tried}
	set.spec.Key = n.Key
	if n.Clock == store.Wall {
		set.at = time.Unix(0, n.Due)
	} else {
		set.delay = time.Duration(n.Due)
	}
	return Call{settings: set, input: n.Input}
}

// Get returns a run as it is now. Errors: [ErrNotFound], also when retention has
// dropped it; [ErrCorrupt] if its row is damaged.
func (s *Scheduler) Get(ctx context.Context, id RunID) (Run, error) {
	err := s.check()
	var r *store.Run
	if err == nil {
		r, err = in(s).node.Get(ctx, store.RunID(id))
	}
	if err != nil {
		return Run{}, failure(err, "get run %v", id)
	}

	run := s.view(r)
	if run.State == Running {
		handler, _ := in(s).node.Handler(ctx, r)
		run.hear(handler)
	}
	return run, nil
}

// view returns the public form of a record, by the present clocks.
func (s *Scheduler) view(r *store.Run) Run {
	wall, elapsed := in(s).node.Now()
	run := view(r, wall, elapsed)
	run.Worker = s.workers()(r.Session)
	run.FailedCleanup = s.unresolved(run.FailedCleanup)
	return run
}

// workers returns a function that names who has a session. It looks at the state once for each.
func (s *Scheduler) workers() func(session uint64) string {
	names := make(map[uint64]string)
	return func(id uint64) string {
		name, known := names[id]
		if !known {
			in(s).node.View(func(st *store.State) {
				session, _ := st.Session(id)
				name = session.Node
			})
			names[id] = name
		}
		return name
	}
}

// RunFilter chooses runs. An empty field does not choose.
type RunFilter struct {
	Tasks    []string
	Queues   []string
	Tenants  []string
	States   []RunState
	Retrying bool // runs that have failed before and are tried again; with States, these as well as the runs in one of the States
	Schedule string
	Parent   RunID             `json:",omitzero"` // only its steps
	Meta     map[string]string // a run has all of them, and may have more
	Text     string            // in the input, the error or the result, with the same capitals
	Cause    string            // why it has failed, or is tried again, as [Run.Cause] and [Scheduler.Count] have it
	Took     time.Duration     // from the start of its last attempt to its end, at least
	From, To time.Time         // of the time in the run's ID; to the millisecond, From included, To not

	// FinishedSince chooses runs that have ended at that time or later, whenever they were enqueued. With Retrying, runs that are tried again
	// are found too: they have not ended.
	FinishedSince time.Time

	Before RunID `json:",omitzero"` // only runs with an older ID. For the next page, give the ID of the last run
	Limit  int   // as many runs at most, the newest; 0 is no limit
}

// check reports what no query could mean.
func (f *RunFilter) check() error {
	if f.Limit < 0 {
		return fmt.Errorf("limit of %d runs: %w", f.Limit, ErrInvalid)
	}
	_, err := store.ParseCause(f.Cause)
	return err
}

// chooses reports whether any run may not match. A limit does not choose, it only counts.
func (f *RunFilter) chooses() bool {
	return len(f.Tasks)+len(f.Queues)+len(f.Tenants)+len(f.States)+len(f.Meta) > 0 ||
		f.Schedule != "" || !f.Parent.IsZero() || f.Text != "" || f.Cause != "" || f.Took > 0 || f.Retrying || !f.FinishedSince.IsZero() || !f.From.IsZero() || !f.To.IsZero() || !f.Before.IsZero()
}

// query returns the filter as it is applied at a moment.
func (f *RunFilter) query(wall, elapsed int64) *store.Query {
	q := &store.Query{
		Wall: wall, Elapsed: elapsed,
		Tasks: f.Tasks, Queues: f.Queues, Tenants: f.Tenants, Schedule: f.Schedule, Parent: store.RunID(f.Parent), Took: int64(f.Took), Retrying: f.Retrying,
		Text: f.Text, From: millisUp(f.From), To: millisUp(f.To), Before: store.RunID(f.Before), FinishedSince: nanos(f.FinishedSince),
	}
	q.Cause, _ = store.ParseCause(f.Cause) // it was checked
	for _, state := range f.States {
		q.States |= store.StatesOf(store.RunState(state))
	}
	for key, value := range f.Meta {
		q.Meta = append(q.Meta, store.Pair{Key: key, Value: value})
	}
	if quoted, err := json.Marshal(f.Text); err == nil {
		q.Quoted = quoted[1 : len(quoted)-1]
	}
	return q
}

// millisUp returns the first millisecond that is not before t, 0 for the zero time alone.
func millisUp(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return max(t.Add(time.Millisecond-1).UnixMilli(), 1)
}

// Runs yields the runs that match, the newest ID first. A run that matches during the whole loop is
// yielded exactly once, as it was at some moment of the loop. A run that begins or ceases to match
// meanwhile may be missed.
//
// States, tasks, queues, tenants, schedules, causes and Meta have an index. A Text is looked for in every
// run that matches otherwise. A loop that ends early costs only the runs up to there.
func (s *Scheduler) Runs(ctx context.Context, f RunFilter) iter.Seq2[Run, error] {
	return func(yield func(Run, error) bool) {
		if err := cmp.Or(s.reading(ctx), f.check()); err != nil {
			yield(Run{}, failure(err, "runs"))
			return
		}

		wall, elapsed := in(s).node.Now()
		handler, worker := in(s).node.Handlers(ctx), s.workers()
		given := 0
		for r, err := range in(s).node.List(ctx, f.query(wall, elapsed)) {
			if err != nil {
				yield(Run{}, failure(err, "runs"))
				return
			}
			run := view(r, wall, elapsed)
			run.Worker = worker(r.Session)
			run.FailedCleanup = s.unresolved(run.FailedCleanup)
			if run.State == Running {
				h, _ := handler(r)
				run.hear(h)
			}
			given++
			if !yield(run, nil) || given == f.Limit {
				return
			}
		}
	}
}

// A LogLine is something that an attempt of a run has said.
type LogLine struct {
	Attempt int        `json:"attempt"`
	Number  int64      `json:"number"` // in the attempt, from 1
	Time    time.Time  `json:"time"`
	Source  string     `json:"source"` // log: by Logger; output: by Output; stdout, stderr: of a program; gap: see Scheduler.Logs
	Level   slog.Level `json:"level"`  // of a line of Logger; else INFO
	Text    string     `json:"text"`
}

// LogFilter chooses lines of a run's log. An empty field does not choose.
type LogFilter struct {
	Attempt int  // only what this one has said
	Last    int  // only so many lines, the newest; of these at most 1 MiB
	Follow  bool // waits for further lines until the run has ended
}

// Logs yields what a run has said: the lines of [Execution.Logger] from Info on, and what was written to [Execution.Output]. With Follow
// it goes on while the run works, and ends with the run.
//
// A log lies on the node that has executed the attempt, and any node can be asked. Of an attempt the first 1 MiB and the last 3 MiB are
// kept, of all that the attempts of a node say 1 GiB, and no log longer than the run is in the history. Whatever is missing, also because
// a node does not answer, has a line in its place whose Source is "gap". The number of that line is the last one that is missing, and its
// Text says why.
//
// Errors: [ErrNotFound], [ErrInvalid] for a negative number, the error of ctx.
func (s *Scheduler) Logs(ctx context.Context, id RunID, f LogFilter) iter.Seq2[LogLine, error] {
	return func(yield func(LogLine, error) bool) {
		err := s.check()
		if err == nil && (f.Attempt < 0 || f.Last < 0) {
			err = fmt.Errorf("attempt %d, last %d: neither can be negative: %w", f.Attempt, f.Last, ErrInvalid)
		}
		if err != nil {
			yield(LogLine{}, failure(err, "log of run %v", id))
			return
		}

		for l, err := range in(s).node.Logs(ctx, store.RunID(id), node.LogFilter(f)) {
			if err != nil {
				yield(LogLine{}, failure(err, "log of run %v", id))
				return
			}
			line := LogLine{Attempt: l.Attempt, Number: l.Number, Time: instant(l.Time), Source: l.Source, Level: l.Level, Text: l.Text}
			if !yield(line, nil) {
				return
			}
		}
	}
}
