package node

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/health"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A StandbyLink connects the processes that share a data directory; see
// internal/standby/DESIGN.md.
type StandbyLink interface {
	// Listen opens the socket of a directory that this node has locked. Connections
	// wait until Serve is called.
	Listen() error
	Serve()

	// Attach checks that the owner responds and that this node could take over. Probe
	// repeats the checks that another owner could change. Both try once, and return
	// [nodeerr.ErrNoOwner] without a response.
	Attach(context.Context) error
	Probe(context.Context) error

	// CheckDependencies checks, after Attach, that the declared schedules close no cycle. It
	// returns [nodeerr.ErrNoOwner] without a response.
	CheckDependencies(context.Context) error

	// Relay passes an HTTP request to the owner's [Node.StandbyAPI], once. It returns
	// [forward.ErrOffline] if the response is incomplete, and [forward.ErrDenied] if the
	// owner does not serve such requests.
	Relay(context.Context, *forward.Call) error

	// IntroduceTasks makes the owner accept the tasks that only this node has.
	IntroduceTasks(context.Context) error

	// Close gives the calls on the socket [StandbyGrace] to finish, and ends all connections.
	Close()
}

const (
	// StandbyGrace is how long a stopping owner waits for forwarded calls.
	StandbyGrace = 2 * time.Second

	attachInterval   = 50 * time.Millisecond
	probeInterval    = 500 * time.Millisecond
	slowTakeoverWait = 10 * time.Second

	// maxOwnerSilence keeps a standby ready between the owner's last response and its exit.
	maxOwnerSilence = 3 * time.Second
)

var (
	errLocked   = errors.New("another process owns the data directory")
	errAttached = errors.New("attached to the owner of the data directory")
)

// standbyState holds what a node with [Config].Standby adds to its lifecycle. A standby
// is in the phase "starting" until it has taken over.
type standbyState struct {
	link     StandbyLink   // nil without the option; set by Start
	usable   chan struct{} // closed once the node has attached or started
	attached atomic.Bool   // the node has been a standby
	settled  chan struct{} // closed once a standby has taken over, or never will

	lastProbe   atomic.Pointer[ownerProbe] // nil once the node has locked the directory
	warnedCalls sync.Map                   // see warnOfWaitingCall

	api atomic.Pointer[forward.Grant] // nil without a console
}

// An ownerProbe records a response of the owner.
type ownerProbe struct {
	at       time.Time
	obstacle error // why this node could not take over, or nil
}

// takeoverKey marks the context of a node's takeover, whose calls must not wait for it.
type takeoverKey struct{}

// StandingBy reports whether the node attached to an owner and has not taken over.
func (n *Node) StandingBy() bool {
	return n.standby.attached.Load() && !chansync.IsClosed(n.lifecycle.ready)
}

// Owner returns the link to which a call with ctx is forwarded, or nil. Once it has
// returned a link, it returns nil for that ctx only if the node has started.
func (n *Node) Owner(ctx context.Context) StandbyLink {
	if !n.StandingBy() || ctx.Value(takeoverKey{}) == n {
		return nil
	}
	return n.standby.link
}

// OfferStandbyAPI sets the result of [Node.StandbyAPI], unless it is set.
func (n *Node) OfferStandbyAPI(api *forward.Grant) { n.standby.api.CompareAndSwap(nil, api) }

// StandbyAPI returns the handler of the HTTP requests that standbys relay, or nil.
func (n *Node) StandbyAPI() *forward.Grant { return n.standby.api.Load() }

// AwaitTakeover blocks while the node is a standby.
// Errors: [cluster.ErrNotLeader] with the cause of ctx; [nodeerr.ErrShutDown].
func (n *Node) AwaitTakeover(ctx context.Context) error {
	if n.Owner(ctx) == nil {
		return nil
	}

	slow := time.NewTimer(slowTakeoverWait)
	defer slow.Stop()
	for !chansync.IsClosed(n.standby.settled) {
		select {
		case <-n.standby.settled:
		case <-slow.C:
			n.warnOfWaitingCall()
		case <-ctx.Done():
			return fmt.Errorf("%w: this process is a standby, and the call waits until it takes over the data directory: %w", cluster.ErrNotLeader, context.Cause(ctx))
		}
	}
	if n.StandingBy() {
		return nodeerr.ErrShutDown
	}
	return nil
}

