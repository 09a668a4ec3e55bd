package objstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
)

// Versions of the bucket's manifests, object keys and log chunks. A stream has the lowest
// one that describes it, so that earlier releases can read it if possible.
const (
	plainVersion       = 1
	encryptedVersion   = 2 // snapshots and chunks are compressed and then encrypted
	incrementalVersion = 3 // snapshots may be indexes of parts

	formatVersion = incrementalVersion
)

// Object names within the directory of one leader term's backups.
const (
	manifestName  = "/stream.json"
	heartbeatName = "/heartbeat.json"
	snapshotsDir  = "/snapshots/"
	chunksDir     = "/log/"
)

// A leaderTermBackupManifest describes the backups of one leader term. It is uploaded first.
type leaderTermBackupManifest struct {
	Version int         `json:"version"`
	Cluster string      `json:"cluster"`
	Parent  string      `json:"parent,omitempty"` // ID of the stream that ends at Start
	Start   logPosition `json:"start"`            // the first chunk follows it
	Fence   uint64      `json:"fence"`            // last issued when the stream started
	Session uint64      `json:"session"`          // likewise
	Key     string      `json:"key,omitempty"`    // ID of the key that encrypts it
}

// A logPosition identifies a point in a log. The timestamp distinguishes logs that
// have diverged.
type logPosition struct {
	Index uint64 `json:"index"`
	Wall  int64  `json:"wall"` // Unix ns of the last command entry up to Index
}

func (p *logPosition) advance(e store.Entry) { p.Index, p.Wall = e.Index, cmp.Or(e.Wall(), p.Wall) }

// A snapshotObject is a backup file compressed with Zstandard, or the index of an incremental one.
type snapshotObject struct {
	logPosition
	stream  string
	created int64 // Unix ns
	size    int64 // of an index, that of its parts

	incremental bool
	archived    bool // see [Object]
}

func (s snapshotObject) key() string {
	if s.incremental {
		return fmt.Sprintf("%s%020d-%d-%d-%d.index", s.stream+snapshotsDir, s.created, s.Index, s.Wall, s.size)
	}
	return fmt.Sprintf("%s%020d-%d-%d.zst", s.stream+snapshotsDir, s.created, s.Index, s.Wall)
}

// compare orders snapshots by index first, since the clock may be set back.
func (s snapshotObject) compare(other snapshotObject) int {
	return cmp.Or(cmp.Compare(s.Index, other.Index), cmp.Compare(s.created, other.created))
}

func parseSnapshot(stream string, o Object) (snapshotObject, bool) {
	s := snapshotObject{stream: stream, size: o.Size, archived: o.Archived}
	_, err := fmt.Sscanf(o.Key, stream+snapshotsDir+"%d-%d-%d.zst", &s.created, &s.Index, &s.Wall)
	if s.incremental = err != nil; s.incremental {
		_, err = fmt.Sscanf(o.Key, stream+snapshotsDir+"%d-%d-%d-%d.index", &s.created, &s.Index, &s.Wall, &s.size)
	}
	return s, err == nil && s.key() == o.Key
}

// openWhole opens a self-contained snapshot.
func (s snapshotObject) openWhole(ctx context.Context, src RestoreSource) (io.ReadCloser, error) {
	object := newObjectReader(ctx, src.Bucket, s.key())
	r := &snapshotReader{key: s.key(), object: object}
	var err error
	if r.body.Reader, _, err = src.Keys.Reader(object); err == nil {
		r.decoder, err = zstd.NewReader(&r.body, zstd.WithDecoderConcurrency(1))
	}
	if err != nil {
		return nil, errors.Join(objectError(s.key(), err), object.Close())
	}
	return r, nil
}

// A snapshotReader decompresses an object, and distinguishes corruption from a
// failed download.
type snapshotReader struct {
	key     string
	object  io.Closer
	body    errorTrackingReader
	decoder *zstd.Decoder
	started bool
}

func (r *snapshotReader) Read(p []byte) (int, error) {
	n, err := r.decoder.Read(p)
	r.started = r.started || n > 0
	switch {
	case r.body.err != nil:
		err = objectError(r.key, r.body.err)
	case err != nil && (!r.started || !errors.Is(err, io.EOF)):
		err = corruptObject(r.key, err)
	}
	return n, err
}

func (r *snapshotReader) Close() error {
	r.decoder.Close()
	return r.object.Close()
}

