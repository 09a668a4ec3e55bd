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

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// magic identifies a segment file and its version. Frames follow it.
const magic = "escapement log\x01\n"

// Buffer sizes for reading a whole segment or just its header.
const (
	segmentBufferSize = 256 << 10
	headerBufferSize  = 4 << 10
)

func newFrameReader(r io.Reader, bytes int) (*frames.Reader, error) {
	return frames.NewReader(r, magic, bytes)
}

// errCorruptFrame reports an unreadable record in the middle of an archive file. One
// at the very end may just be an incomplete write.
var errCorruptFrame = errors.New("corrupt frame")

// hasEntryAfter reports whether f has a valid log entry past the unreadable data at
// offset end.
func hasEntryAfter(f *os.File, end int64) bool {
	rest, err := io.ReadAll(io.NewSectionReader(f, end, 64<<20))
	return err == nil && frames.GoesOn(rest, frames.Entry)
}

// A Segment is an archive file: a snapshot of the scheduler's in-memory state,
// followed by the Raft log entries after it.
type Segment struct {
	File
	Meta store.Meta // of the snapshot
	Key  string     // ID of the key that encrypts it, or ""

	From time.Time // earliest time it covers
	To   time.Time // time of its last entry; zero for the node's newest segment
	Last uint64    // index of its last entry; [math.MaxUint64] if unknown

	sealed   bool // encrypted
	keys     crypt.Keys
	prev     uint64 // start index of the node's previous segment, or 0
	lastWall int64  // timestamp of Last, if it is known
}

// An Archive lists a cluster's backups and archived Raft log files as of [Open].
// Their contents are read on demand.
type Archive struct {
	Dir         string
	Backups     []File
	Segments    []Segment           // by start time
	BadSegments []UnreadableSegment // wholly or partly unreadable

	keys      crypt.Keys
	successor *Archive // set by Predecessor: the cluster restored from this one
}

// An UnreadableSegment is an archived log file that cannot be read.
type UnreadableSegment struct {
	File
	Err  error  // includes the path
	next uint64 // start index of the node's next segment, or [math.MaxUint64]
}

// Open opens a cluster's archive directory. The keys are needed only to read the contents
// of encrypted files.
func Open(dir string, keys crypt.Keys) (*Archive, error) {
	backups, err := List(dir, BackupSuffix)
	if err != nil {
		return nil, err
	}
	files, err := List(dir, SegmentSuffix)
	if err != nil {
		return nil, err
	}

	a := &Archive{Dir: dir, Backups: backups, keys: keys}
	last := make(map[string]int) // position of each node's previous segment
	for _, f := range files {
		for i := range a.BadSegments {
			if d := &a.BadSegments[i]; d.Node == f.Node && d.next == math.MaxUint64 {
				d.next = f.Index
			}
		}
		segment, h, err := openSegment(f)
		if err != nil {
			a.markBad(f, math.MaxUint64, err)
			continue
		}
		segment.keys = keys
		if i, ok := last[f.Node]; ok {
			if err := a.Segments[i].endBefore(&segment, h); err != nil {
				a.markBad(a.Segments[i].File, f.Index, err)
			}
		}
		last[f.Node] = len(a.Segments)
		a.Segments = append(a.Segments, segment)
	}
	slices.SortStableFunc(a.Segments, func(x, y Segment) int { return x.From.Compare(y.From) })
	return a, nil
}

func (a *Archive) markBad(f File, next uint64, err error) {
	if errors.Is(err, os.ErrNotExist) {
		return
	}
	a.BadSegments = append(a.BadSegments, UnreadableSegment{f, fmt.Errorf("read archive segment %s: %w", f.Path, err), next})
}

// endBefore sets s.Last and s.To, the index and time of the last log entry in s. It
// scans s unless next directly follows s, in which case next's header h records both.
func (s *Segment) endBefore(next *Segment, h segmentHeader) error {
	if next.prev == s.Index {
		s.Last, s.To, s.lastWall = h.After, time.Unix(0, h.Until).UTC(), h.Until
		return nil
	}
	return s.scanEnd()
}

