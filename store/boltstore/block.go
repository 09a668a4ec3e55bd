package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// Runs are packed into blocks. A block is one bbolt row, keyed by the ID of its
// first run, and covers the IDs up to the next block. An oversized run gets a block
// of its own. Equal run options (specs) are stored once per block. The layout is:
//
//	filter                 see blockSkipFilter
//	number of specs        uvarint
//	specs                  each a msgp binary
//	number of runs         uvarint
//	runs, ordered by ID    each: spec index (uvarint), summary, length (uvarint),
//	                       run without its spec
//
// The summary ([store.Brief]) lets scans count or skip a run without decoding it. It
// is a byte of state and flags, then the due time or duration as a uvarint.
const (
	// blockBytes is the block size limit. Two blocks, bbolt's minimum per node,
	// fill two 4 KiB pages. Larger blocks append slightly faster, but each random
	// update rewrites a whole block and its neighbor.
	blockBytes = 4000
	// maxBlockSpecs is the number of recent specs searched for a duplicate.
	maxBlockSpecs = 16
)

// An encodedRun is an encoded run within a block, a database value holding many runs.
type encodedRun struct {
	id    []byte // aliases body
	spec  []byte
	body  []byte
	brief store.Brief

	run   *store.Run // nil if read from a block
	cause store.Cause

	specIndex   int         // index of the spec in the block
	decodedSpec *store.Spec // decoded spec, set by decodeSpecs
}

// size estimates the bytes that r takes in a block, not counting r.spec.
func (r *encodedRun) size() int { return len(r.body) + 10 }

// Bit fields of the first byte of an encoded run summary ([store.Brief]).
const (
	briefStates     = 0x0f
	briefWall       = 0x10
	briefFailed     = 0x20
	briefEverFailed = 0x40 // since format level 2
)

func appendBrief(b []byte, r store.Brief) []byte {
	first := byte(r.State)
	if r.Clock == store.Wall {
		first |= briefWall
	}
	if r.Failed {
		first |= briefFailed
	}
	if r.EverFailed {
		first |= briefEverFailed
	}
	return binary.AppendUvarint(append(b, first), uint64(r.When))
}

func cutBrief(b []byte) (r store.Brief, rest []byte, err error) {
	if len(b) == 0 {
		return r, b, errMalformedBlock
	}
	r.State, r.Failed = store.RunState(b[0]&briefStates), b[0]&briefFailed != 0
	r.EverFailed = b[0]&briefEverFailed != 0
	if b[0]&briefWall != 0 {
		r.Clock = store.Wall
	}
	when, rest, err := cutUvarint(b[1:])
	r.When = int64(when)
	return r, rest, err
}

// runIDField starts an encoded run: the MessagePack field name and length of the run ID.
var runIDField = []byte{0xa1, 'i', 0xc4, byte(len(store.RunID{}))}

// encodedRunID returns the ID in an encoded run, nil if it does not begin with one.
func encodedRunID(body []byte) []byte {
	const map16 = 0xde
	head := 1
	if len(body) > 0 && body[0] == map16 {
		head = 3
	}
	id, found := bytes.CutPrefix(body[min(head, len(body)):], runIDField)
	if !found || len(id) < len(store.RunID{}) {
		return nil
	}
	return id[:len(store.RunID{})]
}

// A blockWriter packs several runs into one database value, reusing its buffers.
type blockWriter struct {
	specs [][]byte
	runs  []byte
	block []byte
}

// pack encodes runs as one block (a database value), valid until the next call. If the
// block is being rewritten, old is its previous Bloom filter. pack merges old into the
// new filter to cover the unchanged runs, which it does not decode.
func (w *blockWriter) pack(runs []encodedRun, old *blockSkipFilter) []byte {
	w.specs, w.runs = w.specs[:0], w.runs[:0]
	var filter blockSkipFilter
	hasUnchanged := false
	for i := range runs {
		r := &runs[i]
		spec, added := w.internSpec(r.spec)
		if r.run == nil {
			hasUnchanged = true
		} else {
			filter.add(r)
			if added {
				filter.addSpec(r.run.Spec)
			}
		}
		w.runs = binary.AppendUvarint(w.runs, uint64(spec))
		w.runs = appendBrief(w.runs, r.brief)
		w.runs = binary.AppendUvarint(w.runs, uint64(len(r.body)))
		w.runs = append(w.runs, r.body...)
	}
	if hasUnchanged {
		filter.merge(old)
	}

	b := filter.append(w.block[:0], runs[0].id)
	b = binary.AppendUvarint(b, uint64(len(w.specs)))
	for _, spec := range w.specs {
		b = append(b, spec...)
	}
	b = binary.AppendUvarint(b, uint64(len(runs)))
	w.block = append(b, w.runs...)
	return w.block
}

// internSpec deduplicates encoded run options, returning their index and whether they are new.
func (w *blockWriter) internSpec(spec []byte) (specIndex int, added bool) {
	for i := len(w.specs) - 1; i >= max(0, len(w.specs)-maxBlockSpecs); i-- {
		if bytes.Equal(w.specs[i], spec) {
			return i, false
		}
	}
	w.specs = append(w.specs, spec)
	return len(w.specs) - 1, true
}

// decodeBlock verifies row, a database value that holds several runs, and appends them
// to runs. The appended runs alias row. Errors: [ErrCorrupt], [ErrNewer].
func decodeBlock(runs []encodedRun, path string, key, row []byte) ([]encodedRun, error) {
	row, err := currentBlock(path, key, row)
	if err != nil {
		return runs, err
	}
	body, err := verifyRow(displayPath(path), key, row)
	if err != nil {
		return runs, err
	}
	first := len(runs)
	runs, err = unpackBlock(runs, body)
	if err == nil && (len(runs) == first || !bytes.Equal(runs[first].id, key)) {
		err = errMalformedBlock
	}
	if err != nil {
		return runs, corruptRow(path, key, err)
	}
	return runs, nil
}

