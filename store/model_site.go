package store

import "slices"

// A site is a cluster that acts as one remote worker of another cluster, its hub. Its
// leases never expire, and it executes a local copy of each leased run. Everything in
// this file requires format level 5, unless it names level 6.

// SiteLabel is the worker label that holds a site's name. A site receives only the runs
// that require this label.
const SiteLabel = "site"

// A SiteBinding ties a site's name to its data. It is immutable.
//
// Before each connection, the site commits the next Epoch with a random Token. Of two
// copies of its disk, only the first to present an epoch can therefore connect again.
type SiteBinding struct {
	Cluster string `msg:"c"` // the site's cluster ID
	Epoch   uint64 `msg:"e"`
	Token   uint64 `msg:"t"`

	// Contested is set if a second process presented the next epoch while the site was
	// connected. That request is rejected, and the site is asked to use the epoch itself.
	Contested bool `msg:"x,omitempty"`
}

// A Delegation marks a hub's run that was leased to a site, or the site's copy of that
// run. It is immutable.
type Delegation struct {
	// At the hub.
	Cancel     string `msg:"c,omitempty"`  // the reason of a pending request to cancel
	WithParent bool   `msg:"p,omitempty"`  // see [RunMore].EndedWithParent
	Unknown    bool   `msg:"u,omitempty"`  // see [Run.OutcomeUnknown]
	Claimed    bool   `msg:"cl,omitempty"` // the site has stored the lease; see [ClaimRuns]; level 6
	Held       bool   `msg:"hd,omitempty"` // the run is not leased; see [State.HeldRuns]; level 6

	// At the site, these describe the hub's run.
	Run         RunID  `msg:"i,omitzero"`
	Hub         string `msg:"h,omitempty"` // cluster ID
	Created     int64  `msg:"b,omitempty"` // distinguishes runs that reuse an ID
	Revived     uint32 `msg:"n,omitempty"`
	Key         RunID  `msg:"k,omitzero"` // the idempotency key of the copy with the ID KeyOf
	KeyOf       RunID  `msg:"o,omitzero"`
	Schedule    string `msg:"s,omitempty"`
	ScheduledAt int64  `msg:"t,omitempty"` // ns; set with Schedule
}

// A SiteOutcome refines the [Report] of a site, which covers all attempts of a run.
type SiteOutcome struct {
	Expired  bool `msg:"x,omitempty"` // with OutcomeCanceled
	TimedOut bool `msg:"t,omitempty"`
	Unknown  bool `msg:"u,omitempty"`
}

// A HubLease is a lease that a site holds until the hub has acknowledged its report.
type HubLease struct {
	Run     RunID  `msg:"i"` // at the hub
	Fence   uint64 `msg:"g"`
	Attempt uint32 `msg:"a"`
	Copy    RunID  `msg:"c,omitzero"`
	Error   string `msg:"e,omitempty"` // why there is no copy to execute

	// Reserved is set while an at-most-once run has no copy, because the hub has yet to
	// record the site's claim. It requires level 6.
	Reserved bool `msg:"r,omitempty"`
}

// ClaimRuns is the command with which a hub records the runs that a site has. [Result].Each
// has a code for each of Leases. It requires level 6.
type ClaimRuns struct {
	Session uint64     `msg:"s"`
	Leases  []HubLease `msg:"l,omitempty"` // the site may start these once the command has succeeded
	Copies  []RunID    `msg:"c,omitempty"` // those of [State.HeldRuns] that the site has
	Checked bool       `msg:"k,omitempty"` // the site has no other held run

	Deleted *DeletionReport `msg:"d,omitempty" json:",omitempty"` // level 7
}

// A SiteDeletion asks a site to delete its copies of a tenant's runs. The hub keeps it until
// the site has deleted and purged them, or is removed. It is immutable, and requires level 7.
type SiteDeletion struct {
	Number uint64       `msg:"n,omitempty"` // assigned by [State.Apply]
	Site   string       `msg:"s"`
	Tenant string       `msg:"t,omitempty"`
	Runs   []SiteRunRef `msg:"r,omitempty"` // nil once confirmed

	// Before, if set, makes it a sweep, which reaches the copies of runs that the hub's
	// retention has removed. It covers all finished runs of Tenant that were created until
	// that time, in ns on the hub's wall clock.
	Before int64 `msg:"b,omitempty"`

	Confirmed bool   `msg:"c,omitempty"` // the site has deleted the copies
	Purge     uint64 `msg:"p,omitempty"` // see [DeletionReport]; 0 once the site has purged
}

// A SiteRunRef identifies a hub's run, even if its ID is used again.
type SiteRunRef struct {
	ID      RunID `msg:"i"`
	Created int64 `msg:"c"`
}

// A DeletionReport is a site's progress with its [SiteDeletion] values. Purge and Purged are
// indexes in the site's log.
type DeletionReport struct {
	Numbers []uint64 `msg:"n,omitempty"` // those that it has performed
	Purge   uint64   `msg:"p,omitempty"` // their data is in its files until Purged reaches this
	Purged  uint64   `msg:"d,omitempty"` // the last purge that all of its nodes have completed
}

// An UncheckedSite has not reported which of [State.HeldRuns] it has. It requires level 6.
type UncheckedSite struct {
	Name    string `msg:"n"`
	Session uint64 `msg:"s"` // a later site of that name has other data
}

// AcceptRuns is the command with which a site records leases and starts their copies.
// [Result].Each has a code for each of Runs; after [CodeOutdated], read the copy again.
type AcceptRuns struct {
	Runs     []AcceptedRun `msg:"r,omitempty"`
	AsOf     uint64        `msg:"a,omitempty"` // log index at which the copies were looked up
	Reported []HubLease    `msg:"f,omitempty"` // to delete
}

// An AcceptedRun is one assignment from the hub. Without New or Retry, the lease refers
// to the copy as it is.
type AcceptedRun struct {
	Lease  HubLease    `msg:"l"`
	Source Delegation  `msg:"s"`
	New    *Run        `msg:"n,omitempty"` // its Due is a delay
	Retry  *RunCommand `msg:"r,omitempty"`
	Cancel string      `msg:"c,omitempty"` // the reason, if the copy is to be canceled

	// The time left until the deadlines, in ns. Zero means none; a negative one has passed.
	ExpireIn int64 `msg:"x,omitempty"`
	EndIn    int64 `msg:"e,omitempty"`
}

// AtSite reports whether r is leased to a site, which alone decides its outcome.
func (r *Run) AtSite() bool {
	return r.State == Running && r.More != nil && r.More.Site != nil && r.More.Site.Run.IsZero()
}

// HubSource describes the hub's run if r is a site's copy, and otherwise returns nil.
func (r *Run) HubSource() *Delegation {
	if r.More == nil || r.More.Site == nil || r.More.Site.Run.IsZero() {
		return nil
	}
	return r.More.Site
}

func requiresSite(labels []Pair) bool {
	return slices.ContainsFunc(labels, func(l Pair) bool { return l.Key == SiteLabel })
}

func (r *Run) unknownAtSite() bool {
	if r.State == Succeeded || r.More == nil || r.More.Site == nil {
		return false
	}
	return r.More.Site.Unknown || r.More.Site.Held && r.State.Final()
}
