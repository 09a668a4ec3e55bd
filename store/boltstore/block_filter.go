package boltstore

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// A blockSkipFilter summarizes a block of runs so that scans can skip it. It may give
// false positives but never false negatives. It has its own checksum, because the
// rest of a skipped block is not read:
//
//	crc32c of the block's key and the following   4 bytes
//	possible run states                           2 bytes
//	longest duration, see store.BinOf             2 bytes
//	Bloom filter of names and causes              20 bytes
//	Bloom filter of schedules                     8 bytes
//	length of the next field, 0 or 96             1 byte
//	Bloom filter of the runs' Meta
type blockSkipFilter struct {
	states    store.States
	longest   uint16
	names     [namesSize]byte // tasks, queues, tenants, parents and causes
	schedules [schedulesSize]byte
	meta      []byte // nil if no run has metadata
}

// Sizes in bytes of the parts of a [blockSkipFilter]. Schedule IDs have their own Bloom
// filter: an ID that collided with a common task or queue name would match every block.
const (
	filterSumSize = 4
	namesSize     = 20
	schedulesSize = 8
	filterSize    = filterSumSize + 2 + 2 + namesSize + schedulesSize + 1
	metaSize      = 96
)

// Tags that make, for example, a task and a queue of the same name hash differently.
const (
	taskName = iota
	queueName
	tenantName
	scheduleName
	parentName
	causeName
	keyName    // only in the index of a sealed file
	uniqueName // likewise
)

// nameHash hashes a name for a Bloom filter. kind separates tasks, queues and so on.
func nameHash[T ~string | ~[]byte](kind uint64, name T) uint64 {
	return (xxhash.Sum64String(string(name)) + kind) * 0x9e3779b97f4a7c15
}

func causeHash(c store.Cause) uint64 { return uint64(c) ^ causeName }

func pairHash(p store.Pair) uint64 {
	return xxhash.Sum64String(p.Key)*0x9e3779b97f4a7c15 + xxhash.Sum64String(p.Value)
}

func bloomAdd(filter []byte, hash uint64) {
	bits := uint32(len(filter)) * 8
	a, b := uint32(hash)%bits, uint32(hash>>32)%bits
	filter[a/8] |= 1 << (a % 8)
	filter[b/8] |= 1 << (b % 8)
}

func bloomHas(filter []byte, hash uint64) bool {
	bits := uint32(len(filter)) * 8
	a, b := uint32(hash)%bits, uint32(hash>>32)%bits
	return filter[a/8]&(1<<(a%8)) != 0 && filter[b/8]&(1<<(b%8)) != 0
}

// add records a run's searchable fields. addSpec records its task, queue and tenant.
func (f *blockSkipFilter) add(p *encodedRun) {
	f.states |= p.brief.Phases()
	if p.brief.State.Final() {
		f.longest = max(f.longest, store.BinOf(p.brief.When))
	}

	if p.cause != 0 {
		bloomAdd(f.names[:], causeHash(p.cause))
	}

	r := p.run
	if r.Step != nil {
		bloomAdd(f.names[:], nameHash(parentName, r.Step.Parent[:]))
	}

	if r.More == nil {
		return
	}
	if r.More.Schedule != "" {
		bloomAdd(f.schedules[:], nameHash(scheduleName, r.More.Schedule))
	}
	for _, p := range r.More.Meta {
		if f.meta == nil {
			f.meta = make([]byte, metaSize)
		}
		bloomAdd(f.meta, pairHash(p))
	}
}

func (f *blockSkipFilter) addSpec(s *store.Spec) {
	bloomAdd(f.names[:], nameHash(taskName, s.Task))
	bloomAdd(f.names[:], nameHash(queueName, s.Queue))
	bloomAdd(f.names[:], nameHash(tenantName, s.Tenant))
}

func (f *blockSkipFilter) merge(o *blockSkipFilter) {
	f.states |= o.states
	f.longest = max(f.longest, o.longest)
	for i, b := range o.names {
		f.names[i] |= b
	}
	for i, b := range o.schedules {
		f.schedules[i] |= b
	}

	if o.meta == nil {
		return
	}
	if f.meta == nil {
		f.meta = make([]byte, metaSize)
	}
	for i, b := range o.meta {
		f.meta[i] |= b
	}
}

func (f *blockSkipFilter) append(b, key []byte) []byte {
	at := len(b)
	b = append(b, 0, 0, 0, 0)
	b = binary.LittleEndian.AppendUint16(b, uint16(f.states))
	b = binary.LittleEndian.AppendUint16(b, f.longest)
	b = append(b, f.names[:]...)
	b = append(b, f.schedules[:]...)
	b = append(b, byte(len(f.meta)))
	b = append(b, f.meta...)
	binary.LittleEndian.PutUint32(b[at:], filterChecksum(key, b[at:]))
	return b
}

