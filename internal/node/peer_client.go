package node

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// PeerClient fetches unreplicated information, such as handler progress and dispatcher
// state, from the node that has it.
type PeerClient struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	upcoming *upcomingEstimator
	worker   *localWorker
	sessions *session.Server
	log      *slog.Logger
}

// remoteProgress returns the progress that a remote worker reported to the leader.
func (p *PeerClient) remoteProgress(ctx context.Context, session uint64) (list []worker.Running, _ error) {
	all := p.sessions.Progress(session)
	if !p.replica.Raft().Leading() {
		res, err := p.requestBriefly(ctx, "", peerRequest{RemoteProgress: session})
		if err != nil {
			return nil, err
		}
		all = res.RemoteProgress
	}
	for _, s := range all {
		list = append(list, worker.Running{Fence: s.Fence, Progress: s.Progress, Note: s.Note})
	}
	return list, nil
}

// silence returns the leader's [dispatch.Dispatcher.Silence].
func (p *PeerClient) silence(ctx context.Context, session uint64) (time.Duration, error) {
	if p.replica.Raft().Leading() {
		return p.dispatch.Silence(session), nil
	}
	res, err := p.requestBriefly(ctx, "", peerRequest{Silence: session})
	return res.Silence, err
}

// progress returns the progress of the handlers on the worker with the given session ID.
// A nonzero id selects one run, but remote workers report all.
func (p *PeerClient) progress(ctx context.Context, session uint64, id store.RunID) ([]worker.Running, error) {
	if p.replica.Historical() || p.replica.Check() != nil { // progress is not stored
		return nil, nil // a node that is not running has no progress to report
	}
	if session == p.worker.session {
		return p.worker.progress(id), nil
	}
	var owner store.Session
	p.replica.View(func(st *store.State) { owner, _ = st.Session(session) })
	if owner.Node == "" || owner.Ended {
		return nil, nil
	}

	// Progress is optional, so a lost node must not use up the caller's time.
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	if owner.Worker {
		return p.remoteProgress(ctx, session)
	}
	res, err := p.requestBriefly(ctx, owner.Node, peerRequest{Running: &runProgressRequest{id}})
	return res.Running, err
}

// startConditions queries the leader for the conditions that r must meet to start,
// and the number of runs ahead of r. all is nil if r is no longer pending. Errors:
// [cluster.ErrNotLeader]; the context's error.
func (p *PeerClient) startConditions(ctx context.Context, r *store.Run) (all []dispatch.RunStartCheckResult, ahead int, err error) {
	if all, isLeader := p.dispatch.Explain(r); isLeader {
		return all, p.dispatch.Ahead(r), nil
	}
	a, err := p.request(ctx, "", peerRequest{Gates: &r.ID})
	if err != nil {
		return nil, 0, nodeerr.CallError(err)
	}
	return a.Gates, a.Ahead, nil
}

// Demand returns the runs waiting for a worker, by queue. It returns nil if there is no
// leader. Errors: those of requestLeader.
func (p *PeerClient) Demand(ctx context.Context) (map[string]dispatch.ReadyRunStats, error) {
	if p.replica.Raft().Leading() {
		return leaderDemand(p.dispatch, p.replica), nil
	}
	res, _, err := p.requestLeader(ctx, peerRequest{Ready: true, Demand: true})
	return res.Ready, err
}

// leaderDemand is [dispatch.Dispatcher.Demand], except that Oldest includes the runs behind an
// ordered key. Alerts must not use it, because such a wait is often intended.
func leaderDemand(d *dispatch.Dispatcher, r *replica.Replica) map[string]dispatch.ReadyRunStats {
	demand := d.Demand()
	for queue, wait := range d.WaitsBehindKeys(r.View) {
		if stats, listed := demand[queue]; listed {
			stats.Oldest = max(stats.Oldest, wait)
			demand[queue] = stats
		}
	}
	return demand
}

