package erasure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// A survey lists a tenant's data in the cluster, besides past versions of schedules.
type survey struct {
	erasable Result     // counts the items that an erasure would delete or cancel
	left     []Leftover // everything, including items that the next pass will delete
	unpurged []string
	offline  map[string]bool      // by site
	foreign  map[store.RunID]bool // other tenants' workflows that are listed
}

// add counts one item, whose ID may be "", in the group l.
func (s *survey) add(l Leftover, id string) {
	i := slices.IndexFunc(s.left, func(other Leftover) bool { return other.Kind == l.Kind && other.Reason == l.Reason })
	if i < 0 {
		i, s.left = len(s.left), append(s.left, l)
	}
	group := &s.left[i]
	group.Count++
	if id != "" && len(group.Examples) < maxExamples && !slices.Contains(group.Examples, id) {
		group.Examples = append(group.Examples, id)
	}
}

func (s *survey) addForeignStep(workflow store.RunID) {
	s.foreign[workflow] = true
	s.add(Leftover{Kind: kindForeignStep, Reason: "runs are steps of another tenant's workflows; delete those workflows"}, workflow.String())
}

// addCorruption lists only the first unreadable part of the history.
func (s *survey) addCorruption(err error) {
	if !s.has(kindCorrupt) {
		s.add(Leftover{Kind: kindCorrupt, Reason: fmt.Sprintf("unreadable history may hold runs; repeat the erasure after the repair: %v", err)}, "")
	}
}

func (s *survey) has(kind string) bool {
	return slices.ContainsFunc(s.left, func(l Leftover) bool { return l.Kind == kind })
}

