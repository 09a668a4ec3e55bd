package archive

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// magic is what a piece begins with: its kind and version. Frames follow.
const magic = "escapement log\x01\n"

// Pieces are read as a whole, or only their beginning.
const (
	wholePiece = 256 << 10
	beginning  = 4 << 10
)

func newFrames(r io.Reader, bytes int) (*frames.Reader, error) {
	return frames.NewReader(r, magic, bytes)
}

// errDamaged is a frame that is not what was written, with whole ones behind it.
var errDamaged = errors.New("a frame is damaged")

// goesOn reports whether a whole entry lies behind the place where a file cannot be read on.
func goesOn(f *os.File, end int64) bool {
	rest, err := io.ReadAll(io.NewSectionReader(f, end, 64<<20))
	return err == nil && frames.GoesOn(rest, frames.Entry)
}

// A Piece is a part of a node's log, with the live state before it.
type Piece struct {
	File
	Meta store.Meta // of the live state

	From time.Time // from when on the piece can open a moment
	To   time.Time // when its last entry was stamped; zero if the node has begun no other piece
	Last uint64    // the index of this entry, [math.MaxUint64] if it is not known

	prev uint64 // index at which the node's piece before it begins, 0 if it did not go on from one
}

// An Archive is what there is of a cluster, as it was when it was opened. Its files are opened when they are needed.
type Archive struct {
	Dir    string
	Copies []File
	Pieces []Piece // in the order in which they were begun
	Faults []Fault // pieces that cannot be read, or not to their end

	after *Archive // of the cluster that began with a copy of this one, if it was found by that
}

// A Fault is why a piece cannot be read.
type Fault struct {
	File
	Err  error  // names the file
	next uint64 // index at which the node's piece after it begins, [math.MaxUint64] if there is none
}

// Open opens the folder of a cluster.
func Open(dir string) (*Archive, error) {
	copies, err := List(dir, CopySuffix)
	if err != nil {
		return nil, err
	}
	files, err := List(dir, pieceSuffix)
	if err != nil {
		return nil, err
	}

	a := &Archive{Dir: dir, Copies: copies}
	last := make(map[string]int) // the piece of a node before this one
	for _, f := range files {
		for i := range a.Faults {
			if d := &a.Faults[i]; d.Node == f.Node && d.next == math.MaxUint64 {
				d.next = f.Index
			}
		}
		p, h, err := openPiece(f)
		if err != nil {
			a.faulty(f, math.MaxUint64, err)
			continue
		}
		if i, has := last[f.Node]; has {
			if err := a.Pieces[i].endBefore(&p, h); err != nil {
				a.faulty(a.Pieces[i].File, f.Index, err)
			}
		}
		last[f.Node] = len(a.Pieces)
		a.Pieces = append(a.Pieces, p)
	}
	slices.SortStableFunc(a.Pieces, func(x, y Piece) int { return x.From.Compare(y.From) })
	return a, nil
}

// faulty notes why a piece cannot be read. One that is gone since the folder was read is no fault: its node has removed it, since it was too old.
func (a *Archive) faulty(f File, next uint64, err error) {
	if errors.Is(err, os.ErrNotExist) {
		return
	}
	a.Faults = append(a.Faults, Fault{f, fmt.Errorf("%s: %w", f.Path, err), next})
}

// endBefore notes where a piece ends, since its node has begun another one. If that one was begun right after it, it says so itself. Else a piece
// between them is missing or cannot be read, and only the entries tell.
func (p *Piece) endBefore(next *Piece, h head) error {
	if next.prev == p.Index {
		p.Last, p.To = h.After, time.Unix(0, h.Until).UTC()
		return nil
	}
	return p.measure()
}

// measure looks where the entries of a piece end. Errors: that something in the middle of it is damaged; then it ends there.
func (p *Piece) measure() error {
	p.To = p.From
	last, err := p.read(p.Index, func(e store.Entry) bool {
		if wall := time.Unix(0, e.Wall()).UTC(); wall.After(p.To) {
			p.To = wall
		}
		return true
	})
	p.Last = last
	if errors.Is(err, frames.ErrTorn) {
		return nil
	}
	return err
}

