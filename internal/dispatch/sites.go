package dispatch

import (
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A siteIndex holds the sites that are registered with a hub, including disconnected ones.
type siteIndex struct {
	byName       map[string]*store.Session
	canBroadcast bool // see [format.SiteBroadcasts]
}

// load reads the sites from st, and reports whether runs must be grouped again. A site's
// other changes come with its connection.
func (s *siteIndex) load(st *store.State, sessions map[uint64]*store.Session) (changed bool) {
	old := *s
	*s = siteIndex{byName: make(map[string]*store.Session), canBroadcast: format.SiteBroadcasts.Open(st)}
	for ses := range st.Sessions() {
		if ses.Site != nil {
			s.byName[ses.Node] = sessions[ses.ID]
		}
	}
	sameSites := maps.EqualFunc(s.byName, old.byName, func(a, b *store.Session) bool { return a.ID == b.ID })
	return !sameSites || s.canBroadcast != old.canBroadcast
}

// labeled is like [store.Session.Labeled], but only a site itself matches its name.
func (s *siteIndex) labeled(ses *store.Session, wanted []store.Pair) bool {
	borrowed := func(l store.Pair) bool {
		return l.Key == store.SiteLabel && s.byName[l.Value] != nil && slices.Contains(wanted, l)
	}
	return ses.Labeled(wanted) && (ses.Site != nil || !slices.ContainsFunc(ses.Labels, borrowed))
}

// satisfies reports whether a worker has the required labels and resources, ignoring its load.
func (s *siteIndex) satisfies(ses *store.Session, n *workerRequirements) bool {
	if n == nil {
		return ses.Site == nil
	}
	return s.labeled(ses, n.labels) && !slices.ContainsFunc(n.uses, func(u store.Use) bool { return ses.Has(u.Name) < int(u.N) })
}

// matchAtLeast reports whether count or more sites could execute runs or their shards.
func (s *siteIndex) matchAtLeast(count int, task string, n *workerRequirements) bool {
	if n == nil || !runspec.RequiresSite(n.labels) {
		return false
	}
	needs := &workerRequirements{labels: runspec.ReplaceLabel(n.labels, runspec.BroadcastLabel), uses: n.uses}
	for _, ses := range s.byName {
		if s.satisfies(ses, needs) && slices.Contains(ses.Tasks, task) {
			count--
		}
		if count == 0 {
			return true
		}
	}
	return false
}

// spreads reports whether runs have a choice of sites. A site never returns a run, so it gets
// these only as it has free slots, even while the others are offline.
func (s *siteIndex) spreads(task string, n *workerRequirements) bool {
	if n == nil || n.broadcast != noSiteBroadcast {
		return false
	}
	_, pinned := runspec.PinnedSession(n.labels)
	return !pinned && s.matchAtLeast(2, task, n)
}

// A siteBroadcastPhase is the progress of a run for which [store.Spec.BroadcastsToSites] holds.
type siteBroadcastPhase uint8

const (
	noSiteBroadcast siteBroadcastPhase = iota
	selectingSites                     // it waits for a matching site
	joiningShards                      // it must finish even if its sites have been removed
)

func siteBroadcastPhaseOf(spec *store.Spec, hasSteps bool) siteBroadcastPhase {
	switch {
	case !spec.BroadcastsToSites():
		return noSiteBroadcast
	case hasSteps:
		return joiningShards
	}
	return selectingSites
}

// needsNode reports whether runs are broadcasts that a node must coordinate, because a site
// cannot declare steps at its hub. hasWorkers means that ordinary workers match them.
func (s *siteIndex) needsNode(task string, n *workerRequirements, hasWorkers bool) bool {
	if n == nil || n.broadcast == noSiteBroadcast || !s.canBroadcast {
		return false
	}
	return s.matchAtLeast(1, task, n) || n.broadcast == joiningShards && !hasWorkers
}
