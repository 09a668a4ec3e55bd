package store

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// removedSiteSpace is the [Record] namespace of removed sites, by cluster ID and name.
// The data is the last [SiteBinding] if the site was offline, and otherwise empty.
const removedSiteSpace = "\x01removed-sites"

func removedSiteRecord(name string, b *SiteBinding) *Record {
	return &Record{Space: removedSiteSpace, Key: b.Cluster + "\x00" + name}
}

// CheckSite returns [OK], or the reason to refuse a site that presents binding:
//
//   - [CodeSessionGone]: the site was removed.
//   - [CodeOutdated]: a newer copy of the site's disk was removed while it was offline.
//   - [CodeConflict]: the name belongs to another cluster.
//   - [CodeStale]: another copy of the site's disk has connected.
func (s *State) CheckSite(name string, binding *SiteBinding) Code {
	if removal := s.documentTable.byID[removedSiteRecord(name, binding).ID()]; removal != nil {
		var last SiteBinding
		if _, err := last.UnmarshalMsg(removal.Data); err == nil && last.supersedes(binding) {
			return CodeOutdated
		}
		return CodeSessionGone
	}

	switch ses := s.sessionTable.sites[name]; {
	case ses == nil:
	case binding.Cluster != ses.Site.Cluster:
		return CodeConflict
	case ses.Site.supersedes(binding):
		return CodeStale
	}
	return OK
}

func (b *SiteBinding) supersedes(other *SiteBinding) bool {
	return other.Epoch < b.Epoch || other.Epoch == b.Epoch && other.Token != b.Token
}

// openSite opens a site's only session, or updates it. A refusal has a code of
// [State.CheckSite], or [CodeOverlap] if the site is still connected; see [SiteBinding].
func (s *State) openSite(o *OpenSession) Result {
	t, binding := s.sessionTable, *o.Site
	if code := s.CheckSite(o.Node, &binding); code != OK {
		return Result{Code: code}
	}

	ses := t.sites[o.Node]
	switch {
	case ses == nil:
		s.meta.Session++
		ses = &sessionState{results: make(map[uint64]Result)}
		ses.Session = Session{ID: s.meta.Session, Node: o.Node, Worker: true, Opened: s.meta.Elapsed}
		t.byID[ses.ID] = ses
		t.sites[o.Node] = ses
	case binding.Contested:
		ses.Site = new(*ses.Site)
		ses.Site.Contested = true
		t.dirtySessions[ses.ID] = struct{}{}
		return Result{Code: CodeOverlap}
	}

	update := *cmp.Or(o.Defaults, new(SetDefaults))
	update.Session = ses.ID
	update.Started = ses.Site != nil // a new site does not replace the defaults in force
	update.Update = &SessionUpdate{Tasks: o.Tasks, Uses: o.Uses, Slots: o.Slots}

	binding.Contested = false
	ses.Site = &binding
	ses.Labels, ses.Resources = o.Labels, o.Resources
	ses.Seen = s.meta.Elapsed
	t.setDefaults(&update)
	if len(ses.Defaults) == 0 { // as after a restart, so that replicas have equal digests
		ses.Defaults = nil
	}
	return Result{N: ses.ID}
}

// removeSite deletes a site's session and fails its runs with an unknown outcome.
func (s *State) removeSite(name string, offline bool) Result {
	ses := s.sessionTable.sites[name]
	if ses == nil {
		return Result{Code: CodeNotFound}
	}

	var held []RunID
	for r := range s.ScanRuns() {
		if r.AtSite() && r.Session == ses.ID {
			held = append(held, r.ID)
		}
	}
	slices.SortFunc(held, RunID.Compare)
	rep := &Report{
		Outcome: OutcomePermanent,
		Error:   fmt.Sprintf("outcome unknown: site %q was removed; check the run's side effects, then retry or resolve it", name),
	}
	for _, id := range held {
		s.attempts.finishAtSite(s.LiveRun(id), rep)
	}

	removal := removedSiteRecord(name, ses.Site)
	if offline {
		removal.Data = mustEncode(ses.Site.MarshalMsg(nil))
	}
	s.documentTable.store(removal)
	s.dropSiteDeletions(name)
	delete(s.sessionTable.sites, name)
	s.sessionTable.remove(ses)
	return Result{}
}

