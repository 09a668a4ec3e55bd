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
	l := &snapshotWriter{w: bufio.NewWriterSize(w, 256<<10)}
	for _, write := range []func() error{
		func() error { return l.frame(Meta, img.Meta.MarshalMsg) },
		func() error { return section(l, Arrivals, img.Arrivals) },
		func() error { return section(l, Queue, img.Queues) },
		func() error { return section(l, Pace, img.Paces) },
		func() error { return section(l, Run, img.Runs) },
		func() error {
			return img.Schedules(func(row []byte) error { return l.frame(Schedule, Bytes(row)) })
		},
		func() error { return section(l, Session, img.Sessions) },
		func() error { return section(l, Unique, img.Uniques) },
		func() error { return section(l, Calendar, img.Calendars) },
		func() error { return section(l, Record, img.Records) },
		func() error {
			return img.Tasks(func(name string) error { return l.frame(Task, Bytes([]byte(name))) })
		},
		func() error { return section(l, Segment, img.Segments) },
		func() error { return l.frame(LiveEnd, Bytes(nil)) },
		l.w.Flush,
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

func (l *snapshotWriter) frame(kind byte, put func([]byte) ([]byte, error)) (err error) {
	if l.buf, err = Append(l.buf[:0], kind, put); err != nil {
		return err
	}
	_, err = l.w.Write(l.buf)
	return err
}

// Bytes returns a body function for [Append] that appends data.
func Bytes(data []byte) func([]byte) ([]byte, error) {
	return func(b []byte) ([]byte, error) { return append(b, data...), nil }
}

// msgpCodec is a pointer to a record with a generated codec.
type msgpCodec[T any] interface {
	*T
	msgp.Marshaler
	msgp.Unmarshaler
}

func section[T any, P msgpCodec[T]](l *snapshotWriter, kind byte, all func(func(*T) error) error) error {
	return all(func(rec *T) error { return l.frame(kind, P(rec).MarshalMsg) })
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
	if _, ok, err := f.Take(LiveEnd); err != nil || !ok {
		return nil, &store.CorruptError{Reason: fmt.Sprintf("state snapshot is truncated: %v", err)}
	}
	return state, nil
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
		Arrivals:  read[store.Arrivals](f, Arrivals),
		Queues:    read[store.Queue](f, Queue),
		Paces:     read[store.Rated](f, Pace),
		Runs:      read[store.Run](f, Run),
		Schedules: bodies(f, Schedule),
		Sessions:  read[store.Session](f, Session),
		Uniques:   read[store.Unique](f, Unique),
		Calendars: read[store.Calendar](f, Calendar),
		Records:   read[store.Record](f, Record),
		Tasks: func(yield func(string) error) error {
			return bodies(f, Task)(func(name []byte) error { return yield(string(name)) })
		},
		Segments: read[store.Segment](f, Segment),
	}, nil
}

// ReadMeta reads the metadata at the start of a snapshot written by [WriteLive].
func ReadMeta(f *Reader) (*store.Meta, error) {
	body, ok, err := f.Take(Meta)
	if err != nil || !ok {
		return nil, &store.CorruptError{Reason: fmt.Sprintf("state metadata is missing: %v", err)}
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

// bodies returns an iterator over the bodies of the stream's next records of the
// given kind. Each is valid only until yield returns.
func bodies(f *Reader, kind byte) func(func([]byte) error) error {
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

func read[T any, P msgpCodec[T]](f *Reader, kind byte) func(func(*T) error) error {
	return func(yield func(*T) error) error {
		return bodies(f, kind)(func(body []byte) error {
			rec := P(new(T))
			if _, err := rec.UnmarshalMsg(body); err != nil {
				return &store.CorruptError{Reason: err.Error()}
			}
			return yield(rec)
		})
	}
}