// openPiece reads the beginning of a piece.
func openPiece(file File) (p Piece, h head, err error) {
	f, err := os.Open(file.Path)
	if err != nil {
		return p, h, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	r, err := newFrames(f, beginning)
	if err != nil {
		return p, h, err
	}
	if h, err = readHead(r); err != nil {
		return p, h, err
	}
	meta, err := frames.ReadMeta(r)
	if err != nil {
		return p, h, err
	}

	// A restored cluster begins with the state of a copy, whose last entry may be days old. In between another cluster was there.
	from := meta.Wall
	if o := meta.Origin; o != nil && meta.Index <= o.Index+1 {
		from = h.Begun
	}
	return Piece{File: file, Meta: *meta, From: time.Unix(0, from).UTC(), Last: math.MaxUint64, prev: h.Prev}, h, nil
}

// open opens a piece, and stands before its live state.
func (p *Piece) open() (*frames.Reader, *os.File, error) {
	file, err := os.Open(p.Path)
	if err != nil {
		return nil, nil, err
	}
	f, err := newFrames(file, wholePiece)
	if err == nil {
		_, err = readHead(f)
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", p.Path, err), file.Close())
	}
	return f, file, nil
}

// readHead reads what a piece begins with.
func readHead(f *frames.Reader) (h head, err error) {
	body, ok, err := f.Take(frames.Head)
	if err == nil && ok {
		err = json.Unmarshal(body, &h)
	}
	if err != nil || !ok {
		return h, &store.CorruptError{Reason: fmt.Sprintf("its beginning is damaged: %v", err)}
	}
	return h, nil
}

// entries yields the entries of a piece after an index. An entry is valid until the next one.
func (p *Piece) entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		last, err := p.read(after, func(e store.Entry) bool { return yield(e, nil) })
		if torn := errors.Is(err, frames.ErrTorn); torn && p.Last != math.MaxUint64 && last < p.Last || errors.Is(err, errDamaged) {
			err = &store.CorruptError{Reason: fmt.Sprintf("entry %d is damaged", last+1)}
		}
		if err != nil && !errors.Is(err, frames.ErrTorn) {
			yield(store.Entry{}, fmt.Errorf("%s: %w", p.Path, err))
		}
	}
}

// read gives the entries after an index, until give returns false, and returns the index of the last entry that it has seen.
func (p *Piece) read(after uint64, give func(store.Entry) bool) (last uint64, err error) {
	last = p.Index
	f, err := os.Open(p.Path)
	if err != nil {
		return last, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	r, err := newFrames(f, wholePiece)
	if err != nil {
		return last, err
	}

	for {
		kind, body, err := r.Next()
		if errors.Is(err, io.EOF) {
			return last, frames.ErrTorn // where nothing is missing, that is its end
		}
		if errors.Is(err, frames.ErrTorn) && goesOn(f, r.End) { // else the newest piece may just be growing
			return last, errDamaged
		}
		if err != nil {
			return last, err
		}
		if kind != frames.Entry {
			continue
		}

		e, err := decodeEntry(body)
		if err != nil {
			return last, err
		}
		last = e.Index
		if e.Index > after && !give(e) {
			return last, nil
		}
	}
}

// Entries yields the entries after an index, from whichever piece has them, up to the end of the archive. An entry is valid until the
// next one. Errors: [store.ErrNotFound] at a gap; [store.ErrCorrupt] for a damaged piece, if no other one has the entry.
func (a *Archive) Entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		for {
			from := after
			var fault error

			for i := len(a.Pieces) - 1; i >= 0 && after == from; i-- {
				p := &a.Pieces[i]
				if p.Index > after || p.Last <= after {
					continue
				}
				for e, err := range p.entries(after) {
					if err != nil {
						fault = cmp.Or(fault, err)
						break
					}
					if e.Index != after+1 {
						break
					}
					if !yield(e, nil) {
						return
					}
					after = e.Index
				}
			}
			if after > from {
				continue
			}

			// Nobody has the next entry. Where others begin behind it, that is not the end.
			if fault == nil && slices.ContainsFunc(a.Pieces, func(p Piece) bool { return p.Index > after }) {
				fault = a.gap(after)
			}
			if fault != nil {
				yield(store.Entry{}, fault)
			}
			return
		}
	}
}

