package node

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/node/upcoming"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A peerRequest is an idempotent query to another node, by default the leader. Nodes
// ignore fields they do not recognize.
type peerRequest struct {
	Gates          *store.RunID         `json:"gates,omitempty"`   // start conditions of this pending run
	Trigger        *triggereval.Request `json:"trigger,omitempty"` // evaluate a custom trigger; any node
	Stalled        string               `json:"waits,omitempty"`   // why this schedule's trigger is stalled
	Running        *runProgressRequest  `json:"running,omitempty"` // progress of local handlers; any node
	Ready          bool                 `json:"ready,omitempty"`   // runs waiting for a worker
	Upcoming       time.Duration        `json:"lead,omitempty"`    // work that is due within this time
	RemoteProgress uint64               `json:"said,omitempty"`    // progress of this remote worker session
	Workers        bool                 `json:"workers,omitempty"` // attached workers
	Log            *runLogRequest       `json:"log,omitempty"`     // run logs; any node
	Health         bool                 `json:"health,omitempty"`  // readiness and warnings; any node
	Task           *TaskQuery           `json:"task,omitempty"`
	Trouble        bool                 `json:"trouble,omitempty"` // schedules and tasks in trouble

	Broadcast    *store.RunID               `json:"broadcast,omitempty"`     // workers that match this broadcast
	Run          *store.RunID               `json:"run,omitempty"`           // the record of this run; any node
	History      *storageops.HistoryRequest `json:"history,omitempty"`       // finished runs, to repair a file; any node
	HandlerWaits bool                       `json:"handler_waits,omitempty"` // for deadlock detection; any node
	Purge        bool                       `json:"purge,omitempty"`         // progress of purges; any node
	Connected    uint64                     `json:"connected,omitempty"`     // whether this session is attached
	Silence      uint64                     `json:"silence,omitempty"`       // how long this session has been disconnected
	Logged       []store.RunID              `json:"logged,omitempty"`        // which of these runs have logs; any node

	SiteUpdate  *SiteUpdate `json:"site_update,omitempty"`
	SiteReports []uint64    `json:"site_reports,omitempty"` // of these sessions

	TroubledSites []uint64         `json:"troubled_sites,omitempty"` // which of these sessions report problems
	SiteTicket    *forward.Ticket  `json:"site_ticket,omitempty"`    // any node
	SiteMessage   *forward.Message `json:"site_message,omitempty"`   // any node; a repetition is rejected
	SiteAlerts    bool             `json:"site_alerts,omitempty"`

	// Each of these replaces Ready, which is also set for leaders before 0.10.0.
	Backlog *dispatch.BacklogQuery `json:"backlog,omitempty"`
	Demand  bool                   `json:"demand,omitempty"`
}

// A runProgressRequest asks another node for the progress of one run's handler, or
// of all its handlers if the Run field is zero.
type runProgressRequest struct {
	Run store.RunID `json:"run,omitzero"`
}

// A peerResponse answers a [peerRequest]. Only the requested fields are set.
type peerResponse struct {
	Gates   []dispatch.RunStartCheckResult `json:"gates,omitempty"`
	Ahead   int                            `json:"ahead,omitempty"` // runs ahead in the queue
	Trigger *triggereval.Response          `json:"trigger,omitempty"`
	Stalled string                         `json:"waits,omitempty"` // empty if not stalled
	Running []worker.Running               `json:"running,omitempty"`

	Ready          map[string]dispatch.ReadyRunStats `json:"ready,omitzero"` // by queue; nil only if the node does not lead
	Upcoming       map[string]upcoming.Work          `json:"upcoming,omitempty"`
	RemoteProgress []session.HandlerProgress         `json:"said,omitempty"`
	Workers        map[uint64]dispatch.WorkerStatus  `json:"workers,omitempty"` // by session
	Log            runlog.Page                       `json:"log,omitzero"`
	Health         MemberHealth                      `json:"health,omitzero"`
	Task           *TaskReport                       `json:"task,omitempty"`
	Trouble        []health.Problem                  `json:"trouble,omitempty"`

	Broadcast    []runspec.BroadcastTarget `json:"broadcast,omitzero"` // nil only if the node does not lead
	Run          []byte                    `json:"run,omitempty"`      // an encoded store.Run
	History      *storageops.HistoryPage   `json:"history,omitempty"`
	HandlerWaits []runWaitEdge             `json:"handler_waits,omitempty"`
	LenientWaits []runWaitEdge             `json:"lenient_waits,omitempty"` // apart, since nodes before 0.11.0 would fail a wait for them
	Purge        *storageops.PurgeStatus   `json:"purge,omitempty"`
	Connected    bool                      `json:"connected,omitempty"`
	Silence      time.Duration             `json:"silence,omitempty"`
	Logged       []store.RunID             `json:"logged,omitempty"`

	SitePoll     time.Duration       `json:"site_poll,omitempty"`
	SiteReports  []sitestatus.Report `json:"site_reports,omitempty"`
	SiteAlerts   []sitestatus.Group  `json:"site_alerts,omitzero"`
	SiteRuns     map[uint64]int      `json:"site_runs,omitempty"`     // with Workers
	SiteProblems []health.Problem    `json:"site_problems,omitempty"` // with Trouble

	TroubledSites []uint64          `json:"troubled_sites,omitempty"`
	SiteLink      forward.LinkState `json:"site_link,omitempty"`
	SiteReply     forward.Reply     `json:"site_reply,omitzero"`

	LossProblems []health.Problem `json:"loss_problems,omitempty"` // with Trouble

	Backlog *dispatch.Backlog `json:"backlog,omitempty"`
}

