package archive

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// A Recording is what was decided between two times, without personal data: a piece in one compressed file, with the digest of the state
// at its end. It begins where a piece of the archive does, which may be a little before From.
type Recording struct {
	From, To time.Time

	packed []byte
	digest uint64
}

// Record writes what has happened between two times, for [ReadRecording]. check is called after each entry; its error ends all.
// Errors: as [Archive.State]; [store.ErrInvalid] if the cluster was restored in between; those of w and of ctx.
func (a *Archive) Record(ctx context.Context, w io.Writer, from, to time.Time, check func(*store.State) error) error {
	at, common := a.Reaching(from)
	p, err := at.near(from, common)
	if err != nil {
		return err
	}
	if after, _ := a.Reaching(to); after.Dir != at.Dir { // the log of one does not go on in the other
		return fmt.Errorf("the cluster was restored in between, begin at %s or end before that: %w", after.Pieces[0].From.Format(time.RFC3339Nano), store.ErrInvalid)
	}

	packed := gzip.NewWriter(w)
	out := bufio.NewWriterSize(packed, 256<<10)
	v := newVeil()
	state, err := v.begin(ctx, out, p, head{Begun: p.From.UnixNano(), From: from.UnixNano(), To: to.UnixNano()})
	if err != nil {
		return fmt.Errorf("%s: %w", p.Path, err)
	}

	state.Rest(resting(ctx))
	var buf []byte
	frame := func(kind byte, body []byte) (err error) {
		if buf, err = frames.Append(buf[:0], kind, frames.Bytes(body)); err == nil {
			_, err = out.Write(buf)
		}
		return err
	}
	for e, err := range at.Until(p.Index, to) {
		if err == nil {
			e, err = v.entry(e)
		}
		if err == nil {
			err = errors.Join(frame(frames.Entry, appendEntry(nil, e)), state.Replay(e), check(state), ended(ctx))
		}
		if err != nil {
			return err
		}
		if f := state.TakeFlush(); f != nil { // the history is not asked for
			state.Flushed(f)
		}
	}
	digest := binary.LittleEndian.AppendUint64(nil, state.Digest())
	return errors.Join(frame(frames.Digest, digest), out.Flush(), packed.Close())
}

// begin writes the beginning of a recording, and returns the state that whoever reads it will have.
func (v *veil) begin(ctx context.Context, w io.Writer, p *Piece, h head) (*store.State, error) {
	f, file, err := p.open()
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	f.Rest = resting(ctx)
	img, err := frames.ReadImage(f)
	if err != nil {
		return nil, err
	}

	var live bytes.Buffer
	if err := frames.WriteLive(&live, v.image(img)); err != nil {
		return nil, err
	}
	data, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	begin, err := frames.Append([]byte(magic), frames.Head, frames.Bytes(data))
	if err != nil {
		return nil, err
	}
	for _, part := range [][]byte{begin, live.Bytes()} {
		if _, err := w.Write(part); err != nil {
			return nil, err
		}
	}
	again, err := newFrames(io.MultiReader(bytes.NewReader([]byte(magic)), &live), wholePiece)
	if err != nil {
		return nil, err
	}
	again.Rest = f.Rest
	return frames.ReadLive(again)
}

// image returns an image of which each record is covered when it is read. The documents of tools and the audit log are not in it.
func (v *veil) image(img *store.Image) *store.Image {
	c := *img
	v.cover(&c.Meta)
	c.Arrivals, c.Queues, c.Paces, c.Runs = covered(v, img.Arrivals), covered(v, img.Queues), covered(v, img.Paces), covered(v, img.Runs)
	c.Sessions, c.Uniques, c.Calendars = covered(v, img.Sessions), covered(v, img.Uniques), covered(v, img.Calendars)
	c.Segments = covered(v, img.Segments)
	c.Records = func(func(*store.Record) error) error {
		return img.Records(func(*store.Record) error { return nil })
	}
	c.Schedules = func(yield func([]byte) error) error {
		return img.Schedules(func(row []byte) error {
			sc := new(store.Schedule)
			_, err := sc.UnmarshalMsg(row)
			if err == nil {
				v.cover(sc)
				row, err = sc.MarshalMsg(nil)
			}
			return errors.Join(err, yield(row))
		})
	}
	return &c
}

func covered[T any](v *veil, all func(func(*T) error) error) func(func(*T) error) error {
	return func(yield func(*T) error) error {
		return all(func(rec *T) error {
			v.cover(rec)
			return yield(rec)
		})
	}
}

// entry returns a covered entry.
func (v *veil) entry(e store.Entry) (store.Entry, error) {
	if len(e.Data) == 0 {
		return e, nil
	}
	b, err := store.DecodeBatch(e.Data)
	if err != nil {
		return e, err
	}
	v.cover(b)
	e.Data, err = store.EncodeBatch(nil, b)
	return e, err
}

// ReadRecording reads what [Archive.Record] has written. Errors: [store.ErrCorrupt], [store.ErrNewer], those of r.
func ReadRecording(r io.Reader) (*Recording, error) {
	packed, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	rec := &Recording{packed: packed}
	f, h, err := rec.open()
	if err != nil {
		return nil, err
	}
	if h.To == 0 {
		return nil, &store.CorruptError{Reason: "it is no recording"}
	}
	rec.From, rec.To = time.Unix(0, h.From).UTC(), time.Unix(0, h.To).UTC()

	for {
		kind, body, err := f.Next()
		if err != nil {
			return nil, &store.CorruptError{Reason: "the recording is cut short or changed"}
		}
		if kind == frames.Digest && len(body) == 8 {
			rec.digest = binary.LittleEndian.Uint64(body)
			return rec, nil
		}
	}
}

// open begins to read the file, and stands before its live state.
func (r *Recording) open() (f *frames.Reader, h head, err error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(r.packed))
	if err != nil {
		return nil, h, &store.CorruptError{Reason: "it is no recording: " + err.Error()}
	}
	if f, err = newFrames(unpacked, wholePiece); err != nil {
		return nil, h, err
	}
	h, err = readHead(f)
	return f, h, err
}

// State returns the state at From. Errors: [store.ErrCorrupt], [store.ErrFormat].
func (r *Recording) State() (*store.State, error) {
	f, _, err := r.open()
	if err != nil {
		return nil, err
	}
	state, err := frames.ReadLive(f)
	if err != nil {
		return nil, err
	}
	for e, err := range entriesOf(f) {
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

// Entries yields the entries after an index. An entry is valid until the next one.
func (r *Recording) Entries(after uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		f, _, err := r.open()
		if err == nil {
			_, err = frames.ReadLive(f)
		}
		if err != nil {
			yield(store.Entry{}, err)
			return
		}
		for e, err := range entriesOf(f) {
			if (err != nil || e.Index > after) && !yield(e, err) {
				return
			}
		}
	}
}

// Made reports whether a state is the one that the entries made when they were recorded. It is asked of the state after all of them.
func (r *Recording) Made(state *store.State) bool { return state.Digest() == r.digest }

// entriesOf yields the entries that a reader comes to. An entry is valid until the next one.
func entriesOf(f *frames.Reader) iter.Seq2[store.Entry, error] {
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
