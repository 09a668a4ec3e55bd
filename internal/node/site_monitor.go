package node

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

// A SiteMonitor gives every node access to the leader's unreplicated data on sites: their
// status at a hub, and the problems of the link at a site.
type SiteMonitor struct {
	replica *replica.Replica
	peers   *PeerClient

	table    atomic.Pointer[sitestatus.Table] // nil on a follower
	link     atomic.Pointer[func() []health.Problem]
	ofLeader atomic.Pointer[[]health.Problem] // a follower's copy, refreshed by troubleMonitor
}

// A SiteUpdate is a change to the leader's [sitestatus.Table]. Report or Refusal is set.
type SiteUpdate struct {
	Site    string              `json:"site,omitempty"` // with Report
	Report  *sitestatus.Report  `json:"report,omitempty"`
	Refusal *sitestatus.Refusal `json:"refusal,omitempty"`
}

// lead keeps a new table until ctx is done.
func (m *SiteMonitor) lead(ctx context.Context) {
	m.table.Store(sitestatus.NewTable())
	<-ctx.Done()
	m.ofLeader.Store(nil)
	m.table.Store(nil)
}

// SetLinkCheck sets the source of a site's link problems. check must not block.
func (m *SiteMonitor) SetLinkCheck(check func() []health.Problem) { m.link.Store(&check) }

// Update sends u to the leader. For a report, it returns the result of [sitestatus.Table.Put].
func (m *SiteMonitor) Update(ctx context.Context, u *SiteUpdate) (time.Duration, error) {
	if m.replica.Raft().Leading() {
		return m.apply(u), nil
	}
	res, err := m.peers.request(ctx, "", peerRequest{SiteUpdate: u})
	return res.SitePoll, nodeerr.CallError(err)
}

func (m *SiteMonitor) apply(u *SiteUpdate) time.Duration {
	switch table := m.table.Load(); {
	case table == nil:
	case u.Refusal != nil:
		table.Refuse(*u.Refusal)
	case u.Report != nil:
		return table.Put(u.Site, *u.Report)
	}
	return 0
}

// Reports returns the reports of the sites among workers, by session. It omits those that
// it has not received when there is no leader. Errors: those of [PeerClient.Workers].
func (m *SiteMonitor) Reports(ctx context.Context, workers []WorkerInfo) (map[uint64]sitestatus.Report, error) {
	var sessions []uint64
	for i := range workers {
		if workers[i].Site != nil {
			sessions = append(sessions, workers[i].ID)
		}
	}

	const pageSize = 12 // at most 2 MiB
	reports := make(map[uint64]sitestatus.Report)
	for page := range slices.Chunk(sessions, pageSize) {
		received, hasLeader, err := m.leaderReports(ctx, page)
		if err != nil || !hasLeader {
			return reports, err
		}
		for _, r := range received {
			reports[r.Session] = r
		}
	}
	return reports, nil
}

// AttemptLookup returns a function that finds what a site last reported of a run's retries
// or wait, or else the zero value. It requests each site's report only once.
func (m *SiteMonitor) AttemptLookup(ctx context.Context) func(*store.Run) sitestatus.Attempt {
	cache := make(map[uint64][]sitestatus.Report) // by session
	return func(run *store.Run) sitestatus.Attempt {
		if !run.AtSite() || m.replica.Historical() {
			return sitestatus.Attempt{}
		}
		if _, ok := cache[run.Session]; !ok {
			brief, cancel := context.WithTimeout(ctx, peerTimeout)
			defer cancel()
			cache[run.Session], _, _ = m.leaderReports(brief, []uint64{run.Session}) // a run is readable without the leader
		}
		for _, report := range cache[run.Session] {
			if a := report.Status.AttemptOf(run); a != (sitestatus.Attempt{}) {
				return a
			}
		}
		return sitestatus.Attempt{}
	}
}

// Alerts returns the sites' alerts that have not cleared, or nil if the leader does not respond.
func (m *SiteMonitor) Alerts(ctx context.Context) []sitestatus.Group {
	if m.replica.Check() != nil {
		return nil
	}
	if m.replica.Historical() || m.replica.Raft().Leading() {
		return m.localAlerts()
	}
	res, err := m.peers.requestBriefly(ctx, "", peerRequest{SiteAlerts: true})
	if err != nil {
		return nil
	}
	return res.SiteAlerts
}

func (m *SiteMonitor) localAlerts() []sitestatus.Group {
	summary := m.Summary()
	return append([]sitestatus.Group{}, sitestatus.Limit(summary.Groups(false))...) // never nil
}

func (m *SiteMonitor) leaderReports(ctx context.Context, sessions []uint64) (_ []sitestatus.Report, hasLeader bool, _ error) {
	if m.replica.Raft().Leading() {
		return m.localReports(sessions), true, nil
	}
	res, hasLeader, err := m.peers.requestLeader(ctx, peerRequest{SiteReports: sessions})
	return res.SiteReports, hasLeader, err
}

func (m *SiteMonitor) localReports(sessions []uint64) []sitestatus.Report {
	if table := m.table.Load(); table != nil {
		return table.Reports(sessions)
	}
	return nil
}

// Troubled returns the sessions of those sites that report problems or alerts.
func (m *SiteMonitor) Troubled(ctx context.Context, sites []WorkerInfo) ([]uint64, error) {
	var sessions []uint64
	for i := range sites {
		sessions = append(sessions, sites[i].ID)
	}
	if m.replica.Raft().Leading() {
		return m.localTroubled(sessions), nil
	}
	res, err := m.peers.request(ctx, "", peerRequest{TroubledSites: sessions})
	return res.TroubledSites, nodeerr.CallError(err)
}

func (m *SiteMonitor) localTroubled(sessions []uint64) (troubled []uint64) {
	for _, r := range m.localReports(sessions) {
		if r.Troubled() {
			troubled = append(troubled, r.Session)
		}
	}
	return troubled
}

// Summary returns the health of the hub's sites. It is zero on a follower.
func (m *SiteMonitor) Summary() sitestatus.Summary {
	table := m.table.Load()
	if table == nil {
		return sitestatus.Summary{}
	}

	_, now := m.replica.Now()
	sites := make(map[uint64]sitestatus.Site)
	for _, ses := range m.replica.SessionsWhere(func(ses store.Session) bool { return ses.Site != nil }) {
		sites[ses.ID] = sitestatus.Site{Name: ses.Node, Connected: m.peers.sessions.Connected(ses.ID), Idle: time.Duration(now - ses.Seen)}
	}
	return table.Summarize(sites)
}

func (m *SiteMonitor) problems() []health.Problem {
	if m.table.Load() == nil {
		if copied := m.ofLeader.Load(); copied != nil {
			return *copied
		}
		return nil
	}
	if check := m.link.Load(); check != nil {
		return (*check)()
	}
	return m.Summary().Problems
}
