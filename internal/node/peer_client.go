package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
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

// peerTimeout limits best-effort requests to other nodes.
const peerTimeout = time.Second

// PeerClient fetches unreplicated information, such as handler progress and dispatcher
// state, from the node that has it.
type PeerClient struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	upcoming *upcomingEstimator
	worker   *localWorker
	sessions *session.Server
}

// remoteProgress returns the progress that a remote worker reported to the leader.
func (p *PeerClient) remoteProgress(ctx context.Context, session uint64) (list []worker.Running) {
	all := p.sessions.Progress(session)
	if !p.replica.Raft().Leading() {
		all = p.tryRequest(ctx, "", peerRequest{RemoteProgress: session}).RemoteProgress
	}
	for _, s := range all {
		list = append(list, worker.Running{Fence: s.Fence, Progress: s.Progress, Note: s.Note})
	}
	return list
}

// silence returns the leader's [dispatch.Dispatcher.Silence], or 0 if it does not respond.
func (p *PeerClient) silence(ctx context.Context, session uint64) time.Duration {
	if p.replica.Raft().Leading() {
		return p.dispatch.Silence(session)
	}
	return p.tryRequest(ctx, "", peerRequest{Silence: session}).Silence
}

// request sends q to a node, or to the leader if node is empty.
func (p *PeerClient) request(ctx context.Context, node string, q peerRequest) (a peerResponse, err error) {
	encoded, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	var received []byte
	if node == "" {
		received, err = p.replica.Raft().Ask(ctx, encoded)
	} else {
		received, err = p.replica.Raft().AskNode(ctx, node, encoded)
	}
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(received, &a); err != nil {
		return a, fmt.Errorf("decode peer response: %w", err)
	}
	return a, nil
}

// tryRequest is a best-effort request. It returns a zero response on error or after
// peerTimeout.
func (p *PeerClient) tryRequest(ctx context.Context, node string, q peerRequest) peerResponse {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	a, err := p.request(ctx, node, q)
	if err != nil {
		return peerResponse{}
	}
	return a
}

// progress returns the progress of the handlers on the worker with the given session ID,
// or nil if unavailable. A nonzero id selects one run, but remote workers report all.
func (p *PeerClient) progress(ctx context.Context, session uint64, id store.RunID) []worker.Running {
	if p.replica.Historical() || p.replica.Check() != nil { // progress is not stored
		return nil
	}
	if session == p.worker.session {
		return p.worker.progress(id)
	}
	var owner store.Session
	p.replica.View(func(st *store.State) { owner, _ = st.Session(session) })
	if owner.Node == "" || owner.Ended {
		return nil
	}
	if owner.Worker {
		return p.remoteProgress(ctx, session)
	}
	return p.tryRequest(ctx, owner.Node, peerRequest{Running: &runProgressRequest{id}}).Running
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

// Backlog returns the runs waiting for a worker, by queue, or nil without a leader.
func (p *PeerClient) Backlog(ctx context.Context) map[string]dispatch.ReadyRunStats {
	if p.replica.Raft().Leading() {
		return p.dispatch.Ready()
	}
	return p.tryRequest(ctx, "", peerRequest{Ready: true}).Ready
}

// A WorkerInfo describes a node's worker pool or a remote worker.
type WorkerInfo struct {
	store.Session
	Attached bool // to the leader; false if the leader is unreachable
	Runs     int  // leases held
	Health   int  // percent; 0 if unknown

	HealthCause string
}

// Workers returns all workers, sorted by name.
func (p *PeerClient) Workers(ctx context.Context) []WorkerInfo {
	leader := peerResponse{Workers: p.dispatch.Attached(), SiteRuns: p.dispatch.OfflineSiteRuns()}
	if !p.replica.Raft().Leading() {
		leader = p.tryRequest(ctx, "", peerRequest{Workers: true})
	}

	var all []WorkerInfo
	for ses := range cluster.Walk(p.replica.Raft(), (*store.State).Sessions) {
		if !ses.Ended && (len(ses.Tasks) > 0 || ses.Site != nil) {
			at, ok := leader.Workers[ses.ID]
			all = append(all, WorkerInfo{ses, ok, cmp.Or(at.Runs, leader.SiteRuns[ses.ID]), at.Health, at.HealthCause})
		}
	}
	slices.SortFunc(all, func(a, b WorkerInfo) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.ID, b.ID)) })
	return all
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
	return p.tryRequest(ctx, "", peerRequest{Stalled: id}).Stalled
}

// FetchRuns requests each run from another node and passes its encoded record to
// the callback. It returns true as soon as the callback does. It gives up at the
// first error, so that an unreachable node costs only one timeout.
func (p *PeerClient) FetchRuns(ctx context.Context, node string, runs []*store.Run, found func(data []byte) (done bool)) bool {
	for _, r := range runs {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		response, err := p.request(ctx, node, peerRequest{Run: &r.ID})
		cancel()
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
	return p.tryRequest(ctx, node, peerRequest{Purge: true}).Purge
}

// HistoryPage requests finished runs from a node. The page is nil if its release cannot serve them.
func (p *PeerClient) HistoryPage(ctx context.Context, node string, req *storageops.HistoryRequest) (*storageops.HistoryPage, error) {
	response, err := p.request(ctx, node, peerRequest{History: req})
	return response.History, err
}
