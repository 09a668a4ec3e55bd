package store

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/tinylib/msgp/msgp"
)

// compactPendingRunIndex holds pending runs compactly, without a pointer per run, so the
// garbage collector does not scan them. It is a two-level B-tree ordered by ID. IDs
// ascend with time, so loading and enqueueing append, and draining frees whole pages.
type compactPendingRunIndex struct {
	pages []*packedRunPage // sorted and disjoint; none is empty
	buf   []byte           // scratch space of put
}

// A packedRunPage holds up to packedPageRuns runs with consecutive IDs.
type packedRunPage struct {
	runs    []packedRun // sorted by ID
	specs   []*Spec
	extra   []byte // append-only, because unpacked inputs alias it
	garbage int    // runs removed or overwritten since specs and extra were built
}

// packedPageRuns is the number of runs per page, chosen to fill a Go allocator size class.
const packedPageRuns = 256

// A packedRun is a pending run stored compactly. Its variable-length and optional
// fields are in [packedRunPage.extra], as one MessagePack (msgp) binary value that
// holds, in order:
//
//	tenant                    msgp string, if hasTemplate
//	input                     msgp binary, omitted if evicted from memory
//	key                       msgp string
//	flags                     1 byte                  ┐
//	checkpoint's payloadRef   if packedCheckpoint     │ omitted if
//	error's gap and offset    if packedErrorGap       │ all are zero
//	attemptRefs               if packedAttemptRefs    │
//	remaining fields          msgp Run                ┘
type packedRun struct {
	id           RunID
	due, created int64
	input        payloadRef // zero unless the input is evicted
	extra        uint32     // 1 + offset in packedRunPage.extra, or 0
	spec         uint16     // index in packedRunPage.specs
	clock        Clock
	hasTemplate  bool // its spec lacks the tenant; see [packedRunPage.templateOf]
}

// Flags of a [packedRun].
const (
	packedCheckpoint = 1 << iota
	packedErrorGap
	packedAttemptRefs
	packedSameLease // the first attempt omits the fields that equal the run's
)

// zeroRunBytes is the encoded length of a run that has no optional fields.
var zeroRunBytes = len(appendRemainingFields(nil, new(Run)))

// packable reports whether a pending run can be held in encoded form. Workflows and
// steps cannot, because encoding would lose their links to the [stepIndex].
func (r *Run) packable() bool { return r.Step == nil && r.Steps() == nil }

// search returns the page and index of a run, or where to insert it.
func (t *compactPendingRunIndex) search(id RunID) (page, at int, found bool) {
	if len(t.pages) == 0 {
		return 0, 0, false
	}
	page = len(t.pages) - 1
	runs := t.pages[page].runs
	if runs[len(runs)-1].id.Compare(id) < 0 { // fast path for new runs
		return page, len(runs), false
	}

	page = sort.Search(page, func(i int) bool { return t.pages[i+1].runs[0].id.Compare(id) > 0 })
	runs = t.pages[page].runs
	at, found = sort.Find(len(runs), func(i int) int { return id.Compare(runs[i].id) })
	return page, at, found
}

// get returns a new copy of a run, or nil.
func (t *compactPendingRunIndex) get(id RunID) *Run {
	page, at, found := t.search(id)
	if !found {
		return nil
	}
	r := new(Run)
	t.pages[page].unpack(at, r)
	return r
}

// put adds or overwrites a run. It does not retain r. rareTenant means that few runs can share its spec.
func (t *compactPendingRunIndex) put(r *Run, rareTenant bool) {
	page, at, found := t.search(r.ID)
	switch {
	case found:
	case len(t.pages) == 0 || at == packedPageRuns && page == len(t.pages)-1:
		page, at = len(t.pages), 0
		t.pages = append(t.pages, &packedRunPage{runs: make([]packedRun, 0, packedPageRuns)})
	case len(t.pages[page].runs) == packedPageRuns:
		full := t.pages[page]
		t.pages = slices.Replace(t.pages, page, page+1, full.copyRange(0, packedPageRuns/2), full.copyRange(packedPageRuns/2, packedPageRuns))
		page, at, _ = t.search(r.ID)
	}

	c := packedRun{id: r.ID, due: r.Due, created: r.Created, clock: r.Clock}
	if isPlaceholder(r.Input) {
		c.input = r.inputRef
	}
	p, spec, extra := t.pages[page], r.Spec, t.encodeExtra(r)
	if rareTenant {
		if template := p.templateOf(spec); template != nil {
			var buf [64]byte
			t.buf = slices.Insert(t.buf[:len(extra)], 0, msgp.AppendString(buf[:0], spec.Tenant)...)
			spec, extra, c.hasTemplate = template, t.buf, true
		}
	}
	if p.garbage > 0 && len(extra) > 0 && len(p.extra)+msgp.BytesPrefixSize+len(extra) > cap(p.extra) {
		p = p.copyRange(0, len(p.runs)) // growing would let each retry's old versions double the page
		t.pages[page] = p
	}
	p.link(&c, spec, extra)
	if found {
		p.runs[at] = c
		t.addGarbage(page)
	} else {
		p.runs = slices.Insert(p.runs, at, c)
	}
}

