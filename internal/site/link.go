package site

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

// A Transport carries a site's calls to its hub. It limits their time, and retries none. Dial,
// Report and SendLogs use the session of the last Open that was not [OpenRequest].Attached.
type Transport interface {
	Open(ctx context.Context, q *OpenRequest) (Session, error)
	Dial(ctx context.Context) (session.Conn, error)
	Claim(ctx context.Context, q *ClaimRequest) (ClaimResponse, error)
	Report(ctx context.Context, reports []store.Report) error
	SendLogs(ctx context.Context, chunks []runlog.Chunk) error
	Sync(ctx context.Context, q *SyncRequest) (SyncResponse, error)
}

// A Session identifies a site's session at its hub.
type Session struct {
	Hub string // cluster ID
	ID  uint64
}

// A Link keeps a site connected to its hub while Node is the site's leader.
type Link struct {
	Node      *node.Node
	Schedules *reconcile.Reconciler
	Transport Transport
	Labels    []store.Pair
	Capacity  int // runs held at once

	NewAlertSource func() sitestatus.AlertSource

	refused bool // by the last response to Open

	// These are replaced in each term.
	health   *linkHealth
	files    *fileApplier
	failures *failureCounter
	alerts   *alertMonitor
}

const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = 4 * time.Second

	// quietOutage is how long the link may be down before that is logged.
	quietOutage = 10 * time.Second

	// longOutage is how long it may be down before that is a health problem.
	longOutage = time.Minute
)

const (
	keySite  = "site"
	keyError = "error"
)

// Run serves the link until ctx is done.
func (l *Link) Run(ctx context.Context) { l.Node.WhileLeading(ctx, l.lead) }

func (l *Link) lead(ctx context.Context) {
	l.files = &fileApplier{node: l.Node, reconciler: l.Schedules}
	l.failures = &failureCounter{node: l.Node}
	l.health = &linkHealth{problems: make(map[*health.Definition]health.Problem)}
	l.Node.Sites.SetLinkCheck(l.health.list)
	l.alerts = new(alertMonitor)

	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { l.alerts.run(ctx, l.NewAlertSource()) })
	l.stayConnected(ctx)
}

func (l *Link) stayConnected(ctx context.Context) {
	log := l.Node.Logger().With(keySite, l.Node.Site())
	backoff, downSince := minBackoff, time.Now()
	var logged *Refusal // the cause of the outage, once it is logged; "" for any other error
	for {
		began := time.Now()
		attached, err := l.connect(ctx)
		if ctx.Err() != nil {
			return
		}
		if attached && time.Since(began) > maxBackoff {
			backoff, downSince = minBackoff, time.Now()
			logged = nil
		}

		refusal, _ := errors.AsType[Refusal](err)
		if refusal == Removed {
			err = errors.Join(err, l.cancelCopies(ctx), l.files.pauseOnce(ctx))
		}
		definite := refusal != "" && refusal != Connected
		if definite {
			l.health.set(ctx, health.HubRefused, string(refusal), err)
			l.health.set(ctx, health.HubUnreachable, "", nil)
		} else if time.Since(downSince) > longOutage {
			l.health.set(ctx, health.HubUnreachable, "", err)
		}
		if (definite || time.Since(downSince) > quietOutage) && (logged == nil || *logged != refusal) {
			logged = &refusal
			log.Warn("cannot connect to the hub; retrying", keyError, err)
		}

		if !clock.Sleep(ctx, backoff/2+rand.N(backoff/2)) {
			return
		}
		backoff = min(2*backoff, maxBackoff)
	}
}

// connect serves one connection, and reports whether the hub accepted it.
func (l *Link) connect(ctx context.Context) (attached bool, _ error) {
	profile := l.profile()
	ses, err := l.open(ctx, profile, false)
	if err != nil {
		return false, err
	}

	conn, err := l.Transport.Dial(ctx)
	if err != nil {
		return false, err
	}
	return newConnection(l, conn, ses, profile).serve(ctx)
}

func (l *Link) leases() []*store.HubLease {
	return slices.Collect(node.Walk(l.Node, (*store.State).HubLeases))
}

// cancelCopies cancels the runs of a removed site, and deletes their leases.
func (l *Link) cancelCopies(ctx context.Context) error {
	for leases := range slices.Chunk(l.leases(), maxBatchRuns) {
		cancel, forget := new(store.AcceptRuns), new(store.AcceptRuns)
		for _, lease := range leases {
			cancel.Runs = append(cancel.Runs, store.AcceptedRun{Lease: *lease, Cancel: "canceled: the site was removed from its hub"})
			forget.Reported = append(forget.Reported, *lease)
		}
		if _, err := l.commit(ctx, cancel); err != nil {
			return err
		}
		if _, err := l.commit(ctx, forget); err != nil {
			return err
		}
	}
	return nil
}

func (l *Link) commit(ctx context.Context, c *store.AcceptRuns) (store.Result, error) {
	return l.Node.Replica.Raft().Repeat(ctx, store.Command{Kind: store.KindAcceptRuns, Accept: c})
}
