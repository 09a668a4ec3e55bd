package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// A Location is a backup directory or a bucket.
type Location interface {
	// String returns the path or URL, without credentials.
	String() string
	// SetHold durably holds or releases a branch.
	SetHold(ctx context.Context, id string, held bool) error
	// HeldProblem and SharedProblem describe a held branch, and another instance's.
	HeldProblem(id string) health.Problem
	SharedProblem(id string) health.Problem
}

// A Custodian decides whether and where one node writes to a [Location], protects the other
// branches there, and tracks the problems that it finds.
//
//	The node finds                                   It
//	a branch that ends within its log                continues that branch
//	the same, but another process is writing it      writes nothing: it is a copy of that node
//	the same, but it is locked without heartbeats    waits: a file server keeps a lost host's locks
//	only branches with entries that its log lacks    holds the current ones and starts its own
//
// A branch thus has one writer per node and never mixes two logs. Calls to Admit and
// Refusal must not overlap; the other methods are safe for concurrent use.
type Custodian struct {
	location Location
	keys     crypt.Keys
	clock    clock.Clock
	log      *slog.Logger

	waitingSince time.Time // zero unless the last call to Admit was undecided
	blockedBy    string    // ID of the busy branch that it waits for
	blockerBeat  time.Time // that branch's Beat, once a stopping process would have written its last
	refusal      error

	mu       sync.Mutex
	findings []health.Problem // of the last review
	warnedOf []string         // IDs of branches
	loss     health.Problem
	lostAt   time.Time
}

// An Admission lets a node write.
type Admission struct {
	Own    Branch  // its ID is for the caller to set
	Parent *Branch // the branch to continue, or nil
	Gap    bool    // the node's log no longer reaches back to the end of Parent
}

// ErrUndecided means that a node must call Admit again before it writes. It is not a failure.
var ErrUndecided = errors.New("the node has not started to write backups yet")

const (
	// CheckInterval is the longest time between a writer's checks of its location.
	CheckInterval = 5 * time.Minute

	// A process that is stopping writes heartbeats for less than this.
	fenceAfter = 30 * time.Second

	// A loss of files stays in Health long enough for an alert, although they are written again.
	lossReportedFor = time.Hour
)

// NewCustodian returns the custodian of one process.
func NewCustodian(l Location, keys crypt.Keys, c clock.Clock, log *slog.Logger) *Custodian {
	return &Custodian{location: l, keys: keys, clock: c, log: log}
}

// Admit decides how the node begins to write, and holds the branches that it is about to
// supersede if it lacks some of their changes. Call [Custodian.Begin] after the first write.
//
// Errors: [ErrUndecided] for the first seconds of a wait; see also [Custodian.Refusal].
func (c *Custodian) Admit(ctx context.Context, log RaftLogReader, s Survey) (*Admission, error) {
	meta := metaOf(log)
	if meta.Cluster == "" {
		return nil, ErrUndecided
	}
	a := &Admission{Own: Branch{Cluster: archive.DirName(meta.Cluster), Key: c.keys.ID(), Began: c.clock.Now().UnixNano()}}
	a.Own.Lineage = s.lineageOf(&meta)
	lineage := s.ofLineage(a.Own.Lineage)
	for _, b := range lineage {
		a.Own.Began = max(a.Own.Began, b.LastWrite+1) // this node's clock may be behind
	}
	a.Own.LastWrite = a.Own.Began

	if c.refusal == nil {
		c.refusal = c.checkMayWrite(s, lineage, meta.Origin)
	}
	if c.refusal != nil {
		return nil, c.refusal
	}
	if err := c.chooseParent(log, lineage, a); err != nil {
		return nil, err
	}
	c.waitingSince, c.blockedBy = time.Time{}, ""

	others := lineage.where(func(b *Branch) bool { return b != a.Parent })
	return a, c.holdDiverged(ctx, log, others, &a.Own)
}

// Refusal returns the error that blocks writes to the location until a restart, or nil.
func (c *Custodian) Refusal() error { return c.refusal }

// lineageOf returns the lineage that the cluster continues or starts.
func (s Survey) lineageOf(meta *store.Meta) string {
	cluster, replaced := archive.DirName(meta.Cluster), archive.ReplacedCluster(meta.Origin)
	for _, b := range slices.Backward(s) {
		if b.Cluster == cluster || replaced != "" && b.Cluster == replaced {
			return b.Lineage
		}
	}
	return cluster
}

