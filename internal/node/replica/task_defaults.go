package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// TaskDefaults returns the defaults of runs that name task without its definition, or
// nil if there are none or the node has not started. They are the ones registered with the
// cluster. Until it can store them, they are those of this node's handler.
func (r *Replica) TaskDefaults(task string) *store.TaskDefaults {
	if _, raft := r.Identity(); raft == nil {
		return nil
	}
	d, _ := r.lookUpDefaults(task)
	return d
}

// CurrentTaskDefaults is like [Replica.TaskDefaults], but catches up with the leader if
// the task is unknown, since its first worker may have just connected to another node.
// It fails unless the node accepts calls.
func (r *Replica) CurrentTaskDefaults(ctx context.Context, task string) (*store.TaskDefaults, error) {
	if err := r.Check(); err != nil {
		return nil, err
	}
	return r.DefaultsOf(ctx, task)
}

// DefaultsOf is [Replica.CurrentTaskDefaults] for a node that accepts calls.
func (r *Replica) DefaultsOf(ctx context.Context, task string) (*store.TaskDefaults, error) {
	d, known := r.lookUpDefaults(task)
	if known || r.cfg.SingleNode {
		return d, nil
	}
	if err := r.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}
	d, _ = r.lookUpDefaults(task)
	return d, nil
}

func (r *Replica) lookUpDefaults(task string) (d *store.TaskDefaults, known bool) {
	_, now := r.Now()
	isHub := false
	r.View(func(st *store.State) {
		d = st.TaskDefaults(task, now)
		known = d != nil || st.KnownTask(task)
		isHub = st.HasSites() && format.SiteDefaults.Open(st)
	})
	if d == nil {
		d = r.cfg.Defaults(task)
	}
	if d != nil && isHub {
		d = r.markForSites(d)
	}
	return d, known
}

// markedDefaults caches [runspec.ForHub], since callers detect changes by comparing pointers.
type markedDefaults struct{ source, marked *store.TaskDefaults }

func (r *Replica) markForSites(d *store.TaskDefaults) *store.TaskDefaults {
	if own := r.cfg.Defaults(d.Task); own != nil && own.Spec != nil && runspec.RequiresSite(own.Spec.Labels) {
		return d // the hub's own definition is meant for sites
	}
	entry, _ := r.hubDefaults.Load(d.Task)
	cached, _ := entry.(markedDefaults)
	if cached.source != d {
		cached = markedDefaults{d, runspec.ForHub(d, r.otherSiteDefaults(d)...)}
		r.hubDefaults.Store(d.Task, cached)
	}
	return cached.marked
}

// otherSiteDefaults returns the other versions of d that sites have, if only sites have d.
func (r *Replica) otherSiteDefaults(d *store.TaskDefaults) (others []*store.TaskDefaults) {
	fromSite := false
	for ses := range cluster.Walk(r.Raft(), (*store.State).Sessions) {
		var version *store.TaskDefaults
		r.View(func(st *store.State) { version = st.SessionDefaults(&ses, d.Task) })
		switch {
		case version == d && ses.Site == nil:
			return nil
		case version == d:
			fromSite = true
		case version != nil && ses.Site != nil && !slices.Contains(others, version):
			others = append(others, version)
		}
	}
	if !fromSite {
		return nil
	}
	return others
}

// ApplyDefaults completes the runs in e that name their task without its definition.
// It has no effect on the others, or if it is repeated.
func (r *Replica) ApplyDefaults(ctx context.Context, e *store.Enqueue) error {
	return ApplyDefaultsFrom(ctx, e, r, &r.completer)
}

// A DefaultsSource returns the defaults of a task, or nil if it has none.
type DefaultsSource interface {
	DefaultsOf(ctx context.Context, task string) (*store.TaskDefaults, error)
}

// ApplyDefaultsFrom is [Replica.ApplyDefaults] with the defaults of source.
func ApplyDefaultsFrom(ctx context.Context, e *store.Enqueue, source DefaultsSource, completer *Completer) error {
	b := defaultsApplier{source: source, completer: completer, specs: slices.Clip(e.Specs)}
	for i := range e.Runs {
		n := &e.Runs[i]
		if n.ByName == 0 {
			continue
		}
		d, err := b.apply(ctx, n)
		if err != nil {
			return err
		}
		if d != nil && e.Signal == nil { // the caller identifies the run that a signal starts
			runspec.InheritEnqueue(n, d)
		}
		n.ByName, e.Specs = 0, b.specs
	}
	return nil
}

// WithStepDefaults is like [Replica.ApplyDefaults] for workflow steps. It returns a copy
// if any step names its task, since the workflow may send add again.
func (r *Replica) WithStepDefaults(ctx context.Context, add *store.AddSteps) (*store.AddSteps, error) {
	if !slices.ContainsFunc(add.Steps, func(n store.NewStep) bool { return n.Run.ByName != 0 }) {
		return add, nil
	}
	add = new(*add)
	add.Steps = slices.Clone(add.Steps)
	b := defaultsApplier{source: r, completer: &r.completer, specs: slices.Clip(add.Specs)}
	for i := range add.Steps {
		n := &add.Steps[i]
		if n.Run.ByName != 0 && n.Step.Kind == store.StepTask {
			if _, err := b.apply(ctx, &n.Run); err != nil {
				return nil, fmt.Errorf("step %q: %w", n.Step.Name, err)
			}
		}
		n.Run.ByName = 0
	}
	add.Specs = b.specs
	return add, nil
}

