package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// shardCheckInterval is the time (ns) between checks for runs whose worker is gone.
// A broadcast creates one run per worker, called a shard, that no other worker can take.
const shardCheckInterval = int64(time.Second)

// A broadcastShardTracker cancels the pending shards (per-worker runs of a
// broadcast) of lost workers, which would otherwise wait forever. A running shard
// first loses its lease like any other run.
type broadcastShardTracker struct {
	tracker *leaseTracker

	bySession map[uint64]map[store.RunID]bool // unfinished shards
	nextCheck int64                           // elapsed ns

	electedAt  int64            // elapsed ns
	detachedAt map[uint64]int64 // elapsed ns, by session
}

// track keeps the record of each worker's unfinished shards up to date. A shard is one
// of the runs that a broadcast creates, one per worker. track adds run r to the record,
// or removes r if it has finished. It ignores runs that are not shards.
func (s *broadcastShardTracker) track(r *store.Run) {
	session, pinned := runspec.PinnedSession(r.Spec.Labels)
	switch {
	case !pinned || r.Spec.Task == store.Locks:
	case r.State.Final():
		if delete(s.bySession[session], r.ID); len(s.bySession[session]) == 0 {
			delete(s.bySession, session)
		}
	case s.bySession[session] == nil:
		s.bySession[session] = map[store.RunID]bool{r.ID: true}
	default:
		s.bySession[session][r.ID] = true
	}
}

// lost reports whether a session's worker has stopped accepting runs or has been
// disconnected for its lease timeout. A site is lost only once it is removed.
func (s *broadcastShardTracker) lost(ses *store.Session, elapsed int64) bool {
	if ses.Site != nil {
		return false
	}
	if ses.Ended || ses.Stops {
		return true
	}
	return s.tracker.workers[ses.ID] == nil && elapsed-max(s.electedAt, ses.Opened, s.detachedAt[ses.ID]) >= s.tracker.lostAfter(ses)
}

// cancelLost adds commands to e that cancel runs waiting for a worker that is gone.
// These runs come from broadcasts, which create one run for each matching worker.
func (s *broadcastShardTracker) cancelLost(e *logEntryBuilder) {
	if len(s.bySession) == 0 || e.elapsed < s.nextCheck {
		return
	}
	s.nextCheck = e.elapsed + shardCheckInterval

	var lost []store.RunID
	for session, shards := range s.bySession {
		if ses, ok := e.st.Session(session); ok && !s.lost(&ses, e.elapsed) {
			continue
		}
		for id := range shards {
			_, leased := s.tracker.leases[id]
			if r := e.st.LiveRun(id); !leased && r != nil && needsWorker(r) {
				lost = append(lost, id)
			}
		}
	}

	slices.SortFunc(lost, store.RunID.Compare) // sorted for determinism
	for _, id := range lost[:min(len(lost), maxOrphans.Get())] {
		by := &store.Author{Name: runspec.LostShardAuthor, Note: runspec.LostShardNote}
		e.add(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}, By: by})
	}
}

// needsWorker reports whether r is pending and its handler still has to run.
func needsWorker(r *store.Run) bool {
	return r.State == store.Scheduled && (r.Steps() == nil || r.Steps().Ending == 0)
}

// next returns the time until the next check for lost workers, capped at sleep (both ns).
func (s *broadcastShardTracker) next(now clockReading, sleep int64) int64 {
	for session := range s.bySession {
		if w := s.tracker.workers[session]; w == nil || w.draining() {
			return min(sleep, s.nextCheck-now.elapsed)
		}
	}
	return sleep
}

// BroadcastTargets returns the workers that match broadcast run id, sorted by name. It
// omits those that have stopped or stayed disconnected for their lease timeout. The
// result is nil only on a follower. The caller holds st's read lock.
func (d *Dispatcher) BroadcastTargets(st *store.State, id store.RunID) []runspec.BroadcastTarget {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}

	targets := []runspec.BroadcastTarget{}
	r := st.LiveRun(id)
	if r == nil || runspec.BroadcastPolicy(r.Spec) == "" {
		return targets
	}
	needs := &workerRequirements{labels: runspec.ReplaceLabel(r.Spec.Labels, runspec.BroadcastLabel), uses: r.Spec.Uses}
	for ses := range st.Sessions() {
		isSite := ses.Site != nil
		if isSite && !d.index.sites.canBroadcast {
			continue
		}
		if ses.Slots > 0 && slices.Contains(ses.Tasks, r.Spec.Task) && d.index.sites.satisfies(&ses, needs) && !d.shards.lost(&ses, now.elapsed) {
			targets = append(targets, runspec.BroadcastTarget{
				WorkerID: runspec.WorkerID{Name: ses.Node, Remote: ses.Worker, Site: isSite}, Session: ses.ID, Connected: d.tracker.workers[ses.ID] != nil,
			})
		}
	}
	slices.SortFunc(targets, func(a, b runspec.BroadcastTarget) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Session, b.Session))
	})
	return targets
}
