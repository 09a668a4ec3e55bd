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

// A Keeper puts definitions in force and keeps the declared ones so.
//
// An application declares its schedules at each start, on each node, and some of them cannot be put in force at once: their Go
// trigger may be on a node that is not there yet, their tenant has as many as it may, or a file has a fault. That must fail
// neither the start nor the other schedules. So the Keeper goes on trying, and says in [Keeper.Reasons] what is not in force.
//
// Before [Keeper.Start] it answers questions about declarations alone.
type Keeper struct {
	cfg  *Config
	node *node.Node
	log  *slog.Logger

	fault     atomic.Pointer[error]    // of the files; nil while they are in force
	filesHeld atomic.Pointer[error]    // why some of the files' schedules are not in force yet; nil if all are
	codeHeld  atomic.Pointer[error]    // why some of the options' schedules are not in force yet; nil if all are
	forgotten atomic.Pointer[[]string] // IDs of schedules that are declared no more, when that was looked at last

	unheard atomic.Pointer[error] // why some sources give no answer; nil if all do

	// Of Start, and then of the loop that follows the files.
	voices []*voice           // of the sources
	asked  time.Time          // when they were last
	names  []string           // of the files that schedule files name
	stands map[string]stand   // what the files have declared, by ID
	later  []*Definition      // of the files, to be declared again
	untidy context.CancelFunc // ends the waiting for older nodes, see tidy
}

// NewKeeper makes a Keeper of what the options declare, on a node.
func NewKeeper(cfg *Config, n *node.Node) *Keeper {
	return &Keeper{cfg: cfg, node: n, log: n.Logger(), voices: voices(cfg.Sources)}
}

// Keys of log lines.
const (
	keyScheduleID = "schedule_id"
	keyVersion    = "version"
	keyError      = "error"
	keyPath       = "path"
	keySchedules  = "schedules" // how many
)

// Start puts in force what the application declares, in the order of dependence, and returns. What has to wait is put in force
// later, as long as the node works.
func (k *Keeper) Start(ctx context.Context) error {
	if err := k.declareCalendars(ctx); err != nil {
		return err
	}
	later, err := k.declareAll(ctx, k.cfg.Schedules, &k.codeHeld)
	if err != nil {
		return err
	}

	if k.cfg.File == "" && len(k.voices) == 0 {
		err = k.tidy(ctx, new(Set)) // of no owner, as is what the application has declared before it had a name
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

// Reasons says what is declared and not in force.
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

// declareCalendars creates the calendars of the options that do not exist yet.
func (k *Keeper) declareCalendars(ctx context.Context) error {
	if len(k.cfg.Calendars) == 0 {
		return nil
	}
	if err := k.node.Replica.AwaitAllWrites(ctx); err != nil { // this node may lag behind what others have set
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

// mayPass reports whether a definition that was refused may be put in force later, as it is. Until then it must not hold up those after it: its Go
// trigger could not be asked, its tenant has as many schedules as it may, or the cluster has too much to do.
func mayPass(err error) bool {
	_, busy := errors.AsType[*node.OverloadedError](err)
	return node.IsTriggerUnavailable(err) || busy
}

// declareAll puts definitions in force, except those that [mayPass] later: it returns these, to be declared again, and notes in held what is wrong
// with them.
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

		// A hundred schedules of a trigger that hangs must not take a hundred times as long.
		if errors.Is(err, dispatch.ErrSlow) {
			patience = triggereval.Impatient(patience)
		}
		later, faults = append(later, d), append(faults, err)
	}
	k.hold(held, errors.Join(faults...))
	return later, nil
}

// declare puts a definition that is declared again and again in force, or on trial, unless it was the last time it was
// declared.
func (k *Keeper) declare(ctx context.Context, d *Definition) error {
	once := *d
	var stored *store.Schedule
	k.node.Replica.View(func(st *store.State) { stored = st.Schedule(d.Schedule.ID) })
	once.Declared = declarationSum(stored, &d.Schedule, d.Canary)
	err := k.Put(ctx, &once)
	if once.Canary != nil && errors.Is(err, store.ErrNotFound) { // a new schedule has no trial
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

// hold notes what is wrong with definitions that will be declared again, and logs it once; nil if nothing is.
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

// How long a Keeper waits before it declares again what had to wait: twice as long each time, for each try may be an entry of the log.
const (
	firstAgain = time.Second
	lastAgain  = 30 * time.Second
)

// declareLater declares those definitions of the options again that had to wait, until all are in force or ctx ends.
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
