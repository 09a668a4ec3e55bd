// Package spawn finds the goroutines that a function has started, directly or not,
// without that function's cooperation.
//
// It relies on two facilities of the runtime. The count of created goroutines is cheap
// to read, and usually proves that the function started none. Otherwise a profiler
// label, which goroutines inherit, identifies them in a goroutine profile. Such a
// census visits every goroutine of the process, so it is shared and rate limited.
package spawn

import (
	"context"
	"runtime/metrics"
	"runtime/pprof"
	"strconv"
	"sync"
	"sync/atomic"
)

// labelKey is the profiler label whose value identifies a [Group].
const labelKey = "escapement_attempt"

// nestedSuffix ends the label of goroutines that were started within [Group.Nest].
const nestedSuffix = " inline"

var lastGroup atomic.Uint64

// A Group is the goroutine that called [Watch] and its descendants. It is safe for
// concurrent use. A nil *Group has no members.
type Group struct {
	outside context.Context //nolint:containedctx // holds the labels of a goroutine that is not counted
	inside  context.Context //nolint:containedctx // holds the labels of a member
	label   string
	closed  atomic.Bool
	spawned atomic.Bool // a goroutine was created, by any code, while a member ran

	mu      sync.Mutex
	created uint64 // the process's count when a member last resumed
	sample  [1]metrics.Sample
}

type groupContextKey struct{}

// Watch starts a group with the calling goroutine, which must later call
// [Group.Close]. The returned context carries the group.
func Watch(ctx context.Context) (context.Context, *Group) {
	g := &Group{outside: ctx, label: strconv.FormatUint(lastGroup.Add(1), 10)}
	g.sample[0].Name = "/sched/goroutines-created:goroutines"
	g.inside = pprof.WithLabels(context.WithValue(ctx, groupContextKey{}, g), pprof.Labels(labelKey, g.label))
	pprof.SetGoroutineLabels(g.inside)
	g.Resume()
	return g.inside, g
}

// From returns the group that ctx carries, or nil.
func From(ctx context.Context) *Group {
	g, _ := ctx.Value(groupContextKey{}).(*Group)
	return g
}

// Close removes the calling goroutine from the group permanently.
func (g *Group) Close() {
	g.Hide()
	g.closed.Store(true)
}

// Pause begins a period in which the caller starts no goroutine that matters. Those
// that the process creates until [Group.Resume] do not affect [Group.Alone].
func (g *Group) Pause() {
	if !g.Alone() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.readCreatedLocked() != g.created {
		g.spawned.Store(true)
	}
}

// Resume ends the period that [Group.Pause] began.
func (g *Group) Resume() {
	if !g.Alone() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.created = g.readCreatedLocked()
}

func (g *Group) readCreatedLocked() uint64 {
	metrics.Read(g.sample[:])
	return g.sample[0].Value.Uint64()
}

// Alone reports whether it is certain that the group had started no goroutine as of
// the last [Group.Pause]. If it is not, only [Group.Count] can tell.
func (g *Group) Alone() bool { return g != nil && !g.spawned.Load() }

// Hide excludes the calling goroutine, and those that it starts later, from
// [Group.Count] until it calls [Group.Show].
func (g *Group) Hide() {
	if g != nil {
		pprof.SetGoroutineLabels(g.outside)
	}
}

// Show makes the calling goroutine a member. It keeps the other labels in ctx.
//
//nolint:contextcheck // the contexts only hold labels
func (g *Group) Show(ctx context.Context) {
	if g == nil || g.closed.Load() {
		return
	}
	if From(ctx) != g {
		ctx = g.inside
	}
	pprof.SetGoroutineLabels(ctx)
}

// Nest moves the calling goroutine to a subgroup that [Group.Count] includes only on
// request, until it calls [Group.Show] with ctx. The goroutines that it starts
// meanwhile, such as those of a connection pool, stay there.
func (g *Group) Nest(ctx context.Context) context.Context {
	if g == nil || g.closed.Load() {
		return ctx
	}
	ctx = pprof.WithLabels(ctx, pprof.Labels(labelKey, g.label+nestedSuffix))
	pprof.SetGoroutineLabels(ctx)
	return ctx
}