// scanEnd finds the segment's last readable entry. Corruption is an error; a torn
// tail is not.
func (s *Segment) scanEnd() error {
	s.Last, s.lastWall = s.Index, s.Meta.Wall
	err := s.readFrames(func(body []byte) (bool, error) {
		last, wall, err := framePosition(body, s.sealed)
		if err == nil {
			s.Last, s.lastWall = last, cmp.Or(wall, s.lastWall)
		}
		return true, err
	})
	s.To = time.Unix(0, s.lastWall).UTC()
	if s.To.Before(s.From) && s.lastWall >= s.Meta.Wall { // a restored cluster's entries can precede its first segment
		s.To = s.From
	}
	if errors.Is(err, frames.ErrTorn) {
		return nil
	}
	return err
}

// framePosition returns the last index in an Entry frame, and its timestamp or 0.
func framePosition(body []byte, sealed bool) (index uint64, wall int64, err error) {
	if sealed {
		batch, err := decodeSealedBatch(body)
		return batch.last, batch.wall, err
	}
	e, err := decodeEntry(body)
	return e.Index, e.Wall(), err
}

func openSegment(file File) (segment Segment, h segmentHeader, err error) {
	f, err := os.Open(file.Path)
	if err != nil {
		return segment, h, err
	}
	defer f.Close() //nolint:errcheck // read-only
	r, sealed, err := newSegmentReader(f, headerBufferSize)
	if err != nil {
		return segment, h, err
	}
	if h, err = readHeader(r); err != nil {
		return segment, h, err
	}
	meta, err := frames.ReadMeta(r)
	if err != nil {
		return segment, h, err
	}

	// A restored cluster's state may be days older than the restore. That interval
	// belongs to the previous cluster.
	from := meta.Wall
	if o := meta.Origin; o != nil && meta.Index <= o.Index+1 {
		from = h.Started
	}
	return Segment{File: file, Meta: *meta, Key: h.Key, From: time.Unix(0, from).UTC(), Last: math.MaxUint64, sealed: sealed, prev: h.Prev}, h, nil
}

// open returns a reader at the state snapshot that begins the archive file.
func (s *Segment) open() (*frames.Reader, *os.File, error) {
	file, err := os.Open(s.Path)
	if err != nil {
		return nil, nil, err
	}
	f, sealed, err := newSegmentReader(file, segmentBufferSize)
	if err == nil {
		_, err = readHeader(f)
	}
	if err == nil && sealed {
		f, err = openSealedSnapshot(f, s.keys)
	}
	if err != nil {
		_ = file.Close() // read-only
		return nil, nil, fmt.Errorf("read archive segment %s: %w", s.Path, err)
	}
	return f, file, nil
}

func readHeader(f *frames.Reader) (h segmentHeader, err error) {
	body, ok, err := f.Take(frames.Head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, frames.ErrTorn) {
		return h, err // an I/O error may be temporary, so it is not corruption
	}
	if ok {
		err = json.Unmarshal(body, &h)
	}
	if err != nil || !ok {
		return h, &store.CorruptError{Reason: fmt.Sprintf("invalid segment header: %v", err)}
	}
	return h, nil
}

// entries yields the file's Raft log entries after an index. Each is valid only
// until the next iteration.
func (s *Segment) entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		last, err := s.read(after, func(e store.Entry) bool { return yield(e, nil) })
		if torn := errors.Is(err, frames.ErrTorn); torn && s.Last != math.MaxUint64 && last < s.Last || errors.Is(err, errCorruptFrame) {
			err = &store.CorruptError{Reason: fmt.Sprintf("entry %d is corrupt", last+1)}
		}
		if err != nil && !errors.Is(err, frames.ErrTorn) {
			yield(store.Entry{}, fmt.Errorf("read archive segment %s: %w", s.Path, err))
		}
	}
}