var errMalformedBlock = errors.New("malformed block of run records")

// findInBlock returns the run with the given ID in row, a database value that holds
// several runs, or nil. The result aliases row. Errors: [ErrCorrupt], [ErrNewer].
func findInBlock(path string, key, row, id []byte) (*encodedRun, error) {
	if runs := legacyRuns(key, row); runs != nil {
		return findLegacyRun(path, runs, id)
	}
	body, err := verifyRow(displayPath(path), key, row)
	if err != nil {
		return nil, err
	}
	r, err := newBlockReader(nil, body)
	run := new(encodedRun)
	for more := err == nil; more; {
		if more, err = r.next(run); more && bytes.Equal(run.id, id) {
			return run, nil
		}
	}
	if err != nil {
		return nil, corruptRow(path, key, err)
	}
	return nil, nil
}

func unpackBlock(runs []encodedRun, body []byte) ([]encodedRun, error) {
	specs := specLists.Get().(*[][]byte)
	r, err := newBlockReader(*specs, body)
	defer func() {
		clear(r.specs)
		*specs = r.specs
		specLists.Put(specs)
	}()

	for more := err == nil; more; {
		var run encodedRun
		if more, err = r.next(&run); more {
			runs = append(runs, run)
		}
	}
	return runs, err
}

// specLists recycles [blockReader].specs, which is long if each run has its own tenant or queue.
var specLists = sync.Pool{New: func() any { return new([][]byte) }}

type blockReader struct {
	specs     [][]byte
	remaining uint64 // unread runs
	b         []byte
}

// newBlockReader uses the capacity of specs, if it suffices.
func newBlockReader(specs [][]byte, b []byte) (r blockReader, err error) {
	_, b, err = cutFilter(b)
	if err != nil {
		return r, err
	}
	count, b, err := cutUvarint(b)
	if err != nil || count > uint64(len(b)) {
		return r, errMalformedBlock
	}

	r.specs = slices.Grow(specs[:0], int(count))[:count]
	for i := range r.specs {
		rest, err := msgp.Skip(b)
		if err != nil {
			return r, errMalformedBlock
		}
		r.specs[i], b = b[:len(b)-len(rest)], rest
	}

	r.remaining, r.b, err = cutUvarint(b)
	return r, err
}

func (r *blockReader) next(run *encodedRun) (more bool, err error) {
	if r.remaining == 0 {
		if len(r.b) > 0 {
			err = errMalformedBlock
		}
		return false, err
	}

	var spec, size uint64
	var brief store.Brief
	if spec, r.b, err = cutUvarint(r.b); err != nil {
		return false, err
	}
	if brief, r.b, err = cutBrief(r.b); err != nil {
		return false, err
	}
	if size, r.b, err = cutUvarint(r.b); err != nil {
		return false, err
	}
	if spec >= uint64(len(r.specs)) || size > uint64(len(r.b)) {
		return false, errMalformedBlock
	}

	*run = encodedRun{spec: r.specs[spec], specIndex: int(spec), body: r.b[:size:size], brief: brief}
	if run.id = encodedRunID(run.body); run.id == nil {
		return false, errMalformedBlock
	}
	r.b = r.b[size:]
	r.remaining--
	return true, nil
}

func cutUvarint(b []byte) (uint64, []byte, error) {
	v, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, nil, errMalformedBlock
	}
	return v, b[n:], nil
}

// A runReader decodes stored runs. Runs with equal options share one [store.Spec].
// The reader is not safe for concurrent use.
type runReader struct {
	specs store.Specs
	block []*store.Spec // specs of the last block, by index

	lastNames *store.Spec // see names
}

// read decodes a run without aliasing p. Errors: [ErrCorrupt].
func (d *runReader) read(path string, p *encodedRun) (*store.Run, error) {
	r := new(store.Run)
	if err := d.readInto(r, path, p); err != nil {
		return nil, err
	}
	return r, nil
}

// readInto decodes a stored run into r, which must be empty.
func (d *runReader) readInto(r *store.Run, path string, p *encodedRun) error {
	spec, err := p.decodedSpec, error(nil)
	if spec == nil {
		spec, err = d.decodeSpec(p.spec)
	}

	if err == nil {
		var rest []byte
		if rest, err = r.UnmarshalMsg(p.body); err == nil && len(rest) > 0 {
			err = errMalformedBlock
		}
	}

	if err != nil {
		return corruptRow(path, p.id, err)
	}
	r.Spec = spec
	return nil
}

// decodeSpecs sets decodedSpec for the runs of one block, decoding shared options once.
// If a run's options are corrupt, the field stays nil and [runReader.read] fails later.
func (d *runReader) decodeSpecs(runs []encodedRun) {
	clear(d.block)
	for i := range runs {
		r := &runs[i]
		for r.specIndex >= len(d.block) {
			d.block = append(d.block, nil)
		}
		if d.block[r.specIndex] == nil {
			d.block[r.specIndex], _ = d.decodeSpec(r.spec)
		}
		r.decodedSpec = d.block[r.specIndex]
	}
}

func (d *runReader) decodeSpec(b []byte) (*store.Spec, error) {
	raw, rest, err := msgp.ReadBytesZC(b)
	if err == nil && len(rest) > 0 {
		err = errMalformedBlock
	}
	if err != nil {
		return nil, err
	}
	return d.specs.Intern(raw)
}
