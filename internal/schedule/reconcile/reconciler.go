package reconcile

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A Reconciler stores schedule definitions and keeps declared schedules up to date.
//
// Every node declares its schedules at startup. Some cannot be applied right away:
// the node with their custom trigger is down, their tenant is at its limit, or a
// file is invalid. These block neither startup nor unrelated schedules. They are
// retried in the background and reported by [Reconciler.Problems].
//
// Before [Reconciler.Start], only declarations can be inspected.
type Keeper struct {
	cfg  *Config
	node *node.Node
	log  *slog.Logger

	fault     atomic.Pointer[error]    // why the files were rejected
	filesHeld atomic.Pointer[error]    // why declarations in files are deferred
	codeHeld  atomic.Pointer[error]    // why declarations in code are deferred
	forgotten atomic.Pointer[[]string] // IDs of stored schedules that are no longer declared

	unheard atomic.Pointer[error] // why sources are failing

	// Owned by Start, and then by watchFiles.
	voices []*voice
	asked  time.Time          // when the sources were last polled
	names  []string           // referenced iCalendar files
	stands map[string]stand   // last declared from files, by schedule ID
	later  []*Definition      // file declarations to retry
	untidy context.CancelFunc // cancels background pruning
}

// New returns a Reconciler for the declarations in cfg.
func NewKeeper(cfg *Config, n *node.Node) *Keeper {
	return &Keeper{cfg: cfg, node: n, log: n.Logger(), voices: voices(cfg.Sources)}
}

// Log keys.
const (
	keyScheduleID = "schedule_id"
	keyVersion    = "version"
	keyError      = "error"
	keyPath       = "path"
	keySchedules  = "schedules" // a count
)

// Start applies the declared calendars and then the schedules. It retries deferred
// declarations and watches the files until the node stops.
func (k *Keeper) Start(ctx context.Context) error {
	if err := k.declareCalendars(ctx); err != nil {
		return err
	}
	later, err := k.declareAll(ctx, k.cfg.Schedules, &k.codeHeld)
	if err != nil {
		return err
	}

	if k.cfg.File == "" && len(k.voices) == 0 {
		err = k.tidy(ctx, new(Set)) // the empty owner covers declarations from before the application was named
	} else {
		k.askSources(ctx)
		applied := k.applyFiles(ctx)
		k.node.Go(func(ctx context.Context) { k.followFiles(ctx, applied) })
	}
	if err == nil && len(later) > 0 { // after an error Start may be called again
		k.node.Go(func(ctx context.Context) { k.declareLater(ctx, later) })
	}
	return err
}

// Problems describes the declarations that have not been applied.
func (k *Keeper) Reasons() (reasons []string) {
	if fault := k.fault.Load(); fault != nil {
		reasons = append(reasons, fmt.Sprintf(message.ScheduleFilesRejected, (*fault).Error()))
	}
	if fault := k.unheard.Load(); fault != nil {
		reasons = append(reasons, fmt.Sprintf(message.SchedulesUnchanged, (*fault).Error()))
	}
	for _, held := range []*atomic.Pointer[error]{&k.codeHeld, &k.filesHeld} {
		if fault := held.Load(); fault != nil {
			reasons = append(reasons, fmt.Sprintf(message.DeclarationPending, (*fault).Error()))
		}
	}
	return reasons
}

// declareCalendars creates the declared calendars that do not exist yet.
func (k *Keeper) declareCalendars(ctx context.Context) error {
	if len(k.cfg.Calendars) == 0 {
		return nil
	}
	if err := k.node.Replica.AwaitAllWrites(ctx); err != nil { // the local state may be stale
		return err
	}

	for name, except := range k.cfg.Calendars {
		var there bool
		k.node.Replica.View(func(st *store.State) { there = st.Calendar(name) != nil })
		if there {
			continue
		}

		put := &store.PutCalendar{Calendar: store.Calendar{Name: name, Except: except}}
		if err := k.node.Replica.Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: put}); err != nil {
			return fmt.Errorf("calendar %q: %w", name, err)
		}
	}
	return nil
}