// checkMayWrite fails if the node would put a detached copy's backups next to its source's,
// or unencrypted backups after encrypted ones.
func (c *Custodian) checkMayWrite(s, lineage Survey, origin *store.Origin) error {
	if archive.IsCopy(origin) {
		source := archive.DirName(origin.Cluster)
		if slices.ContainsFunc(s, func(b *Branch) bool { return b.Cluster == source || b.Lineage == source }) {
			return fmt.Errorf("this cluster is a copy of cluster %s, whose backups are in %s; configure another backup location for the copy", source, c.location)
		}
	}
	if len(lineage) == 0 {
		return nil
	}
	return c.keys.CheckContinues(lineage[len(lineage)-1].Key)
}

// chooseParent sets a.Parent and a.Gap, or fails if the node must wait.
func (c *Custodian) chooseParent(log RaftLogReader, lineage Survey, a *Admission) error {
	newest := make(map[containment]*Branch)
	for _, b := range lineage {
		if b.Cluster == a.Own.Cluster && b.Continuable {
			newest[compareWithLog(log, b)] = b
		}
	}
	if a.Parent = newest[contained]; a.Parent == nil {
		a.Parent, a.Gap = newest[compacted], newest[compacted] != nil
	}

	// A copy stays blocked when the original's next entry makes their logs differ.
	if a.Parent != nil && a.Parent.Busy && a.Parent.ID != c.blockedBy {
		c.blockedBy, c.blockerBeat = a.Parent.ID, a.Parent.Beat
	}
	if b := lineage.find(c.blockedBy); b != nil && b.Busy {
		return c.awaitWriter(b)
	}
	if b := newest[ahead]; b != nil && newest[contained] == nil {
		return c.wait(fmt.Errorf("backup history %s in %s has entries up to %d, which this node has not applied", b.ID, c.location, b.Index))
	}
	return nil
}

// awaitWriter returns why the busy branch b blocks this node. It refuses the location only if a
// new heartbeat shows that the other process is alive, which its lock does not.
func (c *Custodian) awaitWriter(b *Branch) error {
	if c.waited() < fenceAfter || c.blockerBeat.IsZero() {
		c.blockerBeat = b.Beat
	}
	if !b.Beat.After(c.blockerBeat) {
		return c.wait(fmt.Errorf("another process with this node's ID has claimed backup history %s in %s; waiting for that claim to end", b.ID, c.location))
	}

	c.refusal = fmt.Errorf("another process with this node's ID is writing backup history %s in %s; if this data directory is a copy, restart it with another backup location", b.ID, c.location)
	return c.refusal
}

func (c *Custodian) waited() time.Duration {
	if c.waitingSince.IsZero() {
		c.waitingSince = time.Now()
	}
	return time.Since(c.waitingSince)
}

func (c *Custodian) wait(reason error) error {
	if c.waited() <= heartbeatTimeout {
		return ErrUndecided
	}
	return reason
}

// A containment relates the end of a branch to the log of a node of the same cluster.
type containment int

const (
	diverged  containment = iota // the branch has an entry that the cluster lacks
	contained                    // the log has the branch's last entry
	compacted                    // the log has moved past it, and cannot be compared
	ahead                        // the node may yet apply it
)

func compareWithLog(log RaftLogReader, b *Branch) containment {
	switch status := log.Status(); {
	case b.Index > status.Last && status.LeaderID == status.ID:
		return diverged
	case b.Index > status.Last:
		return ahead
	}

	for index := b.Head.Index; index > 0; index-- {
		switch entries, err := log.Entries(index-1, 1); {
		case len(entries) > 0 && len(entries[0].Data) == 0: // it has no timestamp
			continue
		case len(entries) > 0 && entries[0].Wall() == b.Head.Wall:
			return contained
		case len(entries) > 0:
			return diverged
		case err == nil, errors.Is(err, cluster.ErrClosed):
			return ahead
		}
		break
	}
	if b.Foreign {
		return diverged
	}
	return compacted
}