// An errorTrackingReader retains the last read error other than [io.EOF].
type errorTrackingReader struct {
	io.Reader
	err error
}

func (r *errorTrackingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// A logChunk identifies an uploaded object of consecutive Raft log entries. Each
// entry is encoded in MessagePack as index, term and data, in a checksummed S2
// stream. S2 is used because the entire log must be compressed, and it takes far
// less CPU than Zstandard.
type logChunk struct {
	stream   string
	first    uint64
	last     logPosition
	archived bool // see [Object]
}

const (
	chunkBytes    = 4 << 20  // target size before compression
	maxChunkBytes = 64 << 20 // keeps a corrupt object from causing a huge allocation
)

func (c logChunk) key() string {
	return fmt.Sprintf("%s-%d-%d-%d.s2", chunkKeyPrefix(c.stream, c.last.Index), c.first, c.last.Index, c.last.Wall)
}

// chunkKeyPrefix returns the object key prefix of a log chunk that ends at index
// last. The index is bitwise inverted, so that keys sort newest first. A listing
// that starts at this prefix therefore skips all newer chunks.
func chunkKeyPrefix(stream string, last uint64) string {
	return fmt.Sprintf("%s%016x", stream+chunksDir, ^last)
}

func parseChunk(stream string, o Object) (logChunk, bool) {
	c := logChunk{stream: stream, archived: o.Archived}
	_, err := fmt.Sscanf(o.Key, stream+chunksDir+"%x-%d-%d-%d.s2", new(uint64), &c.first, &c.last.Index, &c.last.Wall)
	return c, err == nil && c.key() == o.Key && c.first <= c.last.Index
}

// newSnapshotEncoder returns a compressor that favors low CPU and memory use.
func newSnapshotEncoder(w io.Writer) *zstd.Encoder {
	e, _ := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20)) // the options are valid
	return e
}

type chunkEncoder struct {
	out        bytes.Buffer
	compressor *s2.Writer
}

func newChunkEncoder() *chunkEncoder {
	return &chunkEncoder{compressor: s2.NewWriter(nil, s2.WriterConcurrency(1), s2.WriterBlockSize(64<<10))}
}

// encode compresses log entries. The result is valid until the next call.
func (c *chunkEncoder) encode(entries []store.Entry) ([]byte, error) {
	c.out.Reset()
	c.compressor.Reset(&c.out)
	var header []byte
	for _, e := range entries {
		header = msgp.AppendUint64(msgp.AppendUint64(header[:0], e.Index), e.Term)
		header = msgp.AppendBytesHeader(header, uint32(len(e.Data)))
		_, _ = c.compressor.Write(header) // Close returns any error
		_, _ = c.compressor.Write(e.Data)
	}
	err := c.compressor.Close()
	return c.out.Bytes(), err
}

// read downloads and decodes the chunk's log entries. It reports corruption unless the
// entries run without gaps from the chunk's first log index to its last.
func (c logChunk) read(ctx context.Context, src RestoreSource) (entries []store.Entry, err error) {
	data, err := download(ctx, src.Bucket, c.key())
	if err != nil {
		return nil, err
	}
	if data, err = src.Keys.Unseal(data); err != nil {
		return nil, objectError(c.key(), err)
	}
	decoder := s2.NewReader(bytes.NewReader(data), s2.ReaderAllocBlock(64<<10))
	if data, err = io.ReadAll(io.LimitReader(decoder, maxChunkBytes)); err != nil {
		return nil, corruptObject(c.key(), err)
	}

	for index := c.first; index <= c.last.Index; index++ {
		var e store.Entry
		var errs [3]error
		e.Index, data, errs[0] = msgp.ReadUint64Bytes(data)
		e.Term, data, errs[1] = msgp.ReadUint64Bytes(data)
		e.Data, data, errs[2] = msgp.ReadBytesZC(data)
		if errors.Join(errs[:]...) != nil || e.Index != index {
			return nil, corruptObject(c.key(), fmt.Errorf("log entry %d is missing", index))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// objectError adds the key to an error from decryption. Those from a download have it.
func objectError(key string, err error) error {
	if errors.Is(err, store.ErrCorrupt) || errors.Is(err, crypt.ErrKey) {
		return fmt.Errorf("object %s: %w", key, err)
	}
	return err
}

func corruptObject(key string, cause error) error {
	return &store.CorruptError{Reason: fmt.Sprintf("object %s: %v", key, cause)}
}