// isRetryable reports whether a rejected definition may succeed unchanged: its
// custom trigger is unavailable, or its tenant or the cluster is at capacity.
func mayPass(err error) bool {
	_, busy := errors.AsType[*node.OverloadedError](err)
	return node.IsTriggerUnavailable(err) || busy
}

// declareAll applies defs. It returns those that failed with a retryable error, and
// records their errors in status.
func (k *Keeper) declareAll(ctx context.Context, defs []*Definition, held *atomic.Pointer[error]) (later []*Definition, err error) {
	patience := triggereval.Patience
	var faults []error
	for _, d := range defs {
		once := *d
		once.Patience = patience
		if err = k.declare(ctx, &once); err == nil {
			continue
		}
		if err = fmt.Errorf("schedule %q: %w", d.Schedule.ID, err); d.At.File != "" {
			err = &schedfile.Error{Pos: d.At, Err: err}
		}
		if !mayPass(err) {
			return nil, err
		}

		// Bound the total delay when many schedules share a hung trigger.
		if errors.Is(err, dispatch.ErrSlow) {
			patience = triggereval.Impatient(patience)
		}
		later, faults = append(later, d), append(faults, err)
	}
	k.hold(held, errors.Join(faults...))
	return later, nil
}

// declare applies a declaration, unless it is unchanged since it was last declared.
func (k *Keeper) declare(ctx context.Context, d *Definition) error {
	once := *d
	var stored *store.Schedule
	k.node.Replica.View(func(st *store.State) { stored = st.Schedule(d.Schedule.ID) })
	once.Declared = declarationSum(stored, &d.Schedule, d.Canary)
	err := k.Put(ctx, &once)
	if once.Canary != nil && errors.Is(err, store.ErrNotFound) { // a new schedule has no baseline for a canary
		once.Canary = nil
		err = k.Put(ctx, &once)
	}
	if err != nil {
		return err
	}

	var is *store.Schedule
	k.node.Replica.View(func(st *store.State) { is = st.Schedule(d.Schedule.ID) })
	switch {
	case is == nil || is.Stands(&d.Schedule):
	case is.App == d.Schedule.App && is.Gen > d.Schedule.Gen:
		k.log.Warn("schedule stays as a later release has declared it: for an earlier one to count, give it a higher generation in WithApp",
			keyScheduleID, d.Schedule.ID, keyVersion, is.Version)
	case is.Declared == once.Declared:
		k.log.Warn("schedule differs from its declaration: the later change is kept",
			keyScheduleID, d.Schedule.ID, keyVersion, is.Version)
	}
	if is != nil && d.Schedule.Paused && !is.Paused {
		k.log.Warn("schedule is declared as paused and runs: only a new one is created so, PauseSchedule pauses this one", keyScheduleID, d.Schedule.ID)
	}
	return nil
}

// recordDeferred stores err in status, or clears it, and logs any change.
func (k *Keeper) hold(held *atomic.Pointer[error], err error) {
	last := held.Load()
	if err == nil {
		if held.Store(nil); last != nil {
			k.log.Info("schedules that had to wait are in force")
		}
		return
	}
	if held.Store(&err); last == nil || (*last).Error() != err.Error() {
		k.log.Error("schedules are not in force yet, and are declared again later", keyError, err)
	}
}

// Deferred declarations back off exponentially, as each retry may write to the log.
const (
	firstAgain = time.Second
	lastAgain  = 30 * time.Second
)

// retryDeferred retries declarations from code until all succeed or ctx is done.
func (k *Keeper) declareLater(ctx context.Context, later []*Definition) {
	pause := time.NewTimer(firstAgain)
	defer pause.Stop()
	for next := firstAgain; ; next = min(2*next, lastAgain) {
		select {
		case <-ctx.Done():
			return
		case <-pause.C:
		}

		still, err := k.declareAll(ctx, later, &k.codeHeld)
		switch {
		case err != nil && ctx.Err() == nil:
			k.hold(&k.codeHeld, err)
		case err == nil && len(still) == 0:
			return
		case err == nil:
			later = still
		}
		pause.Reset(next)
	}
}