// Backlog describes why due runs wait. The result is empty if there is no leader. A leader
// before 0.10.0 ignores q.Tenants. Errors: those of requestLeader.
func (p *PeerClient) Backlog(ctx context.Context, q dispatch.BacklogQuery) (_ dispatch.Backlog, err error) {
	var res peerResponse
	if p.replica.Raft().Leading() {
		res.Backlog = p.dispatch.Backlog(q)
	} else {
		res, _, err = p.requestLeader(ctx, peerRequest{Ready: true, Backlog: &q})
	}
	if res.Backlog == nil {
		res.Backlog = dispatch.BacklogOf(res.Ready, q)
	}
	return *res.Backlog, err
}

// A WorkerInfo describes a node's worker pool or a remote worker.
type WorkerInfo struct {
	store.Session
	Attached bool // to the leader; false if there is none
	Runs     int  // leases held
	Health   int  // percent; 0 if unknown

	HealthCause string
}

// Workers returns all workers, sorted by name. Errors: those of requestLeader.
func (p *PeerClient) Workers(ctx context.Context) (all []WorkerInfo, err error) {
	leader := peerResponse{Workers: p.dispatch.Attached(), SiteRuns: p.dispatch.OfflineSiteRuns()}
	if !p.replica.Raft().Leading() {
		if leader, _, err = p.requestLeader(ctx, peerRequest{Workers: true}); err != nil {
			return nil, err
		}
	}

	for ses := range cluster.Walk(p.replica.Raft(), (*store.State).Sessions) {
		if !ses.Ended && (len(ses.Tasks) > 0 || ses.Site != nil) {
			at, ok := leader.Workers[ses.ID]
			all = append(all, WorkerInfo{ses, ok, cmp.Or(at.Runs, leader.SiteRuns[ses.ID]), at.Health, at.HealthCause})
		}
	}
	slices.SortFunc(all, func(a, b WorkerInfo) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}

func stallReason(d *dispatch.Dispatcher, id string) string {
	for _, u := range d.StalledSchedules() {
		if u.Schedule == id {
			return describeStall(u).English
		}
	}
	return ""
}

func describeStall(u dispatch.StalledSchedule) health.Text {
	return health.Detail(message.TriggerUnresponsive, u.Trigger, u.For.Round(time.Second), u.Err)
}

// StallReason explains why a schedule is waiting for its custom trigger. It returns
// "" if the schedule is not waiting or there is no leader.
func (p *PeerClient) StallReason(ctx context.Context, id string) string {
	if p.replica.Raft().Leading() {
		return stallReason(p.dispatch, id)
	}
	res, err := p.requestBriefly(ctx, "", peerRequest{Stalled: id})
	if err != nil { // the tick's outcome is known without its reason
		return ""
	}
	return res.Stalled
}

// FetchRuns requests each run from another node and passes its encoded record to
// the callback. It returns true as soon as the callback does. It gives up at the
// first error, so that an unreachable node costs only one timeout.
func (p *PeerClient) FetchRuns(ctx context.Context, node string, runs []*store.Run, found func(data []byte) (done bool)) bool {
	for _, r := range runs {
		response, err := p.requestBriefly(ctx, node, peerRequest{Run: &r.ID})
		if err != nil {
			return false
		}
		if found(response.Run) {
			return true
		}
	}
	return false
}

// PurgeStatus returns a node's progress with purges, or nil if it does not respond.
func (p *PeerClient) PurgeStatus(ctx context.Context, node string) *storageops.PurgeStatus {
	res, err := p.requestBriefly(ctx, node, peerRequest{Purge: true})
	if err != nil {
		return nil
	}
	return res.Purge
}

// HistoryPage requests finished runs from a node. The page is nil if its release cannot serve them.
func (p *PeerClient) HistoryPage(ctx context.Context, node string, req *storageops.HistoryRequest) (*storageops.HistoryPage, error) {
	response, err := p.request(ctx, node, peerRequest{History: req})
	return response.History, err
}
