package storageops

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

const (
	// The interval between repair attempts doubles while a file stays corrupt.
	historyRepairInterval    = 30 * time.Second
	maxHistoryRepairInterval = 15 * time.Minute

	// After a snapshot, attempts follow each other closely for as long as a peer may have a
	// copy. One that does not respond is given up on after catchUpPatience.
	catchUpRepairInterval = 2 * time.Second
	catchUpPatience       = 10 * time.Minute

	// historyPageTimeout includes the time for either node to flush up to the other's index.
	historyPageTimeout = 30 * time.Second
)

// historyPageBytes is about how much a peer reads for one [HistoryPage].
var historyPageBytes = threshold.New(1<<20, 512)

// A historyRepairer replaces corrupt history files with the runs of a peer, or else with their
// copies in the node's backups.
type historyRepairer struct {
	db      *boltstore.Store
	replica *replica.Replica
	peers   Peers
	backups *backup.Service // nil without a backup directory
	keys    crypt.Keys
	offsite backup.HistoryFileSource // may be nil
	log     *slog.Logger

	catchUp          *historyCatchUp
	unreadableCopies *sync.Map // see [Service]

	searched map[[2]string]bool // backups that lack an intact copy, by path and file name
	received time.Time          // when a peer last sent a whole range of runs
}

var errPeerCorrupt = errors.New("its copy is corrupt too")

// wait waits for d, and meanwhile completes the history of any snapshot. It reports
// whether ctx lasted that long.
func (r *historyRepairer) wait(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
			return true
		case <-r.catchUp.wakeup:
			r.completeSnapshot(ctx)
		}
	}
}

// completeSnapshot repairs files until no peer is left that may have a copy of one.
func (r *historyRepairer) completeSnapshot(ctx context.Context) {
	begun := r.catchUp.begun.Load()
	for r.received = time.Now(); ; {
		mayExist := false
		for _, f := range r.db.CorruptFiles() {
			repaired, unsettled, _ := r.repairFromPeers(ctx, f.Name) // run logs the failures
			mayExist = mayExist || unsettled
			if repaired {
				r.log.Warn("took a history file that the snapshot lacked from another node", keyFile, f.Name, keyError, f.Reason)
			}
		}
		if ctx.Err() != nil { // the next start continues
			return
		}
		if !mayExist || time.Since(r.received) >= catchUpPatience {
			r.catchUp.complete(begun)
			return
		}
		if !clock.Sleep(ctx, catchUpRepairInterval) {
			return
		}
	}
}

func (r *historyRepairer) run(ctx context.Context) {
	for interval := historyRepairInterval; r.wait(ctx, interval); {
		corrupt := r.db.CorruptFiles()
		if len(corrupt) == 0 {
			interval, r.searched = historyRepairInterval, nil
			r.unreadableCopies.Clear()
			continue
		}

		var failures error
		for _, f := range corrupt {
			_, _, err := r.repairFromPeers(ctx, f.Name)
			failures = errors.Join(failures, err)
		}
		failures = errors.Join(failures, r.repairFromBackups(ctx), r.repairFromOffsite(ctx))
		if ctx.Err() != nil {
			return
		}

		remaining := r.db.CorruptFiles()
		for _, f := range corrupt {
			if !slices.ContainsFunc(remaining, func(o boltstore.CorruptFile) bool { return o.Name == f.Name }) {
				r.log.Error("repaired a corrupt history file; check the disk", keyFile, f.Name, keyError, f.Reason)
			}
		}
		if len(remaining) > 0 {
			r.log.Error("found no intact copy of a corrupt history file", keyFile, remaining[0].Name, keyError, errors.Join(errors.New(remaining[0].Reason), failures))
			interval = min(2*interval, maxHistoryRepairInterval)
		}
	}
}

// repairFromPeers tries each peer in turn. If all fail, mayExist is false only if each
// has answered that its copy is corrupt.
func (r *historyRepairer) repairFromPeers(ctx context.Context, name string) (repaired, mayExist bool, failures error) {
	for _, m := range r.replica.Meta().Nodes {
		if m.ID == r.replica.ID() {
			continue
		}
		err := r.db.RepairFile(ctx, name, func(f boltstore.CorruptFile, minIndex uint64) iter.Seq2[[]*store.Run, error] {
			return r.fetch(ctx, m.ID, HistoryRequest{Segment: f.Segment, First: f.First, Last: f.Last, MinIndex: minIndex, ReportCorrupt: true})
		})
		if err == nil || errors.Is(err, store.ErrNotFound) {
			return err == nil, false, nil
		}
		mayExist = mayExist || !errors.Is(err, errPeerCorrupt)
		failures = errors.Join(failures, fmt.Errorf("node %q: %w", m.ID, err))
	}
	return false, mayExist, failures
}

// fetch yields the runs that a peer has for req, as [boltstore.Store.RepairFile] requires.
func (r *historyRepairer) fetch(ctx context.Context, node string, req HistoryRequest) iter.Seq2[[]*store.Run, error] {
	return func(yield func([]*store.Run, error) bool) {
		for {
			runs, next, err := r.fetchPage(ctx, node, &req)
			if err == nil && next.IsZero() {
				r.received = time.Now()
			}
			if !yield(runs, err) || err != nil || next.IsZero() {
				return
			}
			req.Before = next
		}
	}
}