func filterChecksum(key, filter []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, filter[filterSumSize:])
}

// cutFilter decodes the Bloom filter at the start of a block of runs and returns
// the remaining bytes. The result aliases body.
func cutFilter(body []byte) (m blockSkipFilter, rest []byte, err error) {
	if len(body) < filterSize || len(body) < filterSize+int(body[filterSize-1]) {
		return blockSkipFilter{}, nil, errMalformedBlock
	}
	m.states = store.States(binary.LittleEndian.Uint16(body[4:]))
	m.longest = binary.LittleEndian.Uint16(body[6:])
	copy(m.names[:], body[8:])
	copy(m.schedules[:], body[8+namesSize:])
	if n := int(body[filterSize-1]); n > 0 {
		m.meta = body[filterSize : filterSize+n : filterSize+n]
	}
	return m, body[filterSize+len(m.meta):], nil
}

// A compiledRunQuery is a run query compiled for matching against a [blockSkipFilter].
type compiledRunQuery struct {
	states   store.States // 0: any
	longest  uint16
	names    []uint64   // all must match
	anyNames [][]uint64 // one of each list must match
	schedule []uint64   // one at most
	meta     []uint64   // all must match

	// Block filters do not cover concurrency keys and unique keys.
	keys     []uint64 // all must match
	keyBytes [][]byte
}

func newCompiledRunQuery(q *store.Query) *compiledRunQuery {
	s := &compiledRunQuery{states: q.States}
	if q.Retrying {
		s.states |= ^store.Final
	}
	if q.Took > 0 {
		s.longest = store.BinOf(q.Took)
	}
	if q.Schedule != "" {
		s.schedule = []uint64{nameHash(scheduleName, q.Schedule)}
	}
	if !q.Parent.IsZero() {
		s.names = append(s.names, nameHash(parentName, q.Parent[:]))
	}
	if q.Cause != 0 {
		s.names = append(s.names, causeHash(q.Cause))
	}

	for kind, list := range [][]string{taskName: q.Tasks, queueName: q.Queues, tenantName: q.Tenants} {
		var hashes []uint64
		for _, name := range list {
			hashes = append(hashes, nameHash(uint64(kind), name))
		}
		if hashes != nil {
			s.anyNames = append(s.anyNames, hashes)
		}
	}

	for kind, key := range map[uint64]string{keyName: q.Key, uniqueName: q.Unique} {
		if key != "" {
			s.keys, s.keyBytes = append(s.keys, nameHash(kind, key)), append(s.keyBytes, []byte(key))
		}
	}
	for _, p := range q.Meta {
		s.meta = append(s.meta, pairHash(p))
	}
	return s
}

// mayMatchBlock reports whether the Bloom filter in row allows any of its runs to match
// the query. It is true for a corrupt filter, so that reading the row reports the error.
func (q *compiledRunQuery) mayMatchBlock(key, row []byte) bool {
	m := encodedFilter(row)
	return m == nil || q.mayMatchFilter(m[filterSumSize:]) || binary.LittleEndian.Uint32(m) != filterChecksum(key, m)
}

// encodedFilter returns the encoded [blockSkipFilter] of a block of runs, or nil if truncated.
func encodedFilter(row []byte) []byte {
	if len(row) < rowHeader+filterSize {
		return nil
	}
	m := row[rowHeader:]
	return m[:min(filterSize+int(m[filterSize-1]), len(m))]
}

// mayMatchFilter reports whether a block of runs may match the query, given its encoded
// [blockSkipFilter] without the checksum.
func (q *compiledRunQuery) mayMatchFilter(m []byte) bool {
	const fixed = filterSize - filterSumSize // offset of the Meta filter
	names, schedules, meta := m[4:4+namesSize], m[4+namesSize:fixed-1], m[fixed:]
	if q.states != 0 && q.states&store.States(binary.LittleEndian.Uint16(m)) == 0 ||
		q.longest > binary.LittleEndian.Uint16(m[2:]) ||
		!bloomHasAll(names, q.names) || !bloomHasAll(schedules, q.schedule) || !bloomHasAll(meta, q.meta) {
		return false
	}
	for _, hashes := range q.anyNames {
		if !bloomHasAny(names, hashes) {
			return false
		}
	}
	return true
}

// mayHaveKeys reports whether an encoded run or block contains the query's keys.
func (q *compiledRunQuery) mayHaveKeys(body []byte) bool {
	for _, key := range q.keyBytes {
		if !bytes.Contains(body, key) {
			return false
		}
	}
	return true
}

func bloomHasAll(filter []byte, hashes []uint64) bool {
	for _, h := range hashes {
		if len(filter) == 0 || !bloomHas(filter, h) {
			return false
		}
	}
	return true
}

func bloomHasAny(filter []byte, hashes []uint64) bool {
	for _, h := range hashes {
		if bloomHas(filter, h) {
			return true
		}
	}
	return false
}