// read calls yield for each Raft log entry in the file with an index above the
// given one. It stops when yield returns false, and returns the last index read.
// Reaching the end of the file is reported as [frames.ErrTorn].
func (s *Segment) read(after uint64, yield func(store.Entry) bool) (last uint64, err error) {
	last = s.Index
	entry := func(body []byte) (bool, error) {
		e, err := decodeEntry(body)
		if err != nil {
			return false, err
		}
		last = e.Index
		return e.Index <= after || yield(e), nil
	}
	err = s.readFrames(func(body []byte) (bool, error) {
		if !s.sealed {
			return entry(body)
		}
		batch, err := decodeSealedBatch(body)
		if err != nil || batch.last <= after {
			last = max(last, batch.last)
			return true, err
		}
		return batch.read(s.keys, entry)
	})
	return last, err
}

// readFrames calls yield with the body of each Entry frame, until it returns false or
// an error. Reaching the end of the file is reported as [frames.ErrTorn].
func (s *Segment) readFrames(yield func(body []byte) (more bool, err error)) error {
	f, err := os.Open(s.Path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read-only
	r, _, err := newSegmentReader(f, segmentBufferSize)
	if err != nil {
		return err
	}

	for {
		kind, body, err := r.Next()
		if errors.Is(err, io.EOF) {
			return frames.ErrTorn // the caller checks for missing entries
		}
		if errors.Is(err, frames.ErrTorn) && hasEntryAfter(f, r.End) { // otherwise it may be an append in progress
			return errCorruptFrame
		}
		if err != nil {
			return err
		}
		if kind != frames.Entry {
			continue
		}
		if more, err := yield(body); !more || err != nil {
			return err
		}
	}
}

// Entries yields all archived entries after an index, from any node's segments.
// Each is valid only until the next iteration.
//
// Errors: [store.ErrNotFound] at a gap; [store.ErrCorrupt] if no segment has an
// intact copy of an entry.
func (a *Archive) Entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		for {
			from := after
			var readErr error

			for i := len(a.Segments) - 1; i >= 0 && after == from; i-- {
				segment := &a.Segments[i]
				if segment.Index > after || segment.Last <= after {
					continue
				}
				for e, err := range segment.entries(after) {
					if err != nil {
						readErr = cmp.Or(readErr, err)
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

			// No segment has the next entry. That is a gap if any segment starts later.
			if readErr == nil && slices.ContainsFunc(a.Segments, func(segment Segment) bool { return segment.Index > after }) {
				readErr = a.gapError(after)
			}
			if readErr != nil {
				yield(store.Entry{}, readErr)
			}
			return
		}
	}
}

func (a *Archive) gapError(after uint64) error {
	for _, f := range a.BadSegments {
		if f.Index <= after && f.next > after {
			return fmt.Errorf("the log has a gap after entry %d: %w", after, f.Err)
		}
	}
	return fmt.Errorf("the log has a gap after entry %d: %w", after, store.ErrNotFound)
}

// segmentAt returns the latest archived log file that starts at or before both t
// and index. Errors: [store.ErrNotFound].
func (a *Archive) segmentAt(t time.Time, index uint64) (*Segment, error) {
	for i := range slices.Backward(a.Segments) {
		if segment := &a.Segments[i]; !segment.From.After(t) && segment.Index <= index {
			return &a.Segments[i], nil
		}
	}
	return nil, a.notArchivedError(t, nil)
}

// until yields the entries from a segment's snapshot up to time t; see [Cut].
func (a *Archive) until(from *Segment, t time.Time) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		cut, err := a.cutAt(from, t)
		if err != nil && cut.Wall != t.UnixNano() { // otherwise the missing entries come after t
			yield(store.Entry{}, a.notArchivedError(t, err))
			return
		}
		if cut.Index == from.Index {
			return
		}
		for e, err := range a.Entries(from.Index) {
			if err != nil {
				err = a.notArchivedError(t, err)
			}
			if !yield(e, err) || err != nil || e.Index >= cut.Index {
				return
			}
		}
	}
}

