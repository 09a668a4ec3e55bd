package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A corruptRunRepairer is a [store.RunSource], such as boltstore, that can rewrite the
// corrupt records of unfinished runs.
type corruptRunRepairer interface {
	RepairRuns(cause error, index uint64, rebuild func(after, before store.RunID, data []byte) ([]*store.Run, error)) error
}

const (
	keyRun  = "run"
	keyRuns = "runs"
	keyRows = "rows"
)

// Repair rebuilds the corrupt records of unfinished runs and schedules in Storage, and
// reports whether it rebuilt any. It does nothing unless cause, the error from a failed
// read, is [store.ErrCorrupt]. [Setup].Eviction.Source must be a boltstore. Repair also
// happens automatically during a flush and in [Node.LoadPayloads].
//
// If a corrupt payload is no longer in memory, [Setup].FindPayloads searches for a
// copy. If there is none, a node without peers marks the payload as lost (see
// [store.Run.PayloadLost]). If the node has peers or the search fails, the repair
// fails instead, and a later read or flush retries it.
func (n *Node) Repair(ctx context.Context, cause error) bool {
	if !errors.Is(cause, store.ErrCorrupt) || n.flusher.commitLock.Lock(ctx) != nil {
		return false
	}
	defer n.flusher.unlock()
	return n.flusher.repairLocked(cause)
}

func (f *stateFlusher) repairLocked(cause error) bool {
	n := f.node
	if !errors.Is(cause, store.ErrCorrupt) || n.cfg.Eviction == nil || n.haltState.err() != nil || time.Now().Before(f.repairAfter) {
		return false
	}

	started := time.Now()
	runs, runsErr := f.repairRunsLocked(cause)
	schedules, schedulesErr := f.repairSchedulesLocked(cause)
	if runs || schedules {
		return true
	}

	// An attempt blocks flushes, so futile ones get a tenth of the time.
	pause := 9 * time.Since(started)
	if runsErr != nil {
		n.log.Error("failed to repair corrupt runs", keyError, runsErr)
	}
	if schedulesErr != nil {
		n.log.Error("failed to repair corrupt schedules", keyError, schedulesErr)
	}
	if runsErr != nil || schedulesErr != nil {
		pause = max(pause, time.Second)
	}
	f.repairAfter = time.Now().Add(pause)
	return false
}

func (f *stateFlusher) repairRunsLocked(cause error) (repaired bool, _ error) {
	n := f.node
	storage, ok := n.cfg.Eviction.Source.(corruptRunRepairer)
	if !ok {
		return false, nil
	}
	b := corruptRunRebuilder{node: n}
	if err := storage.RepairRuns(cause, f.position().index, b.rebuild); err != nil || b.rebuilt == 0 {
		return false, err
	}

	n.log.Error("repaired corrupt runs in storage; check the disk", keyRuns, b.rebuilt, keyError, cause)
	for _, id := range b.lost {
		n.log.Error("run's input or checkpoint was lost to disk corruption", keyRun, id)
	}
	return true, nil
}

func (f *stateFlusher) repairSchedulesLocked(cause error) (repaired bool, _ error) {
	n := f.node
	bolt := storebridge.Bolt[dirlock.Lock](n.cfg.Eviction.Source)
	if bolt == nil {
		return false, nil
	}

	rows, err := bolt.RepairSchedules(cause, f.position().index, func(number uint64) (id string, row []byte) {
		n.View(func(st *store.State) { id, row = storeops.Table.FlushedSchedule(st, number) })
		return id, row
	})
	if err != nil || rows == 0 {
		return false, err
	}
	n.log.Error("repaired corrupt schedules in storage; check the disk", keyRows, rows, keyError, cause)
	return true, nil
}

// A corruptRunRebuilder reconstructs corrupt stored runs from memory, the intact parts of
// their records, and copies on peers or in backups.
type corruptRunRebuilder struct {
	node    *Node
	rebuilt int
	lost    []store.RunID
}

// rebuild reconstructs the runs whose IDs lie strictly between the two given IDs.
// data is their corrupt stored form, from which intact payloads are salvaged.
func (b *corruptRunRebuilder) rebuild(after, before store.RunID, data []byte) (runs []*store.Run, _ error) {
	n := b.node
	runs = slices.Collect(Walk(n, func(st *store.State) iter.Seq[*store.Run] { return st.FlushedRuns(after, before) }))
	current := make([]*store.Run, len(runs))
	for i, r := range runs {
		n.View(func(st *store.State) { current[i] = st.Run(r.ID) })
	}

	salvage := func(data []byte) (done bool) {
		for i := range runs {
			runs[i], current[i] = runs[i].SalvagePayloads(data), current[i].SalvagePayloads(data)
		}
		return !slices.ContainsFunc(runs, (*store.Run).Evicted)
	}
	var searchErr error
	if !salvage(data) && n.cfg.FindPayloads != nil {
		missing := slices.DeleteFunc(slices.Clone(runs), func(r *store.Run) bool { return !r.Evicted() })

		// An interrupted search would lose payloads, and a skipped repair would
		// prevent a restart, so the search outlasts a shutdown.
		searchErr = n.cfg.FindPayloads(context.WithoutCancel(n.ctx), missing, salvage)
	}

	for i, r := range runs {
		// Only the payloads of the current version matter. Peers may lack one that
		// has since been replaced, and a later flush overwrites it.
		if current[i].Evicted() {
			if searchErr != nil {
				return nil, fmt.Errorf("search for an intact copy of run %v: %w", r.ID, searchErr)
			}
			if len(n.replica.voters()) > 1 {
				return nil, fmt.Errorf("no reachable node has an intact copy of run %v", r.ID)
			}
			if current[i].MarkPayloadsLost().PayloadLost() { // a run can do without its history
				b.lost = append(b.lost, r.ID)
			}
		}
		runs[i] = r.MarkPayloadsLost()
	}
	b.rebuilt += len(runs)
	return runs, nil
}