// encodeExtra encodes the run fields that a packedRun lacks, or returns nil if they
// are all zero. The result is a prefix of t.buf.
func (t *compactPendingRunIndex) encodeExtra(r *Run) []byte {
	input := r.Input
	if isPlaceholder(input) {
		input = nil
	}
	b := msgp.AppendString(msgp.AppendBytes(t.buf[:0], input), r.Key)
	head := len(b)
	if r.hasOnlyBasicFields() { // most of a backlog
		t.buf = b
		if len(input)+len(r.Key) == 0 {
			return nil
		}
		return b
	}

	rest := *r
	rest.Spec, rest.Input, rest.Key, rest.Due, rest.Created, rest.Clock = nil, nil, "", 0, 0, 0
	if b = append(b, 0); isPlaceholder(r.checkpoint()) || r.More.failuresEvicted() {
		rest.More = r.cloneMore()
		b = appendEvictedRefs(b, &rest)
	}
	t.buf = appendRemainingFields(b, &rest)

	switch {
	case len(t.buf)-len(b) > zeroRunBytes:
		return t.buf
	case len(input)+len(r.Key) > 0:
		return t.buf[:head]
	}
	return nil
}

// hasOnlyBasicFields reports whether all stored fields of r are zero, except for those of a
// [packedRun], Input and Key.
func (r *Run) hasOnlyBasicFields() bool {
	numbers := uint64(r.State) | uint64(r.Place) | uint64(r.Started|r.Finished) | r.Fence | r.Session | r.Gen | r.Index |
		uint64(r.Attempt|r.Failures|r.Crashes|r.Interrupts|r.Snoozes)
	return numbers == 0 && !r.Asked && r.Worker == "" && r.Step == nil && r.More == nil
}

// appendEvictedRefs appends what identifies the evicted parts of r.More, and sets their
// flags in the last byte of b. It clears the fields of r.More that need no encoding.
func appendEvictedRefs(b []byte, r *Run) []byte {
	flags, m := len(b)-1, r.More
	if isPlaceholder(m.Checkpoint) {
		b[flags] |= packedCheckpoint
		b, m.Checkpoint = appendRef(b, r.checkpointRef), nil
	}
	if m.errorEvicted() {
		b[flags] |= packedErrorGap
		b = binary.AppendUvarint(appendRef(b, m.evicted.gap), uint64(m.evicted.gapAt))
	}

	refs, _ := m.splitAttempts()
	if len(refs) == 0 {
		return b
	}
	b[flags] |= packedAttemptRefs
	b = append(b, byte(len(refs)))
	for _, p := range refs {
		b = append(appendRef(b, payloadRef{p.textBytes, p.checksum}), byte(p.outcome))
	}
	if a := m.Attempts[0]; a.Number == r.Attempt && a.Fence == r.Fence && a.Session == r.Session && a.Worker == r.Worker && a.Started == r.Started {
		b[flags] |= packedSameLease
		a.Number, a.Fence, a.Session, a.Worker, a.Started = 0, 0, 0, "", 0
		m.Attempts = append([]Attempt{a}, m.Attempts[1:]...)
	}
	return b
}

func appendRef(b []byte, p payloadRef) []byte {
	return binary.LittleEndian.AppendUint32(binary.AppendUvarint(b, uint64(p.size)), p.checksum)
}

func readRef(b []byte) (payloadRef, []byte) {
	size, n := binary.Uvarint(b)
	return payloadRef{uint32(size), binary.LittleEndian.Uint32(b[n:])}, b[n+4:]
}

// appendRemainingFields encodes r without its first two fields, ID and Spec, which the
// codec never omits.
func appendRemainingFields(b []byte, r *Run) []byte {
	all := mustEncode(r.MarshalMsg(b))
	fields, rest, err := msgp.ReadMapHeaderBytes(all[len(b):])
	for i := 0; i < 4 && err == nil; i++ { // two keys and two values
		rest, err = msgp.Skip(rest)
	}
	checkPacking(err)
	return append(msgp.AppendMapHeader(all[:len(b)], fields-2), rest...)
}

func (t *compactPendingRunIndex) remove(id RunID) {
	if page, at, found := t.search(id); found {
		p := t.pages[page]
		p.runs = slices.Delete(p.runs, at, at+1)
		t.addGarbage(page)
	}
}

// addGarbage notes that a run in the page was removed or overwritten, and compacts the
// page once such runs outnumber the remaining ones.
func (t *compactPendingRunIndex) addGarbage(page int) {
	p := t.pages[page]
	switch p.garbage++; {
	case len(p.runs) == 0:
		t.pages = slices.Delete(t.pages, page, page+1)
	case p.garbage > len(p.runs):
		t.pages[page] = p.copyRange(0, len(p.runs))
	}
}

