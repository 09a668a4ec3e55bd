package boltstore

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A sealed file holds blocks of finished runs, unchanged and in ID order. It consists of
// sealedMagic and these sections:
//
//	frames          DEFLATE of a few blocks, each: key, length (uvarint), row
//	posting pages   see sealed_index.go
//	ID filter       Bloom filter of the run IDs
//	term filter     Bloom filter of the terms in the posting pages
//	table           number of frames and of pages, and the length of each section above
//	                (uvarints); for each frame its first key, run states and longest duration
//
// Each section is framed like a database row. Its key is the file's serial number and
// the section's offset, so misplaced data fails the checksum too.
const sealedMagic = "escapement runs\x01"

// frameBytes is the uncompressed size at which a frame ends. Finding one run decompresses
// one frame. Building a Huffman code is the main cost of compressing a small frame, and
// package flate builds one for every 64 KiB, so a frame with its last block just fits that.
var frameBytes = threshold.New(59<<10, 1<<10)

func sectionKey(id sealedID, offset uint64) []byte {
	return binary.BigEndian.AppendUint64(numberKey(id.serial), offset)
}

// A sealedWriter writes a sealed file under a temporary name.
type sealedWriter struct {
	file sealedFile
	temp *os.File
	out  *bufio.Writer // its first error is sticky
	hash *xxhash.Digest

	frame      []byte // blocks of the open frame
	frames     []frameSummary
	sections   []uint64 // lengths
	section    []byte   // buffer
	blockBytes int      // before compression

	ids, postings []uint64
	counts        *runCountsBuilder
	terms         termReader
	runs          []encodedRun
}

// A frameSummary lets a scan find a frame, or skip it like a [blockSkipFilter].
type frameSummary struct {
	first   store.RunID
	states  store.States
	longest uint16
}

func (d *sealedDir) newWriter(segment store.SegmentKey) (*sealedWriter, error) {
	temp, err := createTempFile(d.dataDir)
	if err != nil {
		return nil, err
	}

	w := &sealedWriter{temp: temp, hash: xxhash.New(), counts: newRunCountsBuilder()}
	w.file = sealedFile{id: sealedID{segment.Time, rand.Uint64()}, part: segment.Part, size: uint64(len(sealedMagic))}
	w.out = bufio.NewWriterSize(io.MultiWriter(temp, w.hash), 64<<10)
	_, _ = w.out.WriteString(sealedMagic)
	return w, nil
}

// add verifies and appends a block of the bucket or file at path.
func (w *sealedWriter) add(path string, key, row []byte) (err error) {
	if w.runs, err = decodeBlock(w.runs[:0], path, key, row); err != nil {
		return err
	}
	w.terms.reader.decodeSpecs(w.runs)
	return w.addBlock(path, row, w.runs)
}

// addBlock appends the block row, which holds runs.
func (w *sealedWriter) addBlock(path string, row []byte, runs []encodedRun) error {
	key := runs[0].id
	if w.file.stored == 0 {
		w.file.first = store.RunID(key)
	} else if w.file.last.Compare(store.RunID(key)) >= 0 {
		return corruptRow(path, key, errors.New("block overlaps the previous one"))
	}
	if len(w.frame) == 0 {
		w.frames = append(w.frames, frameSummary{first: store.RunID(key)})
	}

	for i := range runs {
		if err := w.index(path, &runs[i]); err != nil {
			return err
		}
	}
	w.counts.dropOversized()

	w.blockBytes += len(key) + len(row)
	w.frame = append(binary.AppendUvarint(append(w.frame, key...), uint64(len(row))), row...)
	if len(w.frame) >= frameBytes.Get() && len(w.frames) < maxFrames {
		w.endFrame()
	}
	return nil
}

func (w *sealedWriter) index(path string, r *encodedRun) error {
	run, err := w.terms.decode(path, r)
	if err != nil {
		return err
	}
	for _, term := range w.terms.of(run, r.brief) {
		// Consecutive runs share most terms, and a frame needs each only once.
		if p := newPosting(term, len(w.frames)-1); !w.terms.repeats(p) {
			w.postings = append(w.postings, p)
		}
	}
	w.ids = append(w.ids, xxhash.Sum64(r.id))

	frame := &w.frames[len(w.frames)-1]
	frame.states |= r.brief.Phases()
	frame.longest = max(frame.longest, store.BinOf(r.brief.When))
	w.file.states |= frame.states
	w.file.last = store.RunID(r.id)
	w.file.stored++
	w.file.digest += r.digest()
	if run.Step != nil {
		w.file.steps++
	}
	return w.counts.add(r, func() (*store.Run, error) { return run, nil })
}

func (w *sealedWriter) endFrame() {
	if len(w.frame) > 0 {
		w.writeSection(func(b []byte) []byte { return appendCompressed(b, w.frame) })
		w.frame = w.frame[:0]
		runtime.Gosched() // do not delay due runs
	}
}

// writeSection writes the section whose body appendBody appends.
func (w *sealedWriter) writeSection(appendBody func([]byte) []byte) {
	w.section = appendBody(append(w.section[:0], make([]byte, rowHeader)...))
	writeRowHeader(sectionKey(w.file.id, w.file.size), w.section)
	_, _ = w.out.Write(w.section)
	w.sections = append(w.sections, uint64(len(w.section)))
	w.file.size += uint64(len(w.section))
}

// finish writes the index, syncs the file and closes it.
func (w *sealedWriter) finish() error {
	w.endFrame()

	slices.Sort(w.postings)
	postings := slices.Compact(w.postings)
	pages := len(postings)/postingsPerPage + 1
	rest := postings
	for page := range pages {
		w.writeSection(func(b []byte) []byte {
			for ; len(rest) > 0 && pageOf(postingTerm(rest[0]), pages) == page; rest = rest[1:] {
				b = appendPosting(b, rest[0])
			}
			return b
		})
	}

	for i, p := range postings {
		postings[i] = uint64(postingTerm(p))
	}
	w.writeSection(func(b []byte) []byte { return appendFileFilter(b, w.ids) })
	w.writeSection(func(b []byte) []byte { return appendFileFilter(b, slices.Compact(postings)) })

	w.file.tableOffset = w.file.size
	w.writeSection(func(b []byte) []byte {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(len(w.frames))), uint64(pages))
		for _, length := range w.sections {
			b = binary.AppendUvarint(b, length)
		}
		for _, f := range w.frames {
			b = binary.AppendUvarint(binary.AppendUvarint(append(b, f.first[:]...), uint64(f.states)), uint64(f.longest))
		}
		return b
	})

	if err := w.out.Flush(); err != nil {
		return err
	}
	w.file.hash, w.file.runs = w.hash.Sum64(), w.file.stored
	return errors.Join(syncFile(w.temp), w.temp.Close())
}

// discard deletes the temporary file, unless it has been renamed.
func (w *sealedWriter) discard() {
	_ = w.temp.Close()
	_ = os.Remove(w.temp.Name())
}