// warnOfWaitingCall logs the caller's stack, once per call site. The call may be what keeps
// the application from reporting that it is ready.
func (n *Node) warnOfWaitingCall() {
	var site [16]uintptr
	runtime.Callers(0, site[:])
	if _, warned := n.standby.warnedCalls.LoadOrStore(site, nil); !warned {
		n.log.Warn("a call that a standby cannot forward is waiting for the previous process to exit; if it delays startup, move it to WithBackground",
			keyStack, string(debug.Stack()))
	}
}

// BecomesOwner is [Node.AwaitTakeover] for a background function that needs the node's
// state. It reports false if the function must return instead.
func (n *Node) BecomesOwner(ctx context.Context) bool {
	select {
	case <-n.lifecycle.ready:
	case <-ctx.Done():
	}
	return !n.StandingBy()
}

// Declared returns the node's configuration with its current handlers. It is read-only.
func (n *Node) Declared() *Config { return n.cfg.WithInstalled() }

// DeclaredLimits returns the queues and tenants that startup stores, by their stored names.
func (n *Node) DeclaredLimits() map[string]store.Queue {
	all := make(map[string]store.Queue)
	add := func(set *HandlerSet, app string) {
		for _, q := range set.limits() {
			q.App, q.Gen = app, n.cfg.Generation
			all[q.Name] = q
		}
	}
	if n.cfg.Feed != nil {
		add(n.cfg.Feed.initial, fileLimitsOwner)
	}
	add(&HandlerSet{Registry: n.cfg.Registry}, n.cfg.App)
	return all
}

// FilePrunes reports whether the commands file removes q once it no longer declares it.
func (n *Node) FilePrunes(q *store.Queue) bool {
	return n.cfg.Feed != nil && n.cfg.Feed.initial.Prune && n.fileLimits.owns(q)
}

// onLocked returns the [storageops.Config].OnLocked of the node.
func (n *Node) onLocked() func(context.Context) error {
	if n.cfg.Standby == nil {
		return nil
	}
	return func(context.Context) error {
		if n.standby.attached.Load() {
			return nil
		}
		return errLocked
	}
}

// openOrAttach opens the data directory, or attaches to its owner and returns errAttached.
// It tries both in turn, since a silent owner may be starting or stopping.
func (n *Node) openOrAttach(ctx context.Context) error {
	if n.standby.link == nil {
		return n.openDataDir(ctx)
	}

	waitCtx, cancel := context.WithTimeout(ctx, n.cfg.longestShutdown())
	defer cancel()
	for first := true; ; first = false {
		err := n.openDataDir(ctx)
		if err == nil {
			n.standby.lastProbe.Store(nil)
			n.listenForStandbys()
			return nil
		}
		if !errors.Is(err, errLocked) {
			return err
		}

		err = n.attach(ctx)
		if err == nil {
			return errAttached
		}
		if !errors.Is(err, nodeerr.ErrNoOwner) {
			return fmt.Errorf("this process could not take over the data directory: %w", err)
		}

		if first {
			n.log.Warn("waiting for the owner of the data directory to respond or exit", keyError, err, keyWithin, n.cfg.longestShutdown())
		}
		if !clock.Sleep(waitCtx, attachInterval) {
			return errors.Join(ctx.Err(), fmt.Errorf("%w: %s has locked %s and does not serve standbys; if it runs without that option, stop it first: %v",
				nodeerr.ErrInUse, boltstore.Owner(n.cfg.Dir), n.cfg.Dir, err))
		}
	}
}

// attach checks that the owner responds and that this node could take over. Without an edition,
// the results of [Node.findObstacle] only keep the standby from being ready: a process that
// makes a few calls and exits never needs to take over.
func (n *Node) attach(ctx context.Context) error {
	if err := n.standby.link.Attach(ctx); err != nil {
		return err
	}
	obstacle := n.findObstacle(ctx)
	if obstacle != nil {
		if errors.Is(obstacle, nodeerr.ErrNoOwner) || n.cfg.Edition.Has(edition.ViableStandby) {
			return obstacle
		}
		n.log.Error("this standby could not take over the data directory; do not stop its owner", keyError, obstacle)
	}
	n.standby.lastProbe.Store(&ownerProbe{time.Now(), obstacle})
	return nil
}

