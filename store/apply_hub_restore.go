package store

import (
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// holdRestoredRuns pauses the pending at-most-once runs that the hub may have leased to any
// of several sites after its backup. Those sites release them with [ClaimRuns].
func (s *State) holdRestoredRuns() {
	if !format.SiteRestores.Open(s) {
		// The level rises soon after a start. A member of an older release would lose the mark.
		s.meta.RestoredHub = len(s.meta.Nodes) <= 1
		return
	}
	s.meta.RestoredHub = false

	sites := slices.Clone(s.meta.Unchecked) // left by an earlier restore
	for _, name := range slices.Sorted(maps.Keys(s.sessionTable.sites)) {
		if site := (UncheckedSite{name, s.sessionTable.sites[name].ID}); !slices.Contains(s.meta.Unchecked, site) {
			sites = append(sites, site)
		}
	}
	s.meta.Unchecked = sites

	var held []RunID
	bySpec := make(map[*Spec]bool)
	for r := range s.ScanRuns() {
		if r.State != Scheduled || !requiresSite(r.Spec.Labels) || r.hasSteps() || r.Steps().holdsSteps() {
			continue
		}
		if _, ok := bySpec[r.Spec]; !ok {
			bySpec[r.Spec] = s.needsRestoreHold(r.Spec)
		}
		if bySpec[r.Spec] {
			held = append(held, r.ID)
		}
	}

	slices.SortFunc(held, RunID.Compare)
	for _, id := range held {
		r := s.finalizer.setPaused(s.LiveRun(id), true)
		n := r.mutableCopy()
		n.More.Site = &Delegation{Held: true}
		s.runTable.replace(r, &n)
	}
}

// needsRestoreHold reports whether spec allows several sites, and is at-most-once at any.
func (s *State) needsRestoreHold(spec *Spec) bool {
	if !allowsSeveralSites(spec) {
		return false
	}
	for name, ses := range s.sessionTable.sites { // order does not matter
		if allowsSite(spec, name) && s.sessionTable.defaults.specFor(&ses.Session, spec).AtMostOnce {
			return true
		}
	}
	return false
}

// allowsSeveralSites also counts sites that the backup lacks, which can attach at any time.
func allowsSeveralSites(spec *Spec) bool {
	names := 0
	for _, l := range spec.Labels {
		switch l.Key {
		case SessionLabel: // a shard of a broadcast
			return false
		case SiteLabel:
			names++
		}
	}
	return names > 1 || slices.Contains(spec.Labels, Pair{SiteLabel, ""})
}

// allowsSite ignores a site's tasks and other labels, which may have changed since the backup.
func allowsSite(spec *Spec, name string) bool {
	return slices.Contains(spec.Labels, Pair{SiteLabel, ""}) || slices.Contains(spec.Labels, Pair{SiteLabel, name})
}

// claimRuns records the leases that a site has accepted, and its response to a restore.
func (s *State) claimRuns(c *ClaimRuns) Result {
	ses := s.sessionTable.byID[c.Session]
	if ses == nil || ses.Site == nil {
		return Result{Code: CodeSessionGone}
	}

	if c.Deleted != nil {
		s.confirmSiteDeletions(ses.Node, c.Deleted)
	}

	var res Result
	for i, l := range c.Leases {
		res.setItem(i, len(c.Leases), s.claimLease(ses.ID, l))
	}
	for _, id := range c.Copies {
		if r := s.LiveRun(id); r.heldAfterRestore() && allowsSite(r.Spec, ses.Node) {
			s.releaseHold(r, s.specs.internSpec(onlyAtSite(r.Spec, ses.Node)))
		}
	}

	if i := slices.Index(s.meta.Unchecked, UncheckedSite{ses.Node, ses.ID}); c.Checked && i >= 0 {
		s.meta.Unchecked = slices.Concat(s.meta.Unchecked[:i], s.meta.Unchecked[i+1:])
		s.releaseUnclaimed()
	}
	return res
}

func (s *State) claimLease(session uint64, l HubLease) Code {
	r := s.runTable.leasedRun(l.Run, l.Fence)
	if r == nil || r.Session != session {
		return CodeStale
	}
	n := r.mutableCopy()
	n.More.Site = new(*r.More.Site)
	n.More.Site.Claimed = true
	s.runTable.replace(r, &n)
	return OK
}

func onlyAtSite(spec *Spec, name string) *Spec {
	spec = spec.Copy()
	labels := slices.Clone(spec.Labels)
	for i := range labels {
		if labels[i].Key == SiteLabel {
			labels[i].Value = name
		}
	}
	spec.Labels = slices.Compact(labels)
	return spec
}

// releaseUnclaimed releases the held runs that no site can have.
func (s *State) releaseUnclaimed() {
	var unclaimed []*Run
	for r := range s.HeldRuns("") {
		if !slices.ContainsFunc(s.meta.Unchecked, func(u UncheckedSite) bool { return allowsSite(r.Spec, u.Name) }) {
			unclaimed = append(unclaimed, r)
		}
	}
	slices.SortFunc(unclaimed, func(a, b *Run) int { return a.ID.Compare(b.ID) })
	for _, r := range unclaimed {
		s.releaseHold(r, r.Spec)
	}
}

func (s *State) releaseHold(r *Run, spec *Spec) {
	n := r.mutableCopy()
	n.Spec = spec
	n.More.Site = nil
	n.editSteps().Paused = false
	s.runTable.publish(r, &n, EventRunResumed)
}

// HeldRuns yields, in no order, the runs that a restored hub holds because the named site
// may have them, or all held runs if site is "".
func (s *State) HeldRuns(site string) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range s.runTable.held {
			r := s.LiveRun(id)
			if (site == "" || allowsSite(r.Spec, site)) && !yield(r) {
				return
			}
		}
	}
}

// HeldFor returns the names of the sites for which a restored hub holds r, if it does.
func (r *Run) HeldFor(meta Meta) (sites []string) {
	for _, u := range meta.Unchecked {
		if r.heldAfterRestore() && allowsSite(r.Spec, u.Name) {
			sites = append(sites, u.Name)
		}
	}
	return sites
}

func (r *Run) heldAfterRestore() bool {
	return r != nil && r.More != nil && r.More.Site != nil && r.More.Site.Held
}