type peerServer struct {
	replica   *replica.Replica
	dispatch  *dispatch.Dispatcher
	upcoming  *upcomingEstimator
	evaluator *triggereval.Evaluator
	worker    *localWorker
	sessions  *session.Server
	logs      *runLogService
	deadlocks *deadlockDetector
	storage   *storageops.Service
	trouble   *troubleMonitor
	sites     *SiteMonitor
	siteCalls *forward.Router
	health    func() MemberHealth
	task      func(*TaskQuery) *TaskReport

	diagnostics *diagnosticsCollector
}

func (p *peerServer) serve(data []byte) ([]byte, error) {
	var req peerRequest
	if err := json.Unmarshal(data, &req); err != nil {
		return nil, fmt.Errorf("decode peer request: %w", err)
	}

	var res peerResponse
	if req.Gates != nil {
		var r *store.Run
		p.replica.View(func(st *store.State) { r = st.LiveRun(*req.Gates) })
		if r != nil {
			res.Gates, _ = p.dispatch.Explain(r)
			res.Ahead = p.dispatch.Ahead(r)
		}
	}
	if req.Trigger != nil {
		res.Trigger = p.evaluator.Handle(req.Trigger)
	}
	if req.Stalled != "" {
		res.Stalled = stallReason(p.dispatch, req.Stalled)
	}
	if req.Running != nil {
		res.Running = p.worker.progress(req.Running.Run)
	}
	switch {
	case req.Backlog != nil:
		res.Backlog = p.dispatch.Backlog(*req.Backlog)
	case req.Demand:
		res.Ready = leaderDemand(p.dispatch, p.replica)
	case req.Ready:
		res.Ready = p.dispatch.Ready()
	}
	if req.Upcoming > 0 {
		res.Upcoming = p.upcoming.estimate(min(req.Upcoming, MaxLead))
	}
	if req.RemoteProgress != 0 {
		res.RemoteProgress = p.sessions.Progress(req.RemoteProgress)
	}
	if req.Workers {
		res.Workers = p.dispatch.Attached()
		res.SiteRuns = p.dispatch.OfflineSiteRuns()
	}
	if req.Connected != 0 {
		res.Connected = p.sessions.Connected(req.Connected)
	}
	if req.Silence != 0 {
		res.Silence = p.dispatch.Silence(req.Silence)
	}
	if req.Logged != nil {
		res.Logged = p.logs.logged(context.Background(), req.Logged) //nolint:forbidigo // waits for one local write
	}
	if req.Broadcast != nil {
		p.replica.View(func(st *store.State) { res.Broadcast = p.dispatch.BroadcastTargets(st, *req.Broadcast) })
	}
	if req.Run != nil {
		res.Run = p.encodedRun(*req.Run)
	}
	if req.HandlerWaits {
		res.HandlerWaits, res.LenientWaits = splitLenient(p.deadlocks.localWaits())
	}
	if req.Purge {
		res.Purge = p.storage.PurgeStatus()
	}
	if req.Task != nil {
		res.Task = p.task(req.Task)
	}
	if req.Health {
		res.Health = p.health()
	}
	if req.Trouble {
		res.Trouble = p.trouble.problems()
		res.LossProblems = p.diagnostics.describeLosses()
		res.SiteProblems = p.sites.problems()
	}
	if req.SiteUpdate != nil {
		res.SitePoll = p.sites.apply(req.SiteUpdate)
	}
	if req.SiteAlerts {
		res.SiteAlerts = p.sites.localAlerts()
	}
	if req.SiteReports != nil {
		res.SiteReports = p.sites.localReports(req.SiteReports)
	}
	if req.TroubledSites != nil {
		res.TroubledSites = p.sites.localTroubled(req.TroubledSites)
	}
	if req.SiteTicket != nil {
		res.SiteLink = p.siteCalls.Announce(*req.SiteTicket)
	}
	if req.SiteMessage != nil {
		res.SiteReply = p.siteCalls.Deliver(req.SiteMessage)
	}
	if req.History != nil {
		var err error
		if res.History, err = p.storage.ReadHistory(req.History); err != nil {
			return nil, err
		}
	}
	if req.Log != nil {
		var err error
		ctx := context.Background() //nolint:forbidigo // waits at most a second, or until the store closes
		if res.Log, err = p.logs.page(ctx, *req.Log); err != nil {
			return nil, err
		}
	}

	return json.Marshal(res)
}

// encodedRun encodes a run with its payloads, for a peer whose own copy is corrupt.
// It returns nil if the local copy is missing or unreadable. It does not try to
// repair that copy, because two nodes could then wait for each other.
func (p *peerServer) encodedRun(id store.RunID) (row []byte) {
	var run *store.Run
	if p.replica.View(func(st *store.State) { run = st.Run(id) }); run == nil || run.Evicted() {
		stored, err := p.replica.Storage().StoredRuns([]store.RunID{id})
		if err != nil || stored[0] == nil {
			return nil
		}
		run = stored[0]
	}
	row, _ = run.MarshalMsg(nil) // encoding cannot fail
	return row
}
