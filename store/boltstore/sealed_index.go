package boltstore

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/escapement-go/scheduler/store"
)

// A sealed file has an inverted index from terms to frames. A term is a 32-bit hash of a
// searchable value of a run, such as its task or one pair of its Meta. A posting is a term and
// a frame number, in 6 big-endian bytes. The sorted postings are divided into pages by term, so
// a search reads one page for each of its terms. Before that, a Bloom filter of the terms
// rules out most files without a read.
const (
	postingSize     = 6
	postingsPerPage = 512 // on average
	maxFrames       = 1 << 16
)

// termOf returns the term for a hash of the kind used by [blockSkipFilter].
func termOf(hash uint64) uint32 { return uint32(mix(hash) >> 32) }

func mix(h uint64) uint64 {
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return (h ^ h>>29) * 0xbf58476d1ce4e5b9
}

func newPosting(hash uint64, frame int) uint64 { return uint64(termOf(hash))<<16 | uint64(frame) }

func postingTerm(p uint64) uint32 { return uint32(p >> 16) }

func appendPosting(b []byte, p uint64) []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(b, postingTerm(p)), uint16(p))
}

func pageOf(term uint32, pages int) int { return int(uint64(term) * uint64(pages) >> 32) }

// appendFramesOf appends the frames that a posting page lists for term.
func appendFramesOf(frames []int, page []byte, term uint32) []int {
	n := len(page) / postingSize
	termAt := func(i int) uint32 { return binary.BigEndian.Uint32(page[i*postingSize:]) }
	for i := sort.Search(n, func(i int) bool { return termAt(i) >= term }); i < n && termAt(i) == term; i++ {
		frames = append(frames, int(binary.BigEndian.Uint16(page[i*postingSize+4:])))
	}
	return frames
}

// The Bloom filters of a whole file give 0.4% false positives.
const (
	fileFilterBits   = 12 // per element
	fileFilterProbes = 6
)

func appendFileFilter(b []byte, elements []uint64) []byte {
	at := len(b)
	b = append(b, make([]byte, len(elements)*fileFilterBits/8+8)...)
	filter := b[at:]
	for _, e := range elements {
		h := mix(e)
		for i := range uint32(fileFilterProbes) {
			bit := probe(filter, h, i)
			filter[bit/8] |= 1 << (bit % 8)
		}
	}
	return b
}

func fileFilterHas(filter []byte, element uint64) bool {
	h := mix(element)
	for i := range uint32(fileFilterProbes) {
		if bit := probe(filter, h, i); len(filter) > 0 && filter[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

func probe(filter []byte, h uint64, i uint32) uint64 {
	return uint64(uint32(h>>32)+i*uint32(h)) * uint64(len(filter)*8) >> 32
}

// A termReader extracts the searchable values of stored runs, reusing its buffers.
type termReader struct {
	reader runReader
	run    store.Run
	more   store.RunMore
	hashes []uint64
	recent [256]uint64 // postings, by their term's low byte
}

// decode returns the record of p, which is valid until the next call.
func (t *termReader) decode(path string, p *encodedRun) (*store.Run, error) {
	if p.run != nil {
		return p.run, nil
	}
	t.more = store.RunMore{Meta: t.more.Meta[:0]}
	t.run = store.Run{Input: t.run.Input[:0], More: &t.more}
	return &t.run, t.reader.readInto(&t.run, path, p)
}

// of returns the hashes that [compiledRunQuery.terms] may look for in r. They are valid
// until the next call.
func (t *termReader) of(r *store.Run, brief store.Brief) []uint64 {
	h := append(t.hashes[:0], nameHash(taskName, r.Spec.Task), nameHash(queueName, r.Spec.Queue), nameHash(tenantName, r.Spec.Tenant))
	if brief.Failed {
		h = append(h, causeHash(r.Cause()))
	}
	if r.Step != nil {
		h = append(h, nameHash(parentName, r.Step.Parent[:]))
	}
	if r.Key != "" {
		h = append(h, nameHash(keyName, r.Key))
	}
	if more := r.More; more != nil {
		if more.Unique != "" {
			h = append(h, nameHash(uniqueName, more.Unique))
		}
		if more.Schedule != "" {
			h = append(h, nameHash(scheduleName, more.Schedule))
		}
		for _, pair := range more.Meta {
			h = append(h, pairHash(pair))
		}
	}
	t.hashes = h
	return h
}

// repeats reports whether it has recently been called with the same posting.
func (t *termReader) repeats(posting uint64) bool {
	slot := &t.recent[byte(postingTerm(posting))]
	seen := *slot == posting+1 // zero is an empty slot
	*slot = posting + 1
	return seen
}

// terms returns the query's conditions on indexed values. A matching run has at least one
// hash of each list. The lists that are likely to match the fewest runs come first.
func (q *compiledRunQuery) terms() (lists [][]uint64) {
	for _, h := range slices.Concat(q.keys, q.meta, q.names, q.schedule) {
		lists = append(lists, []uint64{h})
	}
	return append(lists, q.anyNames...)
}

// candidateFrames returns, in ascending order, the frames of f that may have a run that
// matches q, whose terms are given.
func (d *sealedDir) candidateFrames(f *sealedFile, t *sealedTable, q *compiledRunQuery, terms [][]uint64) ([]int, error) {
	if len(terms) > 0 {
		filter, err := d.cachedSection(f, t, t.termFilter())
		if err != nil {
			return nil, err
		}
		for _, hashes := range terms {
			if !slices.ContainsFunc(hashes, func(h uint64) bool { return fileFilterHas(filter, uint64(termOf(h))) }) {
				return nil, nil
			}
		}
	}

	var frames []int
	for i, frame := range t.frames {
		if (q.states == 0 || q.states&frame.states != 0) && q.longest <= frame.longest {
			frames = append(frames, i)
		}
	}
	for _, hashes := range terms {
		if len(frames) == 0 {
			break
		}
		var listed []int
		for _, h := range hashes {
			page, err := d.readSection(f, t, len(t.frames)+pageOf(termOf(h), t.pages))
			if err != nil {
				return nil, err
			}
			listed = appendFramesOf(listed, page, termOf(h))
		}
		slices.Sort(listed)
		frames = slices.DeleteFunc(frames, func(i int) bool {
			_, found := slices.BinarySearch(listed, i)
			return !found
		})
	}
	return frames, nil
}
