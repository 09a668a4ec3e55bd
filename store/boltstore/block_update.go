package boltstore

import (
	"bytes"
	"runtime"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// groupBytes is the approximate amount of data packed at a time.
const groupBytes = 256 << 10

// floor moves the cursor to the last key/value pair at or before key and returns
// it, or nil.
func floor(c *bbolt.Cursor, key []byte) (k, row []byte) {
	if k, row = c.Seek(key); k == nil {
		return c.Last()
	}
	if bytes.Equal(k, key) {
		return k, row
	}

	k, row = c.Prev()
	if k == nil { // at the beginning, or at a page that this transaction has emptied
		if first, _ := c.First(); bytes.Compare(first, key) > 0 {
			return nil, nil
		}
		c.Seek(key)
		for k == nil {
			k, row = c.Prev()
		}
	}
	return k, row
}

// findRun returns the run with the given ID, valid for the transaction, or nil.
// Before returning nil, it checks the adjacent database values for corruption; see
// checkNeighbors.
func findRun(b *bbolt.Bucket, path string, id []byte) (*encodedRun, error) {
	c := b.Cursor()
	k, row := floor(c, id)

	if k != nil {
		if run, err := findInBlock(path, k, row, id); run != nil || err != nil {
			return run, err
		}
		k, row = c.Next()
	} else {
		k, row = c.First()
	}

	return nil, checkRow(path, k, row)
}

func searchRun(runs []encodedRun, id []byte) (int, bool) {
	return slices.BinarySearchFunc(runs, id, func(r encodedRun, id []byte) int { return bytes.Compare(r.id, id) })
}

// A runChange writes or deletes a run in one bucket.
type runChange struct {
	id  *store.RunID
	run *store.Run // nil to delete
}

// A runBlockUpdater applies run changes to a bucket. It reads each affected block of
// runs once, merges its changes and writes the result as one or more blocks.
type runBlockUpdater struct {
	rows    *rowArena
	specs   map[*store.Spec][]byte
	old     []encodedRun
	filter  blockSkipFilter // filter of the block in old
	merged  []encodedRun
	scratch []byte // backs the bodies in merged
	blocks  blockWriter
}

// apply writes and deletes runs in a bucket. Their IDs must be strictly ascending.
func (p *runBlockUpdater) apply(t *checksummedBucket, path string, changes []runChange) error {
	for len(changes) > 0 {
		n, err := p.group(t, path, changes)
		if err != nil {
			return err
		}
		changes = changes[n:]
	}
	return nil
}

// group rewrites or creates the block of runs that changes[0] belongs in. It also
// applies the following changes that belong in the same block, up to about
// groupBytes. It returns the number of changes consumed.
func (p *runBlockUpdater) group(t *checksummedBucket, path string, changes []runChange) (n int, err error) {
	first := changes[0].id[:]
	c := t.b.Cursor()
	key, row := floor(c, first)
	var next []byte // key of the following block
	if p.old = p.old[:0]; key == nil {
		next, _ = c.First()
	} else {
		if p.old, err = openBlock(p.old, path, key, row); err != nil {
			return 0, err
		}
		p.filter, _, _ = cutFilter(row[rowHeader:]) // validated by openBlock
		next, _ = c.Next()
	}

	if len(p.old) > 0 && len(row) >= blockBytes/2 && bytes.Compare(first, p.old[len(p.old)-1].id) > 0 {
		p.old = p.old[:0] // full enough: start a new block
	}

	had := len(p.old)
	n, changed, err := p.merge(next, changes)
	if err != nil || !changed {
		return n, err
	}

	// A new first run changes the block's key.
	if had > 0 && (len(p.merged) == 0 || !bytes.Equal(p.merged[0].id, key)) {
		if err := t.delete(key); err != nil {
			return n, err
		}
	}

	t.sum.runs += uint64(len(p.merged) - had) // wraps around to subtract
	return n, p.put(t)
}

// merge combines a block's existing runs (p.old) with changes, and leaves the
// result in p.merged. It stops before next, the first run ID of the following
// block. It returns the number of changes consumed and whether they altered the block.
func (p *runBlockUpdater) merge(next []byte, changes []runChange) (n int, changed bool, err error) {
	p.merged, p.scratch = p.merged[:0], p.scratch[:0]
	old := p.old
	for n < len(changes) && (len(old) > 0 || len(p.scratch) < groupBytes) {
		c := changes[n]
		if next != nil && bytes.Compare(c.id[:], next) >= 0 {
			break
		}

		at, found := searchRun(old, c.id[:])
		p.merged = append(p.merged, old[:at]...)
		if old = old[at:]; found {
			old, changed = old[1:], true
		}
		if c.run != nil {
			if err := p.encode(c.run); err != nil {
				return n, false, err
			}
			changed = true
		}

		n++
	}

	p.merged = append(p.merged, old...)
	return n, changed, nil
}

func (p *runBlockUpdater) encode(r *store.Run) error {
	spec := p.specs[r.Spec]
	if spec == nil {
		var err error
		if spec, err = r.Spec.MarshalMsg(nil); err != nil {
			return err
		}
		p.specs[r.Spec] = spec
	}

	bare := *r
	bare.Spec = nil
	at := len(p.scratch)
	scratch, err := bare.MarshalMsg(p.scratch)
	if err != nil {
		return err
	}
	p.scratch = scratch

	body := scratch[at:len(scratch):len(scratch)]
	packed := encodedRun{id: bodyID(body), spec: spec, body: body, brief: r.Brief(), run: r}
	if packed.brief.Failed {
		packed.cause = r.Cause()
	}
	p.merged = append(p.merged, packed)
	return nil
}

// put writes the runs in p.merged to bucket t, packed into values of about equal size.
func (p *runBlockUpdater) put(t *checksummedBucket) error {
	total := 0
	for i := range p.merged {
		total += p.merged[i].size()
	}
	share := total/(total/blockBytes+1) + 1

	for runs := p.merged; len(runs) > 0; {
		n, size := 0, 0
		var spec []byte
		for n < len(runs) && size < share {
			more := runs[n].size()
			if !bytes.Equal(runs[n].spec, spec) {
				spec = runs[n].spec
				more += len(spec)
			}
			if n > 0 && size+more > blockBytes {
				break
			}
			size += more
			n++
		}

		if err := t.put(runs[0].id, p.rows.raw(runs[0].id, p.blocks.pack(runs[:n], &p.filter))); err != nil {
			return err
		}

		runs = runs[n:]
		runtime.Gosched() // do not delay due runs during a long commit
	}
	return nil
}