// State rebuilds the scheduler's state as of time t. It loads an archived snapshot and
// replays the log entries that follow. It also returns the snapshot's log index. The
// state has no history from before that index.
//
// Restoring a cluster to an earlier time discards the later log entries. common, from
// [Archive.Covering], is the last log index that such a restore kept. State uses no
// snapshot beyond that index.
//
// eviction, if not nil, limits memory use and must have a Spill function to save the
// evicted runs. check is called after each entry and can abort the replay with an error.
//
// Errors: [store.ErrNotFound], [store.ErrCorrupt], the context's error.
func (a *Archive) State(ctx context.Context, t time.Time, common uint64, eviction *store.Eviction, check func(*store.State) error) (state *store.State, from uint64, err error) {
	segment, err := a.segmentAt(t, common)
	if err != nil {
		return nil, 0, err
	}
	if state, err = segment.loadSnapshot(ctx, eviction); err != nil {
		return nil, 0, err
	}
	defer state.Rest(nil)
	for e, err := range a.until(segment, t) {
		if err == nil {
			err = state.Replay(e)
		}
		if err == nil {
			err = cmp.Or(state.Spill(), check(state), checkContext(ctx))
		}
		if err != nil {
			return nil, 0, err
		}
	}
	return state, segment.Index, nil
}

// throttleFunc returns a function that sleeps if ctx has used up its CPU time slice.
// This relies on package throttle, whose contexts sleep inside their Err method.
func throttleFunc(ctx context.Context) func() { return func() { _ = ctx.Err() } }

// checkContext returns ctx's cause if ctx is done. It may block, because a throttled
// context limits the CPU use of background work by sleeping in its Err method.
func checkContext(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	return context.Cause(ctx)
}

// Highest returns upper bounds on the fencing tokens and session IDs that the
// cluster issued, so that a restored cluster does not reuse any. Instead of reading
// the log, it adds each file's size to the counters in that file's snapshot. This is
// safe because issuing a token or ID writes at least one byte to the log.
func (a *Archive) Highest() (fence, session uint64) {
	for _, segment := range a.Segments {
		size := uint64(0)
		if info, err := os.Stat(segment.Path); err == nil {
			size = uint64(info.Size())
		}
		fence, session = max(fence, segment.Meta.Fence+size), max(session, segment.Meta.Session+size)
	}
	return fence, session
}

// IsCopy reports whether a cluster with this origin is a detached copy. A copy shares no
// log with its source, so it never continues or supersedes the source's backups.
func IsCopy(o *store.Origin) bool { return o != nil && o.Cluster != "" && o.Index == 0 }

// ReplacedCluster returns the short ID of the cluster that one with this origin was
// restored from and replaces, or "".
func ReplacedCluster(o *store.Origin) string {
	if o == nil || IsCopy(o) {
		return ""
	}
	return DirName(o.Cluster)
}

// RestoredFrom returns [ReplacedCluster] for the archive's cluster.
func (a *Archive) RestoredFrom() string {
	if len(a.Segments) == 0 {
		return ""
	}
	return ReplacedCluster(a.Segments[0].Meta.Origin)
}

// Predecessor returns the archive of the cluster that this one was restored from, or nil. It is
// also nil if several branches of either cluster leave the order of events unknown.
func (a *Archive) Predecessor() *Archive {
	name := a.RestoredFrom()
	if _, n := ParseBranchName(filepath.Base(a.Dir)); name == "" || n > 1 {
		return nil
	}

	var found []*Archive
	root := filepath.Dir(a.Dir)
	for _, dir := range append(disk.Glob(root, name+branchInfix+"*"), filepath.Join(root, name)) {
		if branch, err := Open(dir, a.keys); err == nil && len(branch.Segments) > 0 {
			found = append(found, branch)
		}
	}
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(branch *Archive) bool {
			end, _ := branch.End()
			return end != a.Segments[0].Meta.Origin.Index
		})
	}
	if len(found) != 1 {
		return nil
	}
	found[0].successor = a
	return found[0]
}

// Covering returns the archive to read for time t. Normally that is a itself, and
// common is math.MaxUint64. If a begins after t and its cluster was restored from a
// backup, it is the earlier cluster's archive, provided that one reaches back to t.
// common is then the last log index that the restore kept.
func (a *Archive) Covering(t time.Time) (at *Archive, common uint64) {
	common = math.MaxUint64
	for at = a; at != nil && len(at.Segments) > 0; at = at.Predecessor() {
		if !at.Segments[0].From.After(t) {
			return at, common
		}
		if o := at.Segments[0].Meta.Origin; o != nil {
			common = min(common, o.Index)
		}
	}
	return a, math.MaxUint64
}