func (r *historyRepairer) fetchPage(ctx context.Context, node string, req *HistoryRequest) (runs []*store.Run, next store.RunID, _ error) {
	ctx, cancel := context.WithTimeout(ctx, historyPageTimeout)
	defer cancel()
	page, err := r.peers.HistoryPage(ctx, node, req)
	if err != nil {
		return nil, next, err
	}
	if page == nil {
		return nil, next, errors.New("its release cannot serve history")
	}
	if page.Corrupt {
		return nil, next, errPeerCorrupt
	}

	for _, row := range page.Runs {
		run := new(store.Run)
		if _, err := run.UnmarshalMsg(row); err != nil || run.Spec == nil || !run.State.Final() {
			return nil, next, errors.Join(errors.New("received an invalid run"), err)
		}
		runs = append(runs, run)
	}
	return runs, page.Next, r.replica.AwaitStored(ctx, page.Index)
}

// repairFromBackups searches the backup history that this node writes and those that it was
// restored from, newest first. Other nodes' backups are unlikely to have its files.
func (r *historyRepairer) repairFromBackups(ctx context.Context) (failures error) {
	if r.backups == nil || len(r.db.CorruptFiles()) == 0 {
		return nil
	}
	a, err := archive.Open(r.backups.Dir(), r.keys)
	if err != nil {
		return err
	}
	if r.searched == nil {
		r.searched = make(map[[2]string]bool)
	}

	backups := a.Backups
	for earlier := a.Predecessor(); earlier != nil; earlier = earlier.Predecessor() {
		backups = slices.Concat(earlier.Backups, backups)
	}

	for _, b := range slices.Backward(backups) {
		wanted := slices.DeleteFunc(r.db.CorruptFiles(), func(f boltstore.CorruptFile) bool { return r.searched[[2]string{b.Path, f.Name}] })
		if len(wanted) == 0 {
			continue
		}
		err := r.repairFrom(ctx, backup.FileSource{Path: b.Path, Keys: r.keys}, wanted)
		if failures = errors.Join(failures, err); err == nil || errors.Is(err, store.ErrCorrupt) {
			for _, f := range r.db.CorruptFiles() {
				r.searched[[2]string{b.Path, f.Name}] = slices.Contains(wanted, f)
			}
		}
	}
	return failures
}

// repairFromOffsite searches the off-site backups, which have this node's files if it has led.
func (r *historyRepairer) repairFromOffsite(ctx context.Context) error {
	if wanted := r.db.CorruptFiles(); r.offsite != nil && len(wanted) > 0 {
		return r.repairFrom(ctx, r.offsite, wanted)
	}
	return nil
}

func (r *historyRepairer) repairFrom(ctx context.Context, source backup.HistoryFileSource, wanted []boltstore.CorruptFile) error {
	var names []string
	for _, f := range wanted {
		names = append(names, f.Name)
	}
	files, err := source.OpenHistoryFiles(ctx, names)
	if err != nil {
		return err
	}
	err = errors.Join(r.db.RepairFromBackup(ctx, files), files.Close())
	for _, part := range backup.SkippedParts(files) {
		r.unreadableCopies.Store(part.File, part.Err)
		if err == nil { // not ErrCorrupt, which would end the search: the part may be thawed or put back
			err = fmt.Errorf("%s: %v", source, part.Err)
		}
	}
	return err
}

// A HistoryRequest asks for the finished runs of a segment from First to Last, newest first.
type HistoryRequest struct {
	Segment  store.SegmentKey `json:"segment"`
	First    store.RunID      `json:"first"`
	Last     store.RunID      `json:"last"`
	Before   store.RunID      `json:"before,omitzero"` // Next of the previous page
	MinIndex uint64           `json:"min_index"`       // that the peer's Storage must have reached

	// ReportCorrupt asks for HistoryPage.Corrupt instead of an error. An earlier release
	// would take such a page for an empty range.
	ReportCorrupt bool `json:"report_corrupt,omitempty"`
}

// A HistoryPage answers a [HistoryRequest]. It may include runs just outside the range.
type HistoryPage struct {
	Runs  [][]byte    `json:"runs,omitempty"` // each an encoded store.Run
	Next  store.RunID `json:"next,omitzero"`  // zero on the last page
	Index uint64      `json:"index"`          // no run was read at a later log index

	Corrupt bool `json:"corrupt,omitempty"` // the range is unreadable; nothing else is set
}

// ReadHistory answers a peer's request. It fails if any run of the range is unreadable,
// because the caller would take it for deleted.
func (s *Service) ReadHistory(req *HistoryRequest) (*HistoryPage, error) {
	page, err := s.readHistory(req)
	if req.ReportCorrupt && errors.Is(err, store.ErrCorrupt) {
		return &HistoryPage{Corrupt: true}, nil
	}
	return page, err
}

func (s *Service) readHistory(req *HistoryRequest) (*HistoryPage, error) {
	ctx, cancel := context.WithTimeout(context.Background(), historyPageTimeout/6) //nolint:forbidigo // peer queries have no context
	defer cancel()
	if err := s.replica.AwaitStored(ctx, req.MinIndex); err != nil {
		return nil, err
	}

	page, size := new(HistoryPage), 0
	q := &store.Query{States: store.Final, From: req.First.Time().UnixMilli(), To: req.Last.Time().UnixMilli() + 1, Before: req.Before, StreamPages: true}
	for listed, err := range s.replica.Storage().Runs(ctx, q) {
		if err != nil {
			return nil, err
		}
		run, segment, err := s.replica.Storage().FinalRun(listed.ID)
		if err != nil {
			return nil, err
		}
		if run != nil && segment == req.Segment {
			row, _ := run.MarshalMsg(nil) // encoding cannot fail
			page.Runs = append(page.Runs, row)
		}
		if size += listed.Msgsize(); size >= historyPageBytes.Get() {
			page.Next = listed.ID
			break
		}
	}
	page.Index = s.replica.Meta().Index // Storage is never ahead of the state
	return page, nil
}
