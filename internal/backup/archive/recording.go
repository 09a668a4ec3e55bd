package archive

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// A RaftLogRecording is an anonymized, compressed extract of the Raft log for a time
// range. It starts with a state snapshot, possibly from before From, and ends with
// a digest of the final state.
type RaftLogRecording struct {
	From, To time.Time

	compressed []byte
	digest     uint64
}

// Record writes an anonymized extract of the log for [ReadRecording]. check is
// called after each log entry, and aborts the recording by returning an error.
//
// Errors: those of [Archive.State] and w; [store.ErrInvalid] if the cluster was
// restored from a backup between from and to.
func (a *Archive) Record(ctx context.Context, w io.Writer, from, to time.Time, check func(*store.State) error) error {
	at, common := a.Covering(from)
	segment, err := at.segmentAt(from, common)
	if err != nil {
		return err
	}
	if after, _ := a.Covering(to); after.Dir != at.Dir { // the two logs are not contiguous
		return fmt.Errorf("the time range spans a restore from backup at %s; choose a range before or after that time: %w", after.Segments[0].From.Format(time.RFC3339Nano), store.ErrInvalid)
	}

	compressed := gzip.NewWriter(w)
	out := bufio.NewWriterSize(compressed, 256<<10)
	v := newRedactor()
	state, err := v.writePreamble(ctx, out, segment, segmentHeader{Started: segment.From.UnixNano(), From: from.UnixNano(), To: to.UnixNano()})
	if err != nil {
		return fmt.Errorf("%s: %w", segment.Path, err)
	}

	state.Rest(throttleFunc(ctx))
	var buf []byte
	frame := func(kind byte, body []byte) (err error) {
		if buf, err = frames.Append(buf[:0], kind, frames.Bytes(body)); err == nil {
			_, err = out.Write(buf)
		}
		return err
	}
	for e, err := range at.until(segment, to) {
		if err == nil {
			e, err = v.redactEntry(e)
		}
		if err == nil {
			err = errors.Join(frame(frames.Entry, appendEntry(nil, e)), state.Replay(e), check(state), checkContext(ctx))
		}
		if err != nil {
			return err
		}
		if f := state.TakeFlush(); f != nil { // discard the history
			state.Flushed(f)
			for more := true; more; {
				more = state.Evict(f)
			}
		}
	}
	digest := binary.LittleEndian.AppendUint64(nil, state.Digest())
	return errors.Join(frame(frames.Digest, digest), out.Flush(), compressed.Close())
}

// writePreamble starts a recording by writing h and a redacted copy of segment's
// snapshot to w. It returns the redacted state, decoded from the written bytes.
func (rd *redactor) writePreamble(ctx context.Context, w io.Writer, segment *Segment, h segmentHeader) (*store.State, error) {
	f, file, err := segment.open()
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only
	f.Rest = throttleFunc(ctx)
	img, err := frames.ReadImage(f)
	if err != nil {
		return nil, err
	}

	if err := h.write(w); err != nil {
		return nil, err
	}

	// The state may be too large to buffer, so it is loaded as it is written.
	snapshot, pipe := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { pipe.CloseWithError(frames.WriteLive(pipe, rd.redactSnapshot(img))) })
	defer writer.Wait()
	defer snapshot.Close() //nolint:errcheck // never fails

	source := &errorTrackingReader{r: io.TeeReader(snapshot, w)}
	reader, err := newFrameReader(io.MultiReader(bytes.NewReader([]byte(magic)), source), segmentBufferSize)
	if err != nil {
		return nil, err
	}
	state, err := frames.ReadEvicting(reader, &store.Eviction{CacheBytes: store.DefaultCacheBytes}) // redacted runs have no payloads
	return state, cmp.Or(source.err, err)
}

// An errorTrackingReader retains the first read error, which a buffered reader drops
// if it arrives with the last bytes needed.
type errorTrackingReader struct {
	r   io.Reader
	err error
}

func (e *errorTrackingReader) Read(b []byte) (int, error) {
	n, err := e.r.Read(b)
	if e.err == nil && err != io.EOF {
		e.err = err
	}
	return n, err
}

