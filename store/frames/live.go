package frames

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// WriteLive writes a state snapshot, which excludes the history, as checksummed records.
func WriteLive(w io.Writer, img *store.Image) error {
	sw := &snapshotWriter{w: bufio.NewWriterSize(w, 256<<10)}
	for _, write := range []func() error{
		func() error { return sw.frame(Meta, img.Meta.MarshalMsg) },
		func() error { return writeRecords(sw, Arrivals, img.Arrivals) },
		func() error { return writeRecords(sw, Queue, img.Queues) },
		func() error { return writeRecords(sw, Pace, img.Paces) },
		func() error { return writeRecords(sw, Run, img.Runs) },
		func() error {
			return img.Schedules(func(row []byte) error { return sw.frame(Schedule, Bytes(row)) })
		},
		func() error { return writeRecords(sw, Session, img.Sessions) },
		func() error { return writeRecords(sw, Unique, img.Uniques) },
		func() error { return writeRecords(sw, Calendar, img.Calendars) },
		func() error { return writeRecords(sw, Record, img.Records) },
		func() error {
			return img.Tasks(func(name string) error { return sw.frame(Task, Bytes([]byte(name))) })
		},
		func() error { return writeRecords(sw, Segment, img.Segments) },
		func() error { return sw.frame(LiveEnd, Bytes(nil)) },
		sw.w.Flush,
	} {
		if err := write(); err != nil {
			return fmt.Errorf("write state snapshot: %w", err)
		}
	}
	return nil
}

type snapshotWriter struct {
	w   *bufio.Writer
	buf []byte
}

func (sw *snapshotWriter) frame(kind byte, put func([]byte) ([]byte, error)) (err error) {
	if sw.buf, err = Append(sw.buf[:0], kind, put); err != nil {
		return err
	}
	_, err = sw.w.Write(sw.buf)
	return err
}

// Bytes returns a body function for [Append] that appends data.
func Bytes(data []byte) func([]byte) ([]byte, error) {
	return func(b []byte) ([]byte, error) { return append(b, data...), nil }
}

type msgpCodec[T any] interface {
	*T
	msgp.Marshaler
	msgp.Unmarshaler
}

func writeRecords[T any, P msgpCodec[T]](sw *snapshotWriter, kind byte, all func(func(*T) error) error) error {
	return all(func(rec *T) error { return sw.frame(kind, P(rec).MarshalMsg) })
}

// ReadLive loads a state snapshot written by [WriteLive], including its end marker.
func ReadLive(f *Reader) (*store.State, error) {
	return ReadEvicting(f, nil)
}

// ReadEvicting is like [ReadLive], but e limits the memory that pending runs take.
func ReadEvicting(f *Reader, e *store.Eviction) (*store.State, error) {
	img, err := ReadImage(f)
	if err != nil {
		return nil, err
	}
	state := store.NewEvictingState(e)
	if err := state.Load(img); err != nil {
		return nil, err
	}
	if _, err := f.require(LiveEnd, "state snapshot is truncated"); err != nil {
		return nil, err
	}
	return state, nil
}

// require returns the next record's body. If the record is invalid or of another kind,
// it returns a corruption error with the given reason. Read errors pass through.
func (f *Reader) require(kind byte, reason string) ([]byte, error) {
	body, ok, err := f.Take(kind)
	if !ok && !isReadError(err) {
		return nil, &store.CorruptError{Reason: reason}
	}
	return body, err
}

// ReadImage returns a single-use state snapshot that streams from f. Its iterators
// must be called in the order in which [WriteLive] writes the records.
func ReadImage(f *Reader) (*store.Image, error) {
	meta, err := ReadMeta(f)
	if err != nil {
		return nil, err
	}
	return &store.Image{
		Meta:      *meta,
		Arrivals:  readRecords[store.Arrivals](f, Arrivals),
		Queues:    readRecords[store.Queue](f, Queue),
		Paces:     readRecords[store.Rated](f, Pace),
		Runs:      readRecords[store.Run](f, Run),
		Schedules: readBodies(f, Schedule),
		Sessions:  readRecords[store.Session](f, Session),
		Uniques:   readRecords[store.Unique](f, Unique),
		Calendars: readRecords[store.Calendar](f, Calendar),
		Records:   readRecords[store.Record](f, Record),
		Tasks: func(yield func(string) error) error {
			return readBodies(f, Task)(func(name []byte) error { return yield(string(name)) })
		},
		Segments: readRecords[store.Segment](f, Segment),
	}, nil
}

// ReadMeta reads the metadata at the start of a snapshot written by [WriteLive].
func ReadMeta(f *Reader) (*store.Meta, error) {
	body, err := f.require(Meta, "state metadata is missing")
	if err != nil {
		return nil, err
	}
	meta, err := store.DecodeMeta(body)
	switch {
	case errors.Is(err, store.ErrNewer):
		return nil, err
	case err != nil:
		return nil, &store.CorruptError{Reason: err.Error()}
	}
	return &meta, nil
}

// readBodies yields the body of each consecutive record of the given kind in f.
// Each body is valid only until yield returns.
func readBodies(f *Reader, kind byte) func(func([]byte) error) error {
	return func(yield func([]byte) error) error {
		for n := 1; ; n++ {
			if n%16 == 0 && f.Rest != nil {
				f.Rest()
			}
			body, ok, err := f.Take(kind)
			if errors.Is(err, io.EOF) || errors.Is(err, ErrTorn) {
				return &store.CorruptError{Reason: "state snapshot is truncated or fails its checksum"}
			}
			if err != nil || !ok {
				return err
			}

			if err := yield(body); err != nil {
				return err
			}
		}
	}
}

func readRecords[T any, P msgpCodec[T]](f *Reader, kind byte) func(func(*T) error) error {
	return func(yield func(*T) error) error {
		return readBodies(f, kind)(func(body []byte) error {
			rec := P(new(T))
			if _, err := rec.UnmarshalMsg(body); err != nil {
				return &store.CorruptError{Reason: err.Error()}
			}
			return yield(rec)
		})
	}
}
