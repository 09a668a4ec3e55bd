package dispatch

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// A CanaryRollout routes a share of a task's runs to workers of a new version, and the
// rest to the other workers. If either side has no live worker, the other gets all runs.
//
// It is stored as a replicated record, in which the leader counts the new version's
// failed attempts. Once Failed exceeds Failures, that version receives no more runs.
type CanaryRollout struct {
	Version    string        `json:"version"`           // value of the workers' version label
	Share      float64       `json:"share,omitempty"`   // fraction of tenants, or of runs without a tenant
	Tenants    []string      `json:"tenants,omitempty"` // always routed to the canary
	Failures   int           `json:"failures,omitempty"`
	MaxLatency time.Duration `json:"max_latency,omitempty"`

	Failed int    `json:"failed,omitempty"` // attempts
	Error  string `json:"error,omitempty"`  // most recent failure
}

// Canaries is the namespace of the stored [CanaryRollout] records, keyed by task.
const Canaries = "scheduler.canaries"

// Over reports whether the canary version has exceeded its failure threshold.
func (c *CanaryRollout) Over() bool { return c.Failed > c.Failures }

// has reports whether a run is routed to the canary. The choice is stable per
// tenant, or per run if it has no tenant.
func (c *CanaryRollout) has(tenant string, id store.RunID) bool {
	if c.Over() {
		return false
	}
	if slices.Contains(c.Tenants, tenant) {
		return true
	}
	var h xxhash.Digest
	h.Reset()
	_, _ = h.WriteString(c.Version) // it cannot fail
	if tenant != "" {
		_, _ = h.WriteString(tenant)
	} else {
		_, _ = h.Write(id[:])
	}
	return float64(h.Sum64()>>11)/(1<<53) < c.Share
}

// A canaryTracker holds the active canary rollouts of task handlers.
type canaryTracker struct {
	byTask map[string]*canaryRolloutState

	timedSchedules map[string]bool // schedules that may have a canary with a latency limit
	nextCheck      int64           // when to look for overdue attempts, elapsed ns; 0 for never
}

// canaryRolloutState is the leader's copy of a CanaryRollout record.
type canaryRolloutState struct {
	CanaryRollout
	record   uint64 // the version of its record
	dirty    bool   // has failures that are not yet proposed
	proposed []byte // record data in flight, or nil
	losses   lossStreak

	lostFences map[uint64]bool // counted as failures; a rebuild can end a lease twice
}

type canaryOrStable uint8

const (
	anyRelease canaryOrStable = iota
	canaryRelease
	stableRelease
)

func (t *canaryTracker) releaseOf(spec *store.Spec, id store.RunID) canaryOrStable {
	c := t.byTask[spec.Task]
	switch {
	case c == nil:
		return anyRelease
	case c.has(spec.Tenant, id):
		return canaryRelease
	}
	return stableRelease
}

// of reports whether a worker runs the canary version.
func (c *CanaryRollout) of(ses *store.Session) bool {
	return ses.Labeled([]store.Pair{{Key: store.VersionLabel, Value: c.Version}})
}

// canaryOf returns the rollout that judges a task's attempts in a session, or nil.
func (r *leaseTracker) canaryOf(task string, session uint64) *canaryRolloutState {
	c := r.canaries.byTask[task]
	if c == nil || c.Over() || r.sessions[session] == nil || !c.of(r.sessions[session]) {
		return nil
	}
	return c
}

// judgeCanary counts an attempt that has ended against its task's canary rollout, if
// the session's worker runs the canary version and [store.Outcome.FailsCanary].
func (r *leaseTracker) judgeCanary(task string, session uint64, rep *store.Report) {
	c := r.canaryOf(task, session)
	var took time.Duration
	if rep.Started != 0 {
		took = time.Duration(rep.Finished - rep.Started)
	}
	switch {
	case c == nil || !rep.Outcome.FailsCanary(int64(took), int64(c.MaxLatency)):
	case rep.Outcome.FailsCanary(0, 0):
		c.fail(1, cmp.Or(rep.Error, rep.Outcome.String()))
	default:
		c.fail(1, "attempt took "+took.Round(time.Millisecond).String())
	}
}

func (c *canaryRolloutState) fail(attempts int, why string) {
	c.Failed += attempts
	c.Error, c.dirty = shortError(why), true
}

// shortError returns a copy of the start of an error message.
func shortError(text string) string {
	return strings.Clone(strings.ToValidUTF8(text[:min(len(text), 500)], ""))
}

// propose saves the failure counts of canary rollouts. For each rollout whose count
// has changed, it adds a command to log entry e.
func (t *canaryTracker) propose(e *logEntryBuilder) {
	for _, task := range slices.Sorted(maps.Keys(t.byTask)) {
		c := t.byTask[task]
		if !c.dirty || c.proposed != nil {
			continue
		}
		data, err := json.Marshal(&c.CanaryRollout)
		if err != nil {
			panic("dispatch: encode canary: " + err.Error()) // encoding these fields cannot fail
		}
		c.dirty, c.proposed = false, data
		e.add(store.Command{Kind: store.KindPutRecord, Record: &store.PutRecord{Record: store.Record{Space: Canaries, Key: task, Version: c.record, Data: data}}})
	}
}

// recordChanged handles a change to a stored canary rollout, and reports whether
// the eligible workers of pending runs must be recomputed.
func (t *canaryTracker) recordChanged(st *store.State, put *store.Record, res *store.Result) (again bool) {
	if c := t.byTask[put.Key]; c != nil && c.proposed != nil && bytes.Equal(put.Data, c.proposed) { // our own update
		if c.proposed = nil; res.Code == store.OK {
			c.record = res.N
		}
		return c.Over()
	}
	if res.Code != store.OK {
		return false
	}
	t.load(st)
	return true
}

func (t *canaryTracker) load(st *store.State) {
	had := t.byTask
	t.byTask = nil
	for r := range st.Records() {
		if r.Space != Canaries {
			continue
		}
		c := had[r.Key]
		if c == nil || c.record != r.Version {
			c = &canaryRolloutState{record: r.Version}
			if json.Unmarshal(r.Data, &c.CanaryRollout) != nil { // not a canary record
				continue
			}
		}
		c.dirty, c.proposed = c.dirty || c.proposed != nil, nil // the update in flight may be lost
		if t.byTask == nil {
			t.byTask = make(map[string]*canaryRolloutState)
		}
		t.byTask[r.Key] = c
	}
}
