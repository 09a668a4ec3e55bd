package boltstore

import (
	"bytes"
	"slices"

	"go.etcd.io/bbolt"
)

// A sealedCursor is the position of a [blockCursor] within a sealed file.
type sealedCursor struct {
	file   *sealedFile
	table  *sealedTable  // nil until the file is first read
	frames []int         // remaining candidates, consumed from the end
	blocks []sealedBlock // rest of the open frame, consumed from the end
}

// fileOpenCost is the number of blocks whose filters can be checked in about the time
// that reading the index of a sealed file takes.
const fileOpenCost = 32

// addSealedCursors adds the sealed files of the segment at path to the scan. A file is read
// only once the scan reaches its range.
func (s *runScanner) addSealedCursors(tx *bbolt.Tx, path string, bound []byte) {
	for f, err := range sealedFilesAt(tx, path) {
		if err != nil {
			s.reportOnce(path, err)
			continue
		}
		if bytes.Compare(f.first[:], bound) >= 0 || bytes.Compare(f.last[:], s.low) < 0 || s.filter.states != 0 && s.filter.states&f.states == 0 {
			continue
		}

		if s.files.isCorrupt(f.id) && s.countsRuleOut(tx, f) {
			continue
		}

		p := &blockCursor{path: sealedBucket, key: f.first[:], bound: bound, sealed: &sealedCursor{file: f}}
		if bytes.Compare(f.last[:], bound) < 0 {
			p.bound = append(f.last[:], 0)
		}
		at, _ := slices.BinarySearchFunc(s.waiting, p, func(a, b *blockCursor) int { return bytes.Compare(a.bound, b.bound) })
		s.waiting = slices.Insert(s.waiting, at, p)
	}
}

// countsRuleOut reports whether the counts that state.db has for f show that none of its
// runs match. They omit stream pages.
func (s *runScanner) countsRuleOut(tx *bbolt.Tx, f *sealedFile) bool {
	tally := readStoredTally(tx, f, s.q.Chosen())
	for g := range tally {
		if s.q.OfGroup(&g) {
			return false
		}
	}
	return tally != nil && !s.q.StreamPages
}

// reportOnce adds err to the results, unless the scan has already reported one for source.
// Every transaction of a scan would otherwise repeat it.
func (s *runScanner) reportOnce(source string, err error) {
	if !slices.Contains(s.unreadable, source) {
		s.unreadable = append(s.unreadable, source)
		s.found = append(s.found, runScanResult{err: err})
	}
}

// loadSealedBlock is loadBlock for a sealed file. It skips the frames that the file's index
// rules out and those that are unreadable.
func (s *runScanner) loadSealedBlock(p *blockCursor) {
	c := p.sealed
	if err := s.advanceSealed(p); err != nil {
		s.reportOnce(c.file.id.name(), err)
	}

	if n := len(c.blocks) - 1; n >= 0 {
		b := c.blocks[n]
		if c.blocks = c.blocks[:n]; bytes.Compare(b.key, p.bound) < 0 {
			s.readBlock(p, b.key, b.row)
			p.runs = c.file.withoutTombstones(p.runs)
		}
	}
	if len(c.blocks)+len(c.frames) == 0 || bytes.Compare(p.bound, s.low) <= 0 {
		p.key = nil
	}
}

// advanceSealed takes one step toward p's next block: it reads the index, lowers p.bound to
// the next candidate frame, or reads that frame. Other cursors go first in between, so a scan
// that ends early reads no frame in vain.
func (s *runScanner) advanceSealed(p *blockCursor) (err error) {
	c := p.sealed
	if len(c.blocks) > 0 {
		return nil
	}
	if c.table == nil {
		s.blocks += fileOpenCost
		if c.table, err = s.files.table(c.file); err != nil {
			return err
		}
		c.frames, err = s.files.candidateFrames(c.file, c.table, s.filter, s.terms)
		c.frames = slices.DeleteFunc(c.frames, func(n int) bool { return bytes.Compare(c.table.frames[n].first[:], p.bound) >= 0 })
	}
	if len(c.frames) == 0 {
		return err
	}

	n := c.frames[len(c.frames)-1]
	if n+1 < len(c.table.frames) {
		if end := c.table.frames[n+1].first[:]; bytes.Compare(end, p.bound) < 0 {
			p.bound = end
			return nil
		}
	}
	c.frames = c.frames[:len(c.frames)-1]
	s.bytes += frameBytes.Get() / 4
	if c.blocks, err = s.files.frame(c.file, c.table, n); err != nil {
		p.bound = c.table.frames[n].first[:]
	}
	return err
}
