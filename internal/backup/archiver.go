package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// archiver keeps the log of this node in the folder of the backups, so that every moment between them can be opened.
//
// It reads what is applied out of the log, once a second, and writes it behind the newest piece. Nobody waits for it: what it lacks
// stays in the log, and if that grows too long, the archive has a gap. Then a copy is wanted at once.
type archiver struct {
	replica Replica
	clock   clock.Clock
	folder  string                 // of the backups
	data    string                 // the data folder
	free    func(dir string) int64 // bytes that can be written there
	log     *slog.Logger

	safe  atomic.Uint64 // index up to which the log may go
	fault atomic.Pointer[string]
	files atomic.Pointer[archive.Archive] // as they were when a piece or a copy was last written
	begun chan struct{}                   // closed after the first attempt
	gap   chan struct{}                   // 1: a copy is wanted, since none can be brought up to now

	over chan struct{} // closed: nothing is archived any more

	busy chan struct{} // 1: held by whoever uses what follows
	w    *archive.Writer
	last time.Time     // when a piece was last begun
	cost time.Duration // of writing its live state
	why  error         // why that has failed; nil if it has not

	misfit atomic.Pointer[error] // why this node's log cannot be archived here; nil if it can

	proven  time.Time // when a piece was last tested; this and doubted are of the goroutine that writes copies
	doubted string    // the piece that has failed
	doubt   atomic.Pointer[string]
}

const (
	archiveEvery = time.Second
	archiveBytes = 1 << 20   // are read at a time
	leastFree    = 256 << 20 // bytes that the log has to itself

	pieceDuty  = 300 // between two live states there is at least so many times what writing one takes
	faultPause = 10 * time.Second

	proofEvery = 23 * time.Hour // so that of one copy a day none is left out for being a second early
	proofBytes = 128 << 20      // of a piece, at most: its live state is in memory meanwhile
)

// archived returns up to where the log may go, as [cluster.Setup] asks for it. Where the disk of the log is nearly full, none of it stays for
// the archive: a gap costs a moment of the past, a full disk stops the scheduler.
func (a *archiver) archived() uint64 {
	if a.free(a.data) < leastFree {
		return math.MaxUint64
	}
	return a.safe.Load()
}

// keep follows the log until ctx ends.
func (a *archiver) keep(ctx context.Context) {
	ticker := time.NewTicker(archiveEvery)
	defer ticker.Stop()
	for begun := false; ; {
		err := a.follow(ctx)
		a.tell(ctx, err)
		if !begun && (err != nil || a.safe.Load() != 0) { // else the cluster has no name yet
			close(a.begun)
			begun = true
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			// What the last second has brought. If the disk hangs, the shutdown does not wait for it.
			last := context.WithoutCancel(ctx)
			a.tell(last, a.follow(last))
			close(a.over)
			a.busy <- struct{}{}
			if a.w != nil {
				_ = a.w.Close() // all of it is on disk
			}
			return
		}
	}
}

// tell notes a fault, and logs it once.
func (a *archiver) tell(ctx context.Context, err error) {
	if ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) || errors.Is(err, store.ErrClosed) {
		return
	}
	if err == nil {
		if a.fault.Swap(nil) != nil {
			a.log.Info("archive of the log works again")
		}
		return
	}
	text := err.Error()
	if a.fault.Swap(&text) == nil {
		a.log.Warn("archive of the log fails", keyError, err)
	}
}

// follow brings the archive up to what is applied now.
func (a *archiver) follow(ctx context.Context) error {
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer func() { <-a.busy }()

	if ready, err := a.open(); !ready {
		return err
	}
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		entries, err := a.replica.Log().Entries(a.w.Last(), archiveBytes)
		if a.w.Last() == 0 || errors.Is(err, cluster.ErrTruncated) {
			if err := a.begin(ctx, false); err != nil {
				return err
			}
			a.look()
			a.requestBackup()
			continue
		}
		if err != nil {
			return err
		}

		if err := a.w.Append(entries); err != nil {
			return err
		}
		a.safe.Store(a.w.Last())
		if a.w.Full() && a.rested() {
			if err := a.begin(ctx, true); err != nil {
				return err
			}
		}
		if len(entries) == 0 {
			return nil
		}
	}
}

