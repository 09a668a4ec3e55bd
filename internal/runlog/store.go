package runlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// A Store holds run logs in a file or in memory. It is safe for concurrent use.
//
// The file is created on the first write. No run depends on it, so a corrupt file
// is renamed and replaced.
type Store struct {
	// VerifyOwner, if set before the first use, must return nil for the file to be accessed.
	VerifyOwner func() error

	path     string // "" for an in-memory store
	log      *slog.Logger
	maxBytes int64

	mu      sync.Mutex
	file    *boltFile    // opened lazily
	memory  *memoryTable // nil if there is a path
	closed  bool
	failing bool // the last write failed

	changed chansync.Broadcast // a write or Close
}

// Size limits. Of an attempt's log, only the first headBytes and last tailBytes are
// retained. When the store is full, it shortens the earlier attempts of runs that are
// writing long logs, and then deletes the logs of the oldest runs.
const (
	headBytes  = 1 << 20 // bytes per attempt
	tailBytes  = 3 << 20 // bytes per attempt
	maxFile    = 1 << 30 // bytes per node
	maxMemory  = 16 << 20
	maxPage    = 1 << 20 // bytes per read
	pruneBatch = 1000    // runs per transaction
)

// NewStore returns a store backed by the file at path, or by memory if it is "".
func NewStore(path string, log *slog.Logger) *Store {
	s := &Store{path: path, log: log, maxBytes: maxFile}
	if path == "" {
		s.memory, s.maxBytes = new(memoryTable), maxMemory
	}
	return s
}

// Put stores chunks of log lines, ignoring those that already exist.
func (s *Store) Put(chunks []Chunk) error {
	if len(chunks) == 0 {
		return nil
	}
	sorted := sortedByRun(chunks)
	err := s.update(func(r kvTable, used int64) error {
		long := make(map[store.RunID]uint64) // the fence of each run's long log
		last, _ := r.cursor().Last()
		last = bytes.Clone(last)
		var buf []byte
		for _, i := range sorted {
			c := &chunks[i]
			buf = c.appendJSON(appendKey(buf[:0], c.Run, c.position()))
			row := bytes.Clone(buf) // the table retains it
			key, value := row[:keySize:keySize], row[keySize:]
			if bytes.Compare(key, last) > 0 {
				last = key
			} else if r.Get(key) != nil {
				continue
			}
			if err := r.Put(key, value); err != nil {
				return err
			}

			if c.Offset >= headBytes {
				long[c.Run] = c.Fence
			}
			if end := c.Offset + c.size(); end > headBytes+tailBytes {
				if err := remove(r, keyOf(c.Run, ChunkPosition{c.Fence, headBytes}), keyOf(c.Run, ChunkPosition{c.Fence, end - tailBytes})); err != nil {
					return err
				}
			}
		}
		return s.evict(r, used, long)
	})
	s.logWriteError(err)
	if err != nil {
		return err
	}

	s.changed.Send()
	return nil
}

// sortedByRun returns the indexes of chunks in order of run, and keeps the order within a run.
// A page of bbolt grows until the commit, so each insert in its middle moves much of the batch.
func sortedByRun(chunks []Chunk) []int {
	order := make([]int, len(chunks))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int { return cmp.Or(chunks[i].Run.Compare(chunks[j].Run), i-j) })
	return order
}

// Changed returns a channel that is closed by the next Put or Close.
func (s *Store) Changed() <-chan struct{} { return s.changed.Next() }

func remove(r kvTable, from, to []byte) error {
	var keys [][]byte
	c := r.cursor()
	for key, _ := c.Seek(from); key != nil && bytes.Compare(key, to) < 0; key, _ = c.Next() {
		keys = append(keys, bytes.Clone(key))
	}
	return removeAll(r, keys)
}