// redactSnapshot wraps a state snapshot so that personal data is redacted as it is read.
// It omits replicated documents and the audit log, but keeps circuit breaker state,
// canceled handlers and task defaults.
func (rd *redactor) redactSnapshot(img *store.Image) *store.Image {
	c := *img
	storeops.Table.SetScheduleScan(&c, nil)
	rd.redact(&c.Meta)
	c.Arrivals, c.Queues, c.Paces, c.Runs = redactAll(rd, img.Arrivals), redactAll(rd, img.Queues), redactAll(rd, img.Paces), redactAll(rd, img.Runs)
	c.Sessions, c.Uniques, c.Calendars = redactAll(rd, img.Sessions), redactAll(rd, img.Uniques), redactAll(rd, img.Calendars)
	c.Segments = redactAll(rd, img.Segments)
	c.Records = func(yield func(*store.Record) error) error {
		return img.Records(func(r *store.Record) error {
			switch r.Space {
			case store.KeyBreakerSpace:
				return yield(&store.Record{Space: r.Space, Key: rd.redactString(r.Key, keepPrefix), Data: r.Data})
			case format.StoppingHandlerSpace:
				handler := new(store.Run)
				if _, err := handler.UnmarshalMsg(r.Data); err != nil {
					return err
				}
				rd.redact(handler)
				data, err := handler.MarshalMsg(nil)
				return errors.Join(err, yield(&store.Record{Space: r.Space, Key: r.Key, Data: data}))
			case store.TaskDefaultsSpace:
				versions := new(store.TaskVersions)
				if _, err := versions.UnmarshalMsg(r.Data); err != nil {
					return err
				}
				rd.redact(versions)
				data, err := versions.MarshalMsg(nil)
				return errors.Join(err, yield(&store.Record{Space: r.Space, Key: r.Key, Data: data}))
			}
			return nil
		})
	}
	c.Schedules = func(yield func([]byte) error) error {
		return img.Schedules(func(row []byte) error {
			sc := new(store.Schedule)
			_, err := sc.UnmarshalMsg(row)
			if err == nil {
				rd.redact(sc)
				row, err = sc.MarshalMsg(nil)
			}
			return errors.Join(err, yield(row))
		})
	}
	return &c
}

func redactAll[T any](v *redactor, all func(func(*T) error) error) func(func(*T) error) error {
	return func(yield func(*T) error) error {
		return all(func(rec *T) error {
			v.redact(rec)
			return yield(rec)
		})
	}
}

func (rd *redactor) redactEntry(e store.Entry) (store.Entry, error) {
	if len(e.Data) == 0 {
		return e, nil
	}
	b, err := store.DecodeBatch(e.Data)
	if err != nil {
		return e, err
	}
	rd.redact(b)
	e.Data, err = store.EncodeBatch(nil, b)
	return e, err
}

// ReadRecording reads the output of [Archive.Record]. Errors: [store.ErrCorrupt],
// [store.ErrNewer], those of r.
func ReadRecording(r io.Reader) (*RaftLogRecording, error) {
	compressed, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	rec := &RaftLogRecording{compressed: compressed}
	f, h, err := rec.open()
	if err != nil {
		return nil, err
	}
	if h.To == 0 {
		return nil, &store.CorruptError{Reason: "file is not an exported scheduler recording"}
	}
	rec.From, rec.To = time.Unix(0, h.From).UTC(), time.Unix(0, h.To).UTC()

	for {
		kind, body, err := f.Next()
		if err != nil {
			return nil, &store.CorruptError{Reason: "exported recording file is truncated or was modified"}
		}
		if kind == frames.Digest && len(body) == 8 {
			rec.digest = binary.LittleEndian.Uint64(body)
			return rec, nil
		}
	}
}

func (r *RaftLogRecording) open() (f *frames.Reader, h segmentHeader, err error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(r.compressed))
	if err == nil {
		f, err = newFrameReader(unpacked, segmentBufferSize)
	}
	if err == nil {
		h, err = readHeader(f)
	}
	// The data is in memory, so a read error means that it does not decompress.
	if err != nil && !errors.Is(err, store.ErrCorrupt) && !errors.Is(err, store.ErrNewer) {
		err = &store.CorruptError{Reason: "file is not an exported scheduler recording: " + err.Error()}
	}
	return f, h, err
}

// State returns the scheduler's state at time r.From. Errors: [store.ErrCorrupt],
// [store.ErrFormat].
func (r *RaftLogRecording) State() (*store.State, error) {
	f, _, err := r.open()
	if err != nil {
		return nil, err
	}
	state, err := frames.ReadLive(f)
	if err != nil {
		return nil, err
	}
	for e, err := range readEntries(f) {
		if err == nil && e.Wall() > r.From.UnixNano() {
			break
		}
		if err == nil {
			err = state.Replay(e)
		}
		if err != nil {
			return nil, err
		}
	}
	return state, nil
}

// Entries yields the recorded Raft log entries after an index. Each is valid only
// until the next iteration.
func (r *RaftLogRecording) Entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		f, _, err := r.open()
		if err == nil {
			_, err = frames.ReadLive(f)
		}
		if err != nil {
			yield(store.Entry{}, err)
			return
		}
		for e, err := range readEntries(f) {
			if (err != nil || e.Index > after) && !yield(e, err) {
				return
			}
		}
	}
}

// Matches reports whether state equals the recorded final state.
func (r *RaftLogRecording) Matches(state *store.State) bool { return state.Digest() == r.digest }

// readEntries yields the log entries left in f, each valid until the next iteration.
func readEntries(f *frames.Reader) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		for {
			kind, body, err := f.Next()
			if err == nil && kind != frames.Entry {
				return
			}
			var e store.Entry
			if err == nil {
				e, err = decodeEntry(body)
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}