// survey reads in the order in which data moves, from schedules to runs to sites' deletions,
// so that nothing that moves during the scan is missed.
func (e *Eraser) survey(ctx context.Context) (*survey, error) {
	if err := e.Node.Replica.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}
	s := &survey{offline: make(map[string]bool), foreign: make(map[store.RunID]bool)}
	for _, part := range []func(context.Context, *survey) error{e.surveySchedules, e.surveyRuns, e.surveySharedRuns, e.surveySites, e.surveySettings} {
		if err := part(ctx, s); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (e *Eraser) surveySchedules(ctx context.Context, s *survey) error {
	for sc, err := range e.schedules(ctx) {
		switch {
		case err != nil:
			return err
		case sc.Declared:
			s.add(Leftover{Kind: kindDeclaredSchedule, Reason: "schedules are declared in code or a file; remove them there, or delete them by ID"}, sc.Schedule)
		default:
			s.erasable.Schedules++
			s.add(Leftover{Kind: kindNewSchedule, Reason: "schedules were set during the erasure", Pending: true}, sc.Schedule)
		}
	}
	for _, id := range e.shared {
		s.add(Leftover{Kind: kindScheduleStep, Reason: "shared schedules have a step for the tenant; remove that step"}, id)
	}
	for _, id := range e.canaries {
		s.add(Leftover{Kind: kindCanary, Reason: "other tenants' schedules have a canary version for the tenant; revert it"}, id)
	}
	return nil
}

func (e *Eraser) surveyRuns(ctx context.Context, s *survey) error {
	var unfinished []store.RunID        // outermost runs
	stuck := make(map[store.RunID]bool) // those that wait for an offline site
	for r, err := range e.runs(replica.SkipCorrupt(ctx, s.addCorruption), 0) {
		if err != nil {
			return err
		}
		outer := e.outermost(r)
		if outer.Spec.Tenant != e.Tenant {
			s.addForeignStep(outer.ID)
			continue
		}

		offline := false
		if r.AtSite() {
			offline, err = e.isOffline(ctx, s, r.Worker)
			if err != nil {
				return err
			}
		}
		if offline {
			stuck[outer.ID] = true
			s.add(Leftover{Kind: kindSiteOffline, Reason: fmt.Sprintf("runs are unfinished at the offline site %q", r.Worker)}, r.ID.String())
		}

		switch {
		case outer.ID != r.ID: // it goes with its workflow
		case r.State.Final():
			s.erasable.Runs++
			s.add(Leftover{Kind: kindUndeleted, Reason: "runs have just finished, or have an unfinished step", Pending: true}, r.ID.String())
		default:
			s.erasable.Runs++
			s.erasable.Canceled++
			unfinished = append(unfinished, r.ID)
		}
	}

	left := Leftover{Kind: kindUnfinished, Reason: "runs or their cleanup steps have not finished", Pending: true}
	if e.settings().Paused && (s.has(kindDeclaredSchedule) || s.has(kindScheduleStep)) {
		left = Leftover{Kind: kindUnfinished, Reason: "cleanup steps cannot run while the tenant is paused"}
	}
	for _, id := range unfinished {
		if !stuck[id] {
			s.add(left, id.String())
		}
	}
	return nil
}

// outermost returns the outermost workflow that contains r, or r itself. Retention can leave
// a step without its workflow.
func (e *Eraser) outermost(r *store.Run) *store.Run {
	for r.Step != nil {
		outer, err := e.Node.Runs.Find(r.Step.Parent)
		if errors.Is(err, store.ErrNotFound) && !r.Step.Root.IsZero() {
			outer, err = e.Node.Runs.Find(r.Step.Root)
		}
		if err != nil {
			break
		}
		r = outer
	}
	return r
}

func (e *Eraser) surveySites(ctx context.Context, s *survey) error {
	for _, site := range e.sites() {
		deletions := e.deletionsAt(site.Node)
		if slices.ContainsFunc(deletions, func(d *store.SiteDeletion) bool { return !d.Confirmed || d.Purge != 0 }) {
			s.unpurged = append(s.unpurged, site.Node)
		}
		if !e.needsSweep(site.Node) && !slices.ContainsFunc(deletions, func(d *store.SiteDeletion) bool { return !d.Confirmed }) {
			continue
		}

		switch offline, err := e.isOffline(ctx, s, site.Node); {
		case err != nil:
			return err
		case offline:
			s.add(Leftover{Kind: kindSiteOffline, Reason: "offline sites may have copies of runs, and delete them when they connect"}, site.Node)
		default:
			s.add(Leftover{Kind: kindSiteUnconfirmed, Reason: "sites have not confirmed that they deleted their copies; those older than 0.8.0 must be upgraded", Pending: true}, site.Node)
		}
	}
	return nil
}

// sites returns the sessions of this hub's sites, by name.
func (e *Eraser) sites() []store.Session {
	sessions := slices.Collect(node.Walk(e.Node, (*store.State).Sessions))
	sessions = slices.DeleteFunc(sessions, func(ses store.Session) bool { return ses.Site == nil })
	slices.SortFunc(sessions, func(a, b store.Session) int { return cmp.Compare(a.Node, b.Node) })
	return sessions
}

// deletionsAt returns the tenant's deletions at a site.
func (e *Eraser) deletionsAt(site string) []*store.SiteDeletion {
	all := slices.Collect(node.Walk(e.Node, func(st *store.State) iter.Seq[*store.SiteDeletion] { return st.SiteDeletions(site) }))
	return slices.DeleteFunc(all, func(d *store.SiteDeletion) bool { return d.Tenant != e.Tenant })
}

func (e *Eraser) isOffline(ctx context.Context, s *survey, site string) (bool, error) {
	if offline, known := s.offline[site]; known {
		return offline, nil
	}
	var ses store.Session
	e.Node.Replica.View(func(st *store.State) { ses, _ = st.Site(site) })
	connected, err := e.Node.Peers.Connected(ctx, ses.ID)
	if err != nil {
		return false, err
	}
	s.offline[site] = !connected
	return !connected, nil
}

// surveySettings does not list settings that only wait for another leftover.
func (e *Eraser) surveySettings(_ context.Context, s *survey) error {
	q := e.settings()
	if q == store.NewQueue(q.Name) {
		return nil
	}
	if obstacle := e.settingsObstacle(&q); obstacle != nil {
		s.add(*obstacle, "")
		return nil
	}
	s.erasable.Settings = true
	if len(s.left) == 0 {
		s.add(Leftover{Kind: kindUndeleted, Reason: "the tenant's settings are not deleted yet", Pending: true}, "")
	}
	return nil
}

// settingsObstacle returns the reason that the tenant's settings q must stay, or nil.
func (e *Eraser) settingsObstacle(q *store.Queue) *Leftover {
	if q.FromDeclaration() {
		return &Leftover{Kind: kindDeclaredSettings, Reason: `the tenant's settings are declared in code or a file; remove them there, and clear them with "tenants set"`}
	}
	for other := range node.Walk(e.Node, (*store.State).AllTenants) {
		if other.Like == e.Tenant {
			heir, _ := other.OfTenant()
			return &Leftover{Kind: kindInheritedSettings, Reason: "other tenants inherit the tenant's settings; change theirs first", Examples: []string{heir}}
		}
	}
	return nil
}