// requestCancel asks a site to cancel r. The run keeps its lease, and with it its keys
// and its place before any cleanup step, until the site reports.
func (f *runFinalizer) requestCancel(r *Run, reason string, withParent bool) {
	n := r.mutableCopy()
	if !r.awaitsSiteCancel() {
		n.More.Site = &Delegation{Cancel: reason, WithParent: withParent, Claimed: r.More.Site.Claimed}
	}
	f.runs.publish(r, &n, EventSteps)
}

func (r *Run) awaitsSiteCancel() bool { return r.AtSite() && r.More.Site.Cancel != "" }

// finishAtSite finishes a run that is leased to a site. The outcome of a failure that
// the site did not report is unknown.
func (h *attemptCommandHandler) finishAtSite(r *Run, rep *Report) {
	detail := cmp.Or(rep.Site, &SiteOutcome{Unknown: true})
	request := r.More.Site
	n := r.mutableCopy()
	n.Started = rep.Started
	n.More.Site = nil

	outcome := rep.Outcome
	switch {
	case outcome == OutcomeSucceeded:
		n.setSucceeded(rep.Result)
		h.finalizer.finishAt(r, &n, outcome, h.finalizer.scheduleHandler.successTime(r, rep))
		return
	case detail.Expired:
		n.State = Expired
		n.More.Error, n.More.Typed = rep.Error, nil
	case outcome == OutcomeCanceled:
		n.State = Canceled
		n.More.Error, n.More.Typed = cmp.Or(request.Cancel, rep.Error), nil
		n.More.EndedWithParent = request.WithParent
	default:
		n.State = Failed
		n.Failures++
		h.recordFailure(r, &n, rep)
		n.More.TimedOut = detail.TimedOut
	}

	n.More.Site = &Delegation{Unknown: detail.Unknown}
	h.finalizer.finishAt(r, &n, outcome, h.finishTime(r, rep))
}

// Site returns the session of the site with the given name, and whether there is one.
func (t *sessionTable) Site(name string) (Session, bool) {
	if ses := t.sites[name]; ses != nil {
		return ses.Session, true
	}
	return Session{}, false
}

// HasSites reports whether any site is registered with this cluster.
func (t *sessionTable) HasSites() bool { return len(t.sites) > 0 }

// GoesToSite reports whether spec requires a site that has attached to this cluster. In a
// cluster without such a site, [SiteLabel] is an ordinary label.
func (t *sessionTable) GoesToSite(spec *Spec) bool {
	return len(t.sites) > 0 && slices.ContainsFunc(spec.Labels, func(l Pair) bool {
		return l.Key == SiteLabel && (l.Value == "" || t.sites[l.Value] != nil)
	})
}

// SiteConflict names an option of r that does not work through a site, or returns "".
func (r *Run) SiteConflict() string { return r.siteConflict(false) }

func (r *Run) siteConflict(canBroadcast bool) string {
	switch st := r.Steps(); {
	case r.Spec.Preemptible:
		return "Preemptible"
	case r.Spec.broadcasts() && !canBroadcast:
		return "Broadcast"
	case r.Spec.PauseOnFailure > 0:
		return "PauseOnFailure"
	case r.Step != nil && r.Step.UndoWithParent:
		return "UndoWithParent"
	case st != nil && len(st.Signals) > 0:
		return signalsAndUpdates
	case st != nil && st.Added > 0:
		return "resuming a workflow that began on another worker"
	}
	return ""
}

const signalsAndUpdates = "a signal or update"

// checkSiteOptions rejects the options of a run or step that its site could not honor.
func (t *sessionTable) checkSiteOptions(spec *Spec, step *Step) Result {
	if t.GoesToSite(spec) {
		if option := (&Run{Spec: spec, Step: step}).siteConflict(format.SiteBroadcasts.Open(t)); option != "" {
			return unsupportedAtSite(option)
		}
	}
	return Result{}
}

func unsupportedAtSite(feature string) Result {
	return Result{Code: CodeInvalid, Text: feature + " is not supported for a run that requires a site"}
}