// gap says that the archive has no entry after an index, and which file should have it, if there is one.
func (a *Archive) gap(after uint64) error {
	for _, f := range a.Faults {
		if f.Index <= after && f.next > after {
			return fmt.Errorf("the log has a gap after entry %d: %w", after, f.Err)
		}
	}
	return fmt.Errorf("the log has a gap after entry %d: %w", after, store.ErrNotFound)
}

// near returns the piece that begins nearest before a time, and not after an index. Errors: [store.ErrNotFound].
func (a *Archive) near(t time.Time, index uint64) (*Piece, error) {
	for i := range slices.Backward(a.Pieces) {
		if p := &a.Pieces[i]; !p.From.After(t) && p.Index <= index {
			return &a.Pieces[i], nil
		}
	}
	return nil, a.noMoment(t, nil)
}

// Until yields the entries after an index that were stamped up to a time. Where the wall clock was set back, the first time that it
// showed a later one counts. Errors: as [Archive.Entries].
func (a *Archive) Until(after uint64, t time.Time) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		end, last := t.UnixNano(), int64(0)
		for e, err := range a.Entries(after) {
			if err != nil && last == end { // what is missing came later
				return
			}
			if err != nil {
				yield(e, a.noMoment(t, err))
				return
			}
			if last = max(last, e.Wall()); last > end || !yield(e, nil) {
				return
			}
		}
	}
}

// State returns the state as it was at a time: right after the last entry that was stamped up to then. The state has no history, but
// that of the entries after the index from, which no flush has taken, and which is not above common. check is called after each entry;
// its error ends all. ctx is asked often whether to go on.
// Errors: [store.ErrNotFound], [store.ErrCorrupt], that of ctx.
func (a *Archive) State(ctx context.Context, t time.Time, common uint64, check func(*store.State) error) (state *store.State, from uint64, err error) {
	p, err := a.near(t, common)
	if err != nil {
		return nil, 0, err
	}
	if state, err = p.live(ctx); err != nil {
		return nil, 0, err
	}
	defer state.Rest(nil)
	for e, err := range a.Until(p.Index, t) {
		if err == nil {
			err = state.Replay(e)
		}
		if err == nil {
			err = cmp.Or(check(state), ended(ctx))
		}
		if err != nil {
			return nil, 0, err
		}
	}
	return state, p.Index, nil
}

// resting returns what rests in the middle of something, if ctx is a calm one.
func resting(ctx context.Context) func() { return func() { _ = ctx.Err() } }

// ended returns why a context has ended, nil if it has not. A calm one rests first.
func ended(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	return context.Cause(ctx)
}

// Highest returns a fence and a session number that are not below any that the archive's cluster has given out: each of them has
// taken more than a byte of the log.
func (a *Archive) Highest() (fence, session uint64) {
	for _, p := range a.Pieces {
		size := uint64(0)
		if info, err := os.Stat(p.Path); err == nil {
			size = uint64(info.Size())
		}
		fence, session = max(fence, p.Meta.Fence+size), max(session, p.Meta.Session+size)
	}
	return fence, session
}

// Before returns the archive of the cluster from whose copy this one began; nil if it began with none, or nothing is left of it.
func (a *Archive) Before() *Archive {
	if len(a.Pieces) == 0 || a.Pieces[0].Meta.Origin == nil {
		return nil
	}
	before, err := Open(filepath.Join(filepath.Dir(a.Dir), Folder(a.Pieces[0].Meta.Origin.Cluster)))
	if err != nil || len(before.Pieces) == 0 {
		return nil
	}
	before.after = a
	return before
}

// Reaching returns the archive that has a time: this one, or that of a cluster before it. The log is the same in both up to the index
// common.
func (a *Archive) Reaching(t time.Time) (at *Archive, common uint64) {
	common = math.MaxUint64
	for at = a; at != nil && len(at.Pieces) > 0; at = at.Before() {
		if !at.Pieces[0].From.After(t) {
			return at, common
		}
		if o := at.Pieces[0].Meta.Origin; o != nil {
			common = min(common, o.Index)
		}
	}
	return a, math.MaxUint64
}
