package sitestatus

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
)

const (
	maxSilence = 10 * time.Minute
	refusalTTL = 2 * time.Minute // the site retries every few seconds

	maxClockOffset = time.Minute // far above the error of its estimate on a slow link

	// Idle sites poll less often at a large hub, which then gets one request per pollSpacing.
	minPollInterval = 15 * time.Second
	maxPollInterval = time.Minute
	pollSpacing     = 60 * time.Millisecond
)

// A Table holds the reports that a hub's leader has received during its term. It is safe
// for concurrent use.
type Table struct {
	created time.Time

	mu       sync.Mutex
	entries  map[uint64]entry   // by session
	refusals map[string]Refusal // by the subject of their problem
}

type entry struct {
	Report
	updated          time.Time // unlike Received, on the monotonic clock
	failures, others []health.Problem
	alerts           []Alert
}

// A Refusal describes a site that the hub has rejected.
type Refusal struct {
	Site    string `json:"site"`
	Reason  string `json:"reason"`
	Text    string `json:"text"`
	Session uint64 `json:"session"` // the name's owner, whose removal ends the problem; may be 0

	updated time.Time
}

// A Site describes a site's session.
type Site struct {
	Name      string
	Connected bool
	Idle      time.Duration // since its last replicated command
}

// NewTable returns an empty table. Silence counts from now, so the hub's own downtime
// raises no alert.
func NewTable() *Table {
	return &Table{created: time.Now(), entries: make(map[uint64]entry), refusals: make(map[string]Refusal)}
}

// Put stores a site's report and returns its poll interval, or 0 if it must resend its status.
func (t *Table) Put(site string, r Report) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	e, ok := t.entries[r.Session]
	switch {
	case r.Status != nil:
		e.failures, e.others = r.Status.hubProblems(site)
		e.alerts = r.hubAlerts(site)
	case ok:
		r.Status = e.Status
	default:
		return 0
	}
	e.Report = r
	e.updated = time.Now()
	t.entries[r.Session] = e
	return min(max(time.Duration(len(t.entries))*pollSpacing, minPollInterval), maxPollInterval)
}

// Refuse records r.
func (t *Table) Refuse(r Refusal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.updated = time.Now()
	t.refusals[r.Site+"/"+r.Reason] = r
}

// Reports returns the reports of those sessions that have one.
func (t *Table) Reports(sessions []uint64) (reports []Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range sessions {
		if e, ok := t.entries[id]; ok {
			reports = append(reports, e.Report)
		}
	}
	return reports
}

// A Summary is the health of all sites.
type Summary struct {
	Problems []health.Problem
	Counts   map[string]int // sites by state: connected, disconnected, silent or refused

	alerts     map[string][]Alert // by site
	unreported []string           // sites without a report
}

// Summarize evaluates the hub's sites, given by session, and deletes the reports of others.
func (t *Table) Summarize(sites map[uint64]Site) Summary {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.entries, func(id uint64, _ entry) bool { return sites[id].Name == "" })
	maps.DeleteFunc(t.refusals, func(_ string, r Refusal) bool {
		return time.Since(r.updated) > refusalTTL || r.Session != 0 && sites[r.Session].Name == ""
	})
	if len(sites)+len(t.refusals) == 0 {
		return Summary{}
	}

	s := Summary{Counts: map[string]int{"connected": 0, "disconnected": 0, "silent": 0, "refused": len(t.refusals)}}
	s.alerts = make(map[string][]Alert)
	var silent, refused, failures, others []health.Problem
	for id, site := range sites {
		e, ok := t.entries[id]
		if !ok {
			e.updated = t.created
			s.unreported = append(s.unreported, site.Name)
		}
		failures = append(failures, e.failures...)
		others = append(others, e.others...)
		if len(e.alerts) > 0 {
			s.alerts[site.Name] = e.alerts
		}
		if e.ClockOffset.Abs() > maxClockOffset {
			p := health.SiteClockOffset.New(site.Name+"/clock", site.Name, e.ClockOffset.Round(time.Second))
			others = append(others, s.raise(site.Name, Alert{Problem: p}))
		}

		switch {
		case site.Connected:
			s.Counts["connected"]++
		case min(time.Since(e.updated), site.Idle) < maxSilence:
			s.Counts["disconnected"]++
		default:
			s.Counts["silent"]++
			p := health.SiteSilent.New(site.Name, site.Name, formatTime(e.updated))
			silent = append(silent, s.raise(site.Name, Alert{Problem: p, Opened: e.Received}))
		}
	}
	for subject, r := range t.refusals {
		refused = append(refused, s.raise(r.Site, Alert{Problem: health.SiteRefused.New(subject, r.Site, r.Text)}))
	}

	s.Problems = slices.Concat(
		health.Summarize(silent, health.MoreSilentSites), health.Summarize(refused, health.MoreRefusedSites),
		health.Summarize(failures, health.MoreSiteFailures), health.Summarize(others, health.MoreSiteProblems),
	)
	return s
}

// raise records one of the hub's own alerts about a site, and returns its problem.
func (s *Summary) raise(site string, a Alert) health.Problem {
	s.alerts[site] = append([]Alert{a}, s.alerts[site]...)
	return a.Problem
}

// Undetermined reports whether p, which an earlier leader may have raised, concerns a site
// that has not reported to this one. The absence of p then does not imply a recovery.
// sites is the [Group].Sites of p, if any.
func (s *Summary) Undetermined(p health.Problem, sites []string) bool {
	if resource, _ := p.About(); resource != health.Site {
		return false
	}
	return slices.ContainsFunc(s.unreported, func(site string) bool {
		_, listed := slices.BinarySearch(sites, site)
		return listed || strings.HasPrefix(p.Subject+"/", site+"/")
	})
}