func removeAll(r kvTable, keys [][]byte) error {
	for _, key := range keys {
		if err := r.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// shorten deletes all but the first and last chunks of a run's attempts before the one
// with the given fence, and returns the bytes freed. Readers see gaps.
func shorten(r kvTable, run store.RunID, fence uint64) (freed int64, err error) {
	var keys [][]byte
	c, end := r.cursor(), keyOf(run, ChunkPosition{Fence: fence})
	for key, value := c.Seek(keyOf(run, ChunkPosition{})); key != nil && bytes.Compare(key, end) < 0; {
		chunk, size, at := bytes.Clone(key), len(key)+len(value), positionOf(key)
		if key, value = c.Next(); at.Offset > 0 && bytes.HasPrefix(key, run[:]) && positionOf(key).Fence == at.Fence {
			keys, freed = append(keys, chunk), freed+int64(size)
		}
	}
	return freed, removeAll(r, keys)
}

// evict deletes logs once the store exceeds maxBytes, down to 15/16 of that limit. The
// runs in long go first, or one that floods its log in every attempt would displace
// all older runs.
func (s *Store) evict(r kvTable, used int64, long map[store.RunID]uint64) error {
	if used <= s.maxBytes {
		return nil
	}
	left := used - s.maxBytes + s.maxBytes/16
	for run, fence := range long {
		freed, err := shorten(r, run, fence)
		if err != nil {
			return err
		}
		left -= freed
	}

	var keys [][]byte
	c := r.cursor()
	for key, value := c.First(); key != nil && left > 0; key, value = c.Next() {
		left -= int64(len(key) + len(value))
		keys = append(keys, bytes.Clone(key))
	}
	if len(keys) == 0 {
		return nil
	}
	// The table's sequence counter holds the creation time (Unix ms) of the newest run
	// that has lost logs. Read sets Page.Evicted for runs created up to that time.
	last := store.RunID(keys[len(keys)-1][:runSize])
	if err := r.SetSequence(max(r.Sequence(), uint64(last.Time().UnixMilli()))); err != nil {
		return err
	}
	return removeAll(r, keys)
}

// A Query selects lines of a run's log.
type Query struct {
	Run     store.RunID   `json:"run"`
	Attempt int           `json:"attempt,omitzero"` // 0: all
	After   ChunkPosition `json:"after,omitzero"`   // resume after this chunk
	Last    int           `json:"last,omitzero"`    // return only the newest n lines; 0: all

	MinFence uint64 `json:"min_fence,omitzero"` // omit the attempts with lower fencing tokens
}

// A Page is the part of a run's log that one [Store.Read] returns.
type Page struct {
	Chunks  []Chunk       `json:"chunks,omitempty"`
	End     ChunkPosition `json:"end,omitzero"`  // last chunk scanned; pass as Query.After to continue
	More    bool          `json:"more,omitzero"` // another page may be available
	Evicted bool          `json:"cut,omitzero"`  // older lines may have been evicted
}

// Read returns a page of a run's log.
func (s *Store) Read(q Query) (p Page, err error) {
	err = s.view(func(r kvTable) error {
		p = Page{End: q.After, Evicted: uint64(q.Run.Time().UnixMilli()) <= r.Sequence()}
		if q.Last > 0 {
			p.readLast(r, q)
			return nil
		}

		if q.After != (ChunkPosition{}) {
			q.After.Offset++
		}
		if q.After.Fence < q.MinFence {
			q.After = ChunkPosition{Fence: q.MinFence}
		}
		c := r.cursor()
		size := 0
		for key, value := c.Seek(keyOf(q.Run, q.After)); bytes.HasPrefix(key, q.Run[:]); key, value = c.Next() {
			if size > 0 && size+len(value) > maxPage {
				p.More = true
				return nil
			}
			size += len(value)
			p.End = positionOf(key)
			p.add(q, value)
		}
		return nil
	})
	return p, err
}

// add appends the log lines encoded in value, if they match q, and returns their
// count. Undecodable lines are skipped and appear as a gap.
func (p *Page) add(q Query, value []byte) (lines int) {
	c := Chunk{Run: q.Run}
	if json.Unmarshal(value, &c) != nil || q.Attempt != 0 && c.Attempt != q.Attempt {
		return 0
	}
	p.Chunks = append(p.Chunks, c)
	return len(c.Lines)
}

func (p *Page) readLast(r kvTable, q Query) {
	c := r.cursor()
	var key, value []byte
	if next, _ := c.Seek(keyOf(q.Run, endOfRun)); next != nil {
		key, value = c.Prev()
	} else {
		key, value = c.Last()
	}

	if bytes.HasPrefix(key, q.Run[:]) {
		p.End = positionOf(key)
	}

	size := 0
	for left := q.Last; left > 0 && bytes.HasPrefix(key, q.Run[:]) && size < maxPage; key, value = c.Prev() {
		if positionOf(key).Fence < q.MinFence {
			break
		}
		n := p.add(q, value)
		if n == 0 && q.Attempt != 0 { // skip the whole attempt, which may exceed a page
			c.Seek(keyOf(q.Run, ChunkPosition{Fence: positionOf(key).Fence}))
			continue
		}

		size += len(value)
		if n > left {
			first := &p.Chunks[len(p.Chunks)-1]
			first.Lines = first.Lines[n-left:]
		}
		left -= n
	}
	slices.Reverse(p.Chunks)
}

// NoFence is above every fencing token.
const NoFence = math.MaxUint64

// Prune calls minFence for each run created before the given time, and deletes the logs of the
// run's attempts with lower fencing tokens. [NoFence] deletes them all.
func (s *Store) Prune(before time.Time, minFence func(store.RunID) uint64) error {
	type runLog struct {
		run      store.RunID
		from, to uint64 // fences
	}
	var old []runLog
	err := s.view(func(r kvTable) error {
		c := r.cursor()
		for key, _ := c.First(); key != nil; key, _ = c.Seek(keyOf(old[len(old)-1].run, endOfRun)) {
			run := store.RunID(key[:runSize])
			if !run.Time().Before(before) {
				return nil
			}
			old = append(old, runLog{run: run, from: positionOf(key).Fence})
		}
		return nil
	})
	if err != nil {
		return err
	}

	for i := range old {
		old[i].to = minFence(old[i].run)
	}
	old = slices.DeleteFunc(old, func(l runLog) bool { return l.to <= l.from })
	for batch := range slices.Chunk(old, pruneBatch) {
		err := s.update(func(r kvTable, _ int64) error {
			for _, l := range batch {
				if err := remove(r, keyOf(l.run, ChunkPosition{}), keyOf(l.run, ChunkPosition{Fence: l.to})); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// logWriteError logs the first of consecutive write failures.
func (s *Store) logWriteError(err error) {
	if errors.Is(err, ErrClosed) {
		return
	}
	s.mu.Lock()
	before := s.failing
	s.failing = err != nil
	s.mu.Unlock()
	if err != nil && !before {
		s.log.Warn("cannot write run logs; buffering in memory", keyFile, s.path, keyError, err)
	}
}

const (
	keyFile  = "file"
	keyError = "error"
)
