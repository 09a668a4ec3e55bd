package runlog

import (
	"encoding/binary"
	"log/slog"
	"math"

	"github.com/escapement-go/scheduler/store"
)

// A Line is one line of an attempt's log.
type Line struct {
	Number int64      `json:"n"` // position in the attempt, from 1
	Time   int64      `json:"t"` // Unix ns
	Source string     `json:"s,omitempty"`
	Level  slog.Level `json:"v,omitempty"`
	Text   string     `json:"x"`
}

// Sources of lines.
const (
	FromLogger = "log"    // the handler's logger
	FromOutput = "output" // the handler's output writer
	Gap        = "gap"    // placeholder for missing lines, up to its own number
)

// lineOverhead is the bytes added to a line's text length when computing its size.
const lineOverhead = 48

func (l *Line) size() int64 { return int64(len(l.Text)) + lineOverhead }

// A Chunk holds consecutive log lines of one attempt.
type Chunk struct {
	Run     store.RunID `json:"-"`
	Fence   uint64      `json:"f"`
	Attempt int         `json:"a"`
	Offset  int64       `json:"o"` // bytes that the attempt logged before this chunk
	Lines   []Line      `json:"l"`
}

func (c *Chunk) size() (sum int64) {
	for i := range c.Lines {
		sum += c.Lines[i].size()
	}
	return sum
}

// A ChunkPosition locates a chunk in a run's log. The zero value precedes all chunks.
type ChunkPosition struct {
	Fence  uint64 `json:"f,omitzero"`
	Offset int64  `json:"o,omitzero"`
}

// endOfRun sorts after every chunk of a run.
var endOfRun = ChunkPosition{math.MaxUint64, -1}

func (c *Chunk) position() ChunkPosition { return ChunkPosition{c.Fence, c.Offset} }

// A log chunk's key is its run ID, fencing token and offset, and sorts in that order.
const (
	runSize = len(store.RunID{})
	keySize = runSize + 16
)

func positionOf(key []byte) ChunkPosition {
	return ChunkPosition{binary.BigEndian.Uint64(key[runSize:]), int64(binary.BigEndian.Uint64(key[runSize+8:]))}
}

func keyOf(run store.RunID, p ChunkPosition) []byte {
	key := make([]byte, 0, keySize)
	key = append(key, run[:]...)
	key = binary.BigEndian.AppendUint64(key, p.Fence)
	return binary.BigEndian.AppendUint64(key, uint64(p.Offset))
}