// holdDiverged holds the current branches with changes that the writer of own lacks, as after
// a restore to an earlier time or a start from an outdated data directory.
func (c *Custodian) holdDiverged(ctx context.Context, log RaftLogReader, others Survey, own *Branch) error {
	origin := metaOf(log).Origin
	lacks := func(b *Branch) bool {
		switch {
		case b.Cluster == own.Cluster: // the log is compacted past a branch during an outage of the location
			how := compareWithLog(log, b)
			return how == diverged || how == compacted && b.LastWrite > own.Began
		case b.Cluster == "": // the file that names it was lost
			return compareWithLog(log, b) != contained
		case origin != nil && b.Cluster == archive.ReplacedCluster(origin): // of several branches, it may have come from another
			rivals := others.where(func(o *Branch) bool { return o != b && o.Cluster == b.Cluster && (o.Current() || o.Held) })
			return b.Index > origin.Index || b.Index < origin.Index && len(rivals) > 0
		}
		return true
	}

	for _, b := range others {
		if !b.Current() || b.Held || !lacks(b) {
			continue
		}
		if err := c.location.SetHold(ctx, b.ID, true); err != nil {
			return err
		}
		b.Held = true
	}
	return nil
}

// Begin completes an admission, once the location records the node as a writer. It releases
// the branch that the node continues, whose changes are no longer lost.
func (c *Custodian) Begin(ctx context.Context, s Survey, a *Admission) {
	if b := a.Parent; b != nil && b.Held && !a.Gap {
		b.Held = c.location.SetHold(ctx, b.ID, false) != nil // it is then reported
	}
	c.report(s, &a.Own, nil)
}

// Review holds the branches that other instances have written since the admission, and updates
// the problems. keyIDs identifies the keys that the node's retained backups need.
func (c *Custodian) Review(ctx context.Context, log RaftLogReader, s Survey, own *Branch, keyIDs []string) error {
	err := c.holdDiverged(ctx, log, s.ofLineage(own.Lineage).where(func(b *Branch) bool { return b.ID != own.ID }), own)
	c.report(s, own, keyIDs)
	c.warnOfPurged(s.ofLineage(own.Lineage), metaOf(log).Purge)
	return err
}

// warnOfPurged logs, once each, the kept branches that ended before the last purge request. They
// are not a problem, since every restore leaves one.
func (c *Custodian) warnOfPurged(lineage Survey, purge uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range lineage {
		if b.Superseded && b.Kept && !b.Held && b.Index < purge && !slices.Contains(c.warnedOf, b.ID) {
			c.warnedOf = append(c.warnedOf, b.ID)
			c.log.Warn("replaced backup history may hold purged data until you run `escapement backups delete`", keyLocation, c.location.String(), keyHistory, b.ID)
		}
	}
}

func (c *Custodian) report(s Survey, own *Branch, keyIDs []string) {
	var findings []health.Problem
	lineageStart := append(s.ofLineage(own.Lineage), own)[0].Began
	for _, b := range s.where(func(b *Branch) bool { return b.ID != own.ID }) {
		related := b.Lineage == own.Lineage
		if related && b.Held {
			findings = append(findings, c.location.HeldProblem(b.ID))
		}
		switch {
		case !b.Current(), related && b.LastWrite < own.Began:
		case b.LastWrite <= lineageStart:
			findings = append(findings, health.BackupsIgnored.New(b.Lineage, c.location.String(), b.Lineage, formatTime(time.Unix(0, b.LastWrite))))
		default:
			findings = append(findings, c.location.SharedProblem(b.ID))
		}
	}
	if i := slices.IndexFunc(keyIDs, func(id string) bool { return !c.keys.Has(id) }); i >= 0 {
		findings = append(findings, health.BackupKeyMissing.New(c.location.String(), c.location.String(), keyIDs[i]))
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range findings {
		if !slices.Contains(health.Reasons(c.findings), p.Reason) {
			c.log.Error("backup location needs attention", keyReason, p.Reason)
		}
	}
	c.findings = findings
}

// ReportLoss records that something else removed files that the node's backups need.
func (c *Custodian) ReportLoss(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	loss := health.BackupFilesLost.New(c.location.String(), c.location.String(), what)
	if loss.Reason != c.loss.Reason {
		c.log.Error("backup files were lost", keyReason, loss.Reason)
	}
	c.loss, c.lostAt = loss, time.Now()
}

// Problems returns the findings of the last review, and any recent loss.
func (c *Custodian) Problems() []health.Problem {
	c.mu.Lock()
	defer c.mu.Unlock()
	problems := slices.Clone(c.findings)
	if !c.lostAt.IsZero() && time.Since(c.lostAt) < lossReportedFor {
		problems = append(problems, c.loss)
	}
	return problems
}

// End forgets the findings when the node stops writing, since it no longer reviews them.
func (c *Custodian) End() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.findings = nil
}

func metaOf(log RaftLogReader) (meta store.Meta) {
	log.View(func(st *store.State) { meta = st.Meta() })
	return meta
}
