package boltstore

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// maxBurstRunBytes is the largest mean size of runs that a commit seals. Commits release memory,
// so they do not wait for the compression of large payloads.
const maxBurstRunBytes = 2 << 10

// A burstSealer writes the finished runs of a large commit directly to sealed files. They would
// otherwise be written to state.db, only to be read, decoded and deleted a moment later.
//
// Each file is durable before the commit that lists it, so a crash leaves at most unlisted files.
// A nil burstSealer seals nothing.
type burstSealer struct {
	store *Store
	files []newSealedFile // written, but not yet listed
}

type newSealedFile struct {
	file   *sealedFile
	counts []byte
}

// seal writes the runs of changes to files if they fill at least half of one. changes are the
// ordered changes of the bucket at path. It turns those that it has written into deletions,
// since the bucket may have earlier versions of the runs.
//
// After a failure it leaves the remaining runs to the bucket. [Store.Maintain] then tries to
// seal them, and reports the error.
func (b *burstSealer) seal(path string, changes []runChange, packer *runBlockUpdater) {
	if parent, _ := splitPath(path); b == nil || parent != historyBucket {
		return
	}
	mean, full := meanRunBytes(changes), int64(sealBytes.Get())
	for mean <= maxBurstRunBytes && int64(len(changes))*mean >= full/2 {
		if b.store.checkRoom(full) != nil {
			return
		}

		files := int(int64(len(changes))*mean/full) + 1
		part, n := changes[:(len(changes)+files-1)/files], 0
		f, counts, _ := b.store.writeSealed(b.store.checkpointUntilClose, runSegmentAt(path), func(w *sealedWriter) (err error) {
			n, err = w.addChanges(path, part, packer)
			return err
		})
		if f == nil {
			return
		}

		b.files = append(b.files, newSealedFile{f, counts})
		for i := range n {
			changes[i].run = nil
		}
		changes = changes[n:]
	}
}

// list adds the files that seal has written to the transaction.
func (b *burstSealer) list(w *stateWriteTransaction) error {
	if b == nil {
		return nil
	}
	for _, f := range b.files {
		if err := w.addSealed(f.file, f.counts); err != nil {
			return err
		}
	}
	return nil
}

// meanRunBytes estimates from a sample the bytes that each change adds to a block.
func meanRunBytes(changes []runChange) int64 {
	const samples = 16
	var total, n int64
	sampler := runBlockUpdater{specs: make(map[*store.Spec][]byte)}
	for group := range slices.Chunk(changes, len(changes)/samples+1) {
		sampler.merged, sampler.scratch = sampler.merged[:0], sampler.scratch[:0]
		if n++; group[0].run != nil && sampler.encode(group[0].run) == nil {
			total += int64(sampler.merged[0].size())
		}
	}
	return total / max(n, 1)
}

// addChanges appends the runs of changes until the file is full, and returns the number of
// changes that it consumed.
func (w *sealedWriter) addChanges(path string, changes []runChange, packer *runBlockUpdater) (n int, _ error) {
	var row []byte
	for n < len(changes) && w.blockBytes < sealBytes.Get() {
		packer.old = packer.old[:0]
		merged, _, err := packer.merge(nil, changes[n:])
		if err != nil {
			return 0, err
		}
		n += merged

		for runs, block := range packer.mergedBlocks {
			row = append(append(row[:0], make([]byte, rowHeader)...), block...)
			writeRowHeader(runs[0].id, row)
			if err := w.addBlock(path, row, runs); err != nil {
				return 0, err
			}
		}
	}
	return n, nil
}
