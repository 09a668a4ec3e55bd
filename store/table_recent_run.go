package store

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// recentRunIDs records the IDs of recently enqueued or retried runs, to detect
// commands that are based on a stale read.
//
// [State.Apply] never reads finished runs from disk. A command's sender reads them, for
// example to check that an ID is unused, and puts the log index of that read in the
// command. The read is stale if the ID was recorded here at a later index. Generated
// IDs are recorded too, because a caller may reuse one when it retries an enqueue.
//
// IDs are stored in pages, oldest first, so a flush writes only the newest pages. A
// lookup visits only the pages newer than the command's index, usually one.
type recentRunIDs struct {
	*stateMachineContext
	pages []*recentRunIDPage
}

// A recentRunIDPage is a page of recent run IDs with a Bloom filter for lookups.
type recentRunIDPage struct {
	Arrivals
	flushed  int                        // number of runs already flushed
	filter   [pageRuns * 16 / 64]uint64 // a Bloom filter of the runs, with two bits each
	inFilter int                        // number of runs in filter, which is filled lazily
	newest   uint64                     // upper bound on the [idPrefix] of runs in this and older pages
}

const (
	pageRuns = 128  // runs per page
	maxPages = 2048 // 262,144 runs in 5 MiB, plus up to about 4 MiB each for Entries and MergedInto
)

func (r *recentRunIDs) add(id RunID) {
	n := len(r.pages)
	if n == 0 || len(r.pages[n-1].Runs) == pageRuns {
		next := &recentRunIDPage{}
		if n > 0 {
			next.Number, next.newest = r.pages[n-1].Number+1, r.pages[n-1].newest
		}
		next.Runs = make([]RunID, 0, pageRuns)
		r.pages = append(r.pages, next)
		n++
	}

	r.pages[n-1].add(id, r.meta.Index)

	// Evicting a page invalidates reads older than its last entry.
	if n > maxPages {
		oldest := r.pages[0]
		r.meta.Forgotten = oldest.lastIndex()
		r.dirty.Arrivals[oldest.Number] = nil
		r.pages[0] = nil
		r.pages = r.pages[1:]
	}
}

// addMerged records that a debounced enqueue request updated an existing run instead of
// creating one. The call argument is the request's run ID, and run is the existing
// run's.
func (r *recentRunIDs) addMerged(call, run RunID) {
	r.add(call)
	p := r.pages[len(r.pages)-1]
	p.MergedInto = append(p.MergedInto, make([]RunID, len(p.Runs)-len(p.MergedInto))...)
	p.MergedInto[len(p.Runs)-1] = run
}

// runOf returns the ID of the run that an already applied enqueue call created, or of
// the existing run that debouncing merged the call into.
func (r *recentRunIDs) runOf(call *NewRun) RunID {
	if call.Debounce == nil || call.Exists {
		return call.ID
	}
	for _, p := range slices.Backward(r.pages) {
		if p.newest < idPrefix(call.ID) {
			break
		}
		if len(p.MergedInto) == 0 || !p.mayContain(call.ID) {
			continue
		}
		if i := slices.Index(p.Runs[:len(p.MergedInto)], call.ID); i >= 0 {
			return cmp.Or(p.MergedInto[i], call.ID)
		}
	}
	return call.ID
}

// addedAfter reports whether the run was enqueued or retried after the given log index.
// Old records are discarded, so false is reliable only if index >= [Meta.Forgotten].
func (r *recentRunIDs) addedAfter(id RunID, index uint64) bool {
	for _, p := range slices.Backward(r.pages) {
		if p.lastIndex() <= index || p.newest < idPrefix(id) {
			return false
		}
		if p.mayContain(id) && p.addedAfter(id, index) {
			return true
		}
	}
	return false
}

func (r *recentRunIDs) addToFlush(f *Flush) {
	for _, p := range slices.Backward(r.pages) {
		if p.flushed == len(p.Runs) {
			return
		}
		rec := p.Arrivals // later appends are not visible in this copy
		f.Arrivals[p.Number] = &rec
		p.flushed = len(p.Runs)
	}
}

func (r *recentRunIDs) load(pages []*Arrivals) {
	slices.SortFunc(pages, func(a, b *Arrivals) int { return cmp.Compare(a.Number, b.Number) })
	var newest uint64
	for _, rec := range pages {
		for _, id := range rec.Runs {
			newest = max(newest, idPrefix(id))
		}
		r.pages = append(r.pages, &recentRunIDPage{Arrivals: *rec, flushed: len(rec.Runs), newest: newest})
	}
}

func (p *recentRunIDPage) add(id RunID, index uint64) {
	if n := len(p.Entries); n == 0 || p.Entries[n-1].Index != index {
		p.Entries = append(p.Entries, Arrived{Index: index})
	}
	p.Entries[len(p.Entries)-1].Runs++
	p.Runs = append(p.Runs, id)
	p.newest = max(p.newest, idPrefix(id))
}

// idPrefix returns the first half of a run ID, which increases with its creation time.
func idPrefix(id RunID) uint64 { return binary.BigEndian.Uint64(id[:8]) }

func (p *recentRunIDPage) lastIndex() uint64 { return p.Entries[len(p.Entries)-1].Index }

func (p *recentRunIDPage) addedAfter(id RunID, index uint64) bool {
	end := len(p.Runs)
	for _, e := range slices.Backward(p.Entries) {
		if e.Index <= index {
			return false
		}
		from := end - int(e.Runs)
		if slices.Contains(p.Runs[from:end], id) {
			return true
		}
		end = from
	}
	return false
}

func (p *recentRunIDPage) mayContain(id RunID) bool {
	for ; p.inFilter < len(p.Runs); p.inFilter++ {
		a, b := filterBits(p.Runs[p.inFilter])
		p.filter[a/64] |= 1 << (a % 64)
		p.filter[b/64] |= 1 << (b % 64)
	}
	a, b := filterBits(id)
	return p.filter[a/64]>>(a%64)&(p.filter[b/64]>>(b%64))&1 != 0
}

// filterBits returns a run's two Bloom filter bits. It hashes the whole ID, because
// caller-chosen IDs may have little entropy.
func filterBits(id RunID) (a, b uint64) {
	const odd = 0x9e3779b97f4a7c15
	h := (binary.LittleEndian.Uint64(id[:8])*odd ^ binary.LittleEndian.Uint64(id[8:])) * odd
	h = (h ^ h>>32) * odd
	return h >> 32 % (pageRuns * 16), h >> 48 % (pageRuns * 16)
}