// appendAfter appends up to one page of the run IDs above id, in ascending order.
func (t *compactPendingRunIndex) appendAfter(ids []RunID, id RunID) []RunID {
	page, at, found := t.search(id)
	if found {
		at++
	}
	if page < len(t.pages) && at == len(t.pages[page].runs) {
		page, at = page+1, 0
	}
	for ; page < len(t.pages) && at < len(t.pages[page].runs); at++ {
		ids = append(ids, t.pages[page].runs[at].id)
	}
	return ids
}

// appendBefore appends up to one page of the run IDs below id, in descending order.
func (t *compactPendingRunIndex) appendBefore(ids []RunID, id RunID) []RunID {
	page, at, _ := t.search(id)
	if at == 0 && page > 0 {
		page, at = page-1, len(t.pages[page-1].runs)
	}
	for ; at > 0; at-- {
		ids = append(ids, t.pages[page].runs[at-1].id)
	}
	return ids
}

// link stores spec and extra in the page, and records their positions in the run c.
func (p *packedRunPage) link(c *packedRun, spec *Spec, extra []byte) {
	at := slices.Index(p.specs, spec)
	if at < 0 {
		at, p.specs = len(p.specs), append(p.specs, spec)
	}
	c.spec, c.extra = uint16(at), 0
	if len(extra) > 0 {
		c.extra = uint32(len(p.extra)) + 1
		p.extra = append(msgp.AppendBytesHeader(p.extra, uint32(len(extra))), extra...)
	}
}

func (p *packedRunPage) extraOf(c *packedRun) []byte {
	if c.extra == 0 {
		return nil
	}
	extra, _, err := msgp.ReadBytesZC(p.extra[c.extra-1:])
	checkPacking(err)
	return extra
}

func (p *packedRunPage) copyRange(from, to int) *packedRunPage {
	n, size := &packedRunPage{runs: slices.Clone(p.runs[from:to])}, 0
	for i := range n.runs {
		if extra := p.extraOf(&n.runs[i]); extra != nil {
			size += msgp.BytesPrefixSize + len(extra)
		}
	}
	n.extra = slices.Grow(n.extra, size+size/16) // with room for some overwrites
	for i := range n.runs {
		c := &n.runs[i]
		n.link(c, p.specs[c.spec], p.extraOf(c))
	}
	return n
}

func (p *packedRunPage) unpack(at int, r *Run) {
	c := &p.runs[at]
	*r = Run{}
	spec, extra := p.specs[c.spec], p.extraOf(c)
	if c.hasTemplate {
		tenant, rest, err := msgp.ReadStringBytes(extra)
		checkPacking(err)
		spec, extra = spec.withTenant(tenant), rest
	}
	if len(extra) > 0 {
		decodeExtra(extra, r)
	}
	r.ID, r.Spec, r.Due, r.Created, r.Clock = c.id, spec, c.due, c.created, c.clock
	if c.input.size > 0 {
		r.Input, r.inputRef = placeholder, c.input
	}
}

func decodeExtra(b []byte, r *Run) {
	input, b, err := msgp.ReadBytesZC(b)
	checkPacking(err)
	key, b, err := msgp.ReadStringBytes(b)
	checkPacking(err)

	if len(b) > 0 {
		decodeRemainingFields(b[0], b[1:], r)
	}
	r.Input, r.Key = nilIfEmpty(slices.Clip(input)), key
}

func decodeRemainingFields(flags byte, b []byte, r *Run) {
	var failures evictedFailures
	if flags&packedCheckpoint != 0 {
		r.checkpointRef, b = readRef(b)
	}
	if flags&packedErrorGap != 0 {
		failures.gap, b = readRef(b)
		at, n := binary.Uvarint(b)
		failures.gapAt, b = uint32(at), b[n:]
	}
	if flags&packedAttemptRefs != 0 {
		failures.attempts, b = make([]attemptRef, b[0]), b[1:]
		for i := range failures.attempts {
			p, rest := readRef(b)
			failures.attempts[i], b = attemptRef{textBytes: p.size, checksum: p.checksum, outcome: Outcome(rest[0])}, rest[1:]
		}
	}
	_, err := r.UnmarshalMsg(b)
	checkPacking(err)

	if flags&packedCheckpoint != 0 {
		r.More.Checkpoint = placeholder
	}
	if flags&(packedErrorGap|packedAttemptRefs) != 0 {
		failures.shortError = r.More.Error
		r.More.evicted = new(failures)
	}
	if flags&packedSameLease != 0 {
		a := &r.More.Attempts[0]
		a.Number, a.Fence, a.Session, a.Worker, a.Started = r.Attempt, r.Fence, r.Session, r.Worker, r.Started
	}
}

// checkPacking panics if err is not nil. Packed runs stay in memory, so errors are bugs.
func checkPacking(err error) {
	if err != nil {
		panic("store: packed run: " + err.Error())
	}
}