// findObstacle returns a reason, beyond those of [StandbyLink].Attach, why the takeover would fail.
func (n *Node) findObstacle(ctx context.Context) error {
	if err := storageops.CheckLogStore(n.cfg.Dir, n.cfg.OpenLog); err != nil {
		return err
	}
	return n.standby.link.CheckDependencies(ctx)
}

// standBy makes an attached node usable, and continues its startup in the background.
func (n *Node) standBy(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	takeover, abort := context.WithCancel(context.WithValue(ctx, takeoverKey{}, n))
	drain, cancelDrain := context.WithCancelCause(ctx)
	if err := n.lifecycle.continueStart(abort, cancelDrain); err != nil {
		return err
	}

	n.log.Info("scheduler standing by; forwarding calls to the owner of the data directory")
	n.standby.attached.Store(true)
	close(n.standby.usable)
	n.background.start(ctx)

	go func() { // Shutdown waits for it
		defer abort()
		defer cancelDrain(nil)
		err := n.finishStart(ctx, n.takeOver(takeover))
		close(n.standby.settled)
		if err != nil {
			n.stopStandby(drain, err)
		}
	}()
	return nil
}

// takeOver waits for the directory's lock, and then runs the startup steps.
func (n *Node) takeOver(ctx context.Context) error {
	probeCtx, stopProbing := context.WithCancel(ctx)
	var probing sync.WaitGroup
	defer probing.Wait()
	defer stopProbing()
	probing.Go(func() { n.probeOwner(probeCtx) })

	return n.runSteps(ctx, n.startupSteps())
}

func (n *Node) probeOwner(ctx context.Context) {
	for clock.Sleep(ctx, probeInterval) {
		last := n.standby.lastProbe.Load()
		if last == nil {
			return
		}
		err := n.standby.link.Probe(ctx)
		if err == nil && last.obstacle != nil { // an operator may have removed it
			err = n.findObstacle(ctx)
		}
		if !errors.Is(err, nodeerr.ErrNoOwner) {
			n.standby.lastProbe.CompareAndSwap(last, &ownerProbe{time.Now(), err})
		}
	}
}

// stopStandby closes a node whose takeover ended with cause. ctx limits the drain.
func (n *Node) stopStandby(ctx context.Context, cause error) {
	var err error
	if !errors.Is(cause, nodeerr.ErrShutDown) {
		err = fmt.Errorf("take over the data directory: %w", nodeerr.WithRemedy(cause, n.cfg.Dir))
		n.log.Error("takeover failed", keyError, cause) // after Start, no caller may be waiting

		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, n.cfg.DrainTimeout)
		defer cancel()
	}
	n.lifecycle.markStopped(errors.Join(err, n.close(ctx), n.tel.Close()))
}

// listenForStandbys only reports a failure, as on a file system without sockets. The node
// works, and a later process waits for it to exit.
func (n *Node) listenForStandbys() {
	if err := n.standby.link.Listen(); err != nil {
		n.log.Error("cannot serve standbys; stop this process before starting the next", keyError, err)
		n.AddHealthCheck(func() []health.Problem { return []health.Problem{health.StandbyUnavailable.New("", err.Error())} })
	}
}

// serveStandbys is called when the node has started.
func (n *Node) serveStandbys() {
	if n.standby.link != nil {
		n.standby.link.Serve()
	}
	if !n.standby.attached.Load() {
		close(n.standby.usable)
	}
}

func (n *Node) closeStandbyLink(context.Context) error {
	if n.standby.link != nil {
		n.standby.link.Close()
	}
	return nil
}

// standbyHealth returns the health of a standby. It stays OK during its own takeover, which
// calls wait for.
func (n *Node) standbyHealth() Health {
	h := Health{Role: "standby"}
	switch last := n.standby.lastProbe.Load(); {
	case last == nil:
	case last.obstacle != nil:
		h.Problems = []health.Problem{health.TakeoverImpossible.New("", last.obstacle.Error())}
	case time.Since(last.at) > maxOwnerSilence:
		h.Problems = []health.Problem{health.OwnerSilent.New("")}
	}
	h.OK = len(h.Problems) == 0
	h.Problems = append(h.Problems, n.background.problems()...)
	return h
}