// lock waits for its turn to write.
func (a *archiver) lock(ctx context.Context) error {
	select {
	case a.busy <- struct{}{}:
		return nil
	case <-a.over:
		return cluster.ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// open goes on with what an earlier process has written. It reports false while the cluster has no name yet.
func (a *archiver) open() (ready bool, err error) {
	if a.w != nil {
		return true, nil
	}
	dir := clusterDir(a.replica, a.folder)
	if dir == "" {
		return false, nil
	}

	w, err := archive.Resume(dir, a.replica.ID())
	if errors.Is(err, store.ErrCorrupt) {
		a.log.Warn("newest piece of the archive is damaged, another one begins", keyError, err)
		w, err = archive.New(dir, a.replica.ID()), nil
	}
	if err != nil {
		return false, err
	}

	ready, err = a.fits(w, dir)
	a.misfit.Store(nil)
	if err != nil {
		a.misfit.Store(&err)
	}
	if !ready {
		return false, errors.Join(err, w.Close())
	}
	a.w = w
	a.safe.Store(w.Last())
	a.look()
	return true, nil
}

// fits reports whether the log goes on from what is archived. An entry that is archived was in the log. One that is missing there, or is another
// one now, was taken back by hand: the pieces would tell of two lives as if they were one.
func (a *archiver) fits(w *archive.Writer, dir string) (ready bool, err error) {
	if w.Last() == 0 {
		return true, nil
	}
	last := a.replica.Log().Status().Last
	entries, err := a.replica.Log().Entries(w.Last()-1, 1)
	switch {
	case last < w.Last(), len(entries) > 0 && !w.GoesOn(entries[0]):
		return false, fmt.Errorf(
			"%s has entries up to %d that are not in the log of this node, which ends at %d: was its data folder set back by hand? Remove the node's files there, and use RestoreAt to go back",
			dir, w.Last(), last)
	case errors.Is(err, cluster.ErrTruncated): // there is a gap, see follow
		return true, nil
	}
	return len(entries) > 0, err // none: it is not applied yet
}

// begin begins a piece. The live state is written into the data folder first: the storage stands still meanwhile, and must not wait for
// the disk of the archive.
//
// follows says that the log reaches back to the last piece. The storage may be ahead of that piece, so it gets the entries up to the live
// state first: else they would be in neither.
func (a *archiver) begin(ctx context.Context, follows bool) (err error) {
	if a.why != nil && time.Since(a.last) < faultPause { // a disk that is full does not change so soon
		return a.why
	}
	defer func() {
		if ctx.Err() == nil { // else it says nothing of the archive: whoever has asked for a moment has gone
			a.why = err
		}
	}()

	spool, err := os.CreateTemp(a.data, cluster.TemporaryFiles)
	if err != nil {
		return err
	}
	defer os.Remove(spool.Name()) //nolint:errcheck // it is swept when the folder is opened next
	defer spool.Close()           //nolint:errcheck // nothing of it is kept

	a.last = time.Now()
	var at store.Meta
	err = a.replica.Log().Image(ctx, func(img *store.Image) error {
		at = img.Meta
		safe := at.Index // the entries behind it are read again
		if follows {
			safe = min(safe, a.w.Last())
		}
		a.safe.Store(safe)
		began := time.Now()
		defer func() { a.cost = time.Since(began) }()
		return frames.WriteLive(spool, img)
	})
	if err == nil && follows {
		err = a.upTo(at.Index)
	}
	if err == nil {
		_, err = spool.Seek(0, io.SeekStart)
	}
	if err == nil {
		err = a.w.Begin(a.clock.Now(), at, spool)
	}
	return err
}

// upTo writes the entries up to an index that the newest piece lacks.
func (a *archiver) upTo(index uint64) error {
	for a.w.Last() < index {
		entries, err := a.replica.Log().Entries(a.w.Last(), archiveBytes)
		if err != nil {
			return err
		}
		if len(entries) == 0 { // the storage has them, so they were applied
			return cluster.ErrClosed
		}
		if err := a.w.Append(entries); err != nil {
			return err
		}
	}
	return nil
}

// rested reports whether another live state may be written, though the last piece could go on.
func (a *archiver) rested() bool { return time.Since(a.last) > pieceDuty*a.cost }

// look notes what there is.
func (a *archiver) look() {
	if all, err := archive.Open(clusterDir(a.replica, a.folder)); err == nil {
		all.Settle(a.replica.ID())
		a.files.Store(all)
	}
}

// prove replays a piece of the archive once a day, and compares what comes out with the live state of the next one. A disk may lose what it had, and
// a new build may read an old log differently. The piece is chosen at random; one that has failed is tested again until it is gone. Since
// moments after it cannot be relied on either, a new copy is wanted at once.
func (a *archiver) prove(ctx context.Context) {
	if !a.proven.IsZero() && time.Since(a.proven) < proofEvery {
		return
	}
	all, err := archive.Open(clusterDir(a.replica, a.folder))
	if err != nil {
		return // the next copy fails too, and says why
	}
	if !slices.ContainsFunc(all.Pieces, func(p archive.Piece) bool { return p.Path == a.doubted }) { // it is gone, and its moments with it
		a.doubted = ""
		a.doubt.Store(nil)
	}
	pieces := all.Provable(a.replica.ID(), proofBytes)
	if len(pieces) == 0 {
		return
	}
	a.proven = time.Now()
	p := &pieces[rand.IntN(len(pieces))]
	if i := slices.IndexFunc(pieces, func(p archive.Piece) bool { return p.Path == a.doubted }); i >= 0 {
		p = &pieces[i]
	}

	err = all.Prove(ctx, p)
	if ctx.Err() != nil {
		return
	}
	if err == nil {
		a.doubted = ""
		a.doubt.Store(nil)
		return
	}
	text := fmt.Sprintf(message.ArchiveUnverified,
		p.From.Format(time.RFC3339), p.To.Format(time.RFC3339), err)
	a.doubted = p.Path
	a.doubt.Store(&text)
	a.log.Warn("archive of the log fails its daily test", keyError, err)
	a.requestBackup()
}

// reasons says from when on every moment can be opened and restored, without a gap or a restore in between, and what is missing in the archive.
func (a *archiver) reasons() (since time.Time, reasons []string) {
	if fault := a.fault.Load(); fault != nil {
		reasons = append(reasons, fmt.Sprintf(message.ArchivingFailed, *fault))
	}
	if doubt := a.doubt.Load(); doubt != nil {
		reasons = append(reasons, *doubt)
	}
	all := a.files.Load()
	if all == nil {
		return since, reasons
	}

	for _, f := range all.Faults {
		reasons = append(reasons, fmt.Sprintf(message.ArchiveCorrupt, f.Err.Error()))
	}
	spans := all.Spans()
	for i := 1; i < len(spans); i++ {
		reasons = append(reasons, fmt.Sprintf(message.ArchiveGap,
			spans[i-1].To.Format(time.RFC3339), spans[i].From.Format(time.RFC3339)))
	}
	if back := all.Restorable(); len(back) > 0 && back[len(back)-1].To.IsZero() {
		since = back[len(back)-1].From
	} else if len(spans) > 1 {
		reasons[len(reasons)-1] = fmt.Sprintf(message.ArchiveNeedsBackup, reasons[len(reasons)-1])
	}
	return since, reasons
}

// reach brings the archive up to a time that it may not have yet.
func (a *archiver) reach(ctx context.Context, t time.Time) error {
	err := a.follow(ctx)
	if err == nil {
		return nil
	}
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer func() { <-a.busy }()
	if a.w != nil && t.Before(a.w.Until()) {
		return nil
	}
	return fmt.Errorf("the archive does not reach so far: %w", err)
}

func (a *archiver) requestBackup() {
	select {
	case a.gap <- struct{}{}:
	default:
	}
}