// A defaultsApplier applies task defaults to the runs of one command.
type defaultsApplier struct {
	source    DefaultsSource
	completer *Completer
	specs     [][]byte // the command's, followed by the completed ones

	last completedSpec // most commands have only one
	done map[specRequest]completedSpec
}

type specRequest struct {
	index uint32
	set   store.ByName
}

type completedSpec struct {
	of       specRequest
	index    uint32
	defaults *store.TaskDefaults // nil if they are empty
}

// apply completes n's options, key and metadata. It returns the defaults, or nil if
// they are empty.
func (b *defaultsApplier) apply(ctx context.Context, n *store.NewRun) (*store.TaskDefaults, error) {
	if q := (specRequest{n.Spec, n.ByName}); q != b.last.of {
		if b.last.of.set != 0 {
			if b.done == nil {
				b.done = make(map[specRequest]completedSpec)
			}
			b.done[b.last.of] = b.last
		}
		var found bool
		if b.last, found = b.done[q]; !found {
			var err error
			if b.last, err = b.complete(ctx, q); err != nil {
				return nil, err
			}
		}
	}

	d := b.last.defaults
	if d == nil {
		return nil, nil
	}
	n.Spec, n.Meta = b.last.index, runspec.InheritMeta(n.Meta, n.ByName, d)
	if d.Spec != nil && n.ByName&store.OwnFileFields == 0 {
		n.Key = cmp.Or(n.Key, d.Spec.Key)
	}
	return d, nil
}

func (b *defaultsApplier) complete(ctx context.Context, q specRequest) (c completedSpec, err error) {
	c.of = q
	if uint64(q.index) >= uint64(len(b.specs)) {
		return c, nil // Apply rejects the run
	}
	raw := b.specs[q.index]
	d, err := b.source.DefaultsOf(ctx, store.SpecTask(raw))
	if err != nil || d == nil || d.Empty() {
		return c, err
	}

	completed, changed, err := b.completer.Complete(raw, q.set, d)
	if err != nil {
		return c, err
	}
	c.index, c.defaults = q.index, d
	if changed {
		c.index, b.specs = uint32(len(b.specs)), append(b.specs, completed)
	}
	return c, nil
}

// CanStoreDefaults reports whether every node can store task defaults.
func (r *Replica) CanStoreDefaults(ctx context.Context) (bool, error) {
	err := r.RequireLevel(ctx, format.TaskDefaults.Level(), "")
	if errors.Is(err, store.ErrFormatLevel) {
		return false, nil
	}
	return err == nil, err
}

// StorableDefaults returns c, without the edition, the chosen limits, the objectives and the
// descriptions of commands and handlers that some node cannot store yet. c may be nil.
func (r *Replica) StorableDefaults(ctx context.Context, c *store.SetDefaults) *store.SetDefaults {
	closed := r.ClosedDefaultsGates(ctx, c)
	if len(closed) == 0 {
		return c
	}

	plain := *c
	plain.Edition, plain.CountsCanceled = 0, false // their gates are the last to open
	plain.Tasks = slices.Clone(c.Tasks)
	for i := range plain.Tasks {
		d := &plain.Tasks[i]
		d.ChosenAttempts, d.Objective = false, nil // likewise
		switch {
		case closed[0] == format.CommandInfo:
			d.Command, d.Handler = nil, nil
		case closed[0] == format.HandlerInfo:
			d.Handler = nil
		case closed[0] == format.NullableFields && d.Handler != nil:
			d.Handler = &store.HandlerInfo{Input: d.Handler.Input, Fields: d.Handler.Fields}
		}
	}
	return &plain
}

// ClosedDefaultsGates returns the gates for which [Replica.StorableDefaults] omits a part
// of c, lowest first.
func (r *Replica) ClosedDefaultsGates(ctx context.Context, c *store.SetDefaults) (closed []format.Gate) {
	if c == nil {
		return nil
	}
	anyTask := func(f func(store.TaskDefaults) bool) bool { return slices.ContainsFunc(c.Tasks, f) }
	check := func(gate format.Gate, needed bool) {
		// The write reports any other error.
		if needed && errors.Is(r.RequireLevel(ctx, gate.Level(), ""), store.ErrFormatLevel) {
			closed = append(closed, gate)
		}
	}
	check(format.CommandInfo, anyTask(func(d store.TaskDefaults) bool { return d.Command != nil }))
	check(format.HandlerInfo, anyTask(func(d store.TaskDefaults) bool { return d.Handler != nil }))
	check(format.NullableFields, anyTask(func(d store.TaskDefaults) bool { return d.Handler != nil && len(d.Handler.Nullable) > 0 }))
	check(format.LiftedAttempts, anyTask(func(d store.TaskDefaults) bool { return d.ChosenAttempts }))
	check(format.Objectives, anyTask(func(d store.TaskDefaults) bool { return d.Objective != nil }))
	check(format.SessionEditions, c.Edition != 0)
	check(format.StoppingHandlers, c.CountsCanceled)
	return closed
}

// SetDefaults registers the task defaults of an open session.
//
// Errors: [store.LevelError]; [store.ErrNotFound] if the session has ended.
func (r *Replica) SetDefaults(ctx context.Context, c *store.SetDefaults) error {
	res, err := r.raft.Repeat(ctx, store.Command{Kind: store.KindSetDefaults, Defaults: r.StorableDefaults(ctx, c)})
	if err != nil {
		return nodeerr.CallError(err)
	}
	return nodeerr.ResultError(res)
}
