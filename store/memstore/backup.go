package memstore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// backupMagic starts a backup and holds its version. It is followed by frames for
// the configuration, the live state, the history and the end. History rows are
// prefixed with their segment key.
const backupMagic = "escapement memory\x02\n"

// Backup writes a consistent snapshot and returns its Meta and cluster
// configuration. A slow w does not block other calls.
func (s *Store) Backup(w io.Writer) (store.Meta, []byte, error) {
	s.mu.RLock()
	if s.closed {
		s.mu.RUnlock()
		return store.Meta{}, nil, store.ErrClosed
	}
	meta, config := s.db.meta, s.db.config
	b, err := s.db.encode()
	s.mu.RUnlock()

	if err == nil {
		_, err = w.Write(b)
	}
	if err != nil {
		return store.Meta{}, nil, fmt.Errorf("write snapshot: %w", err)
	}
	return meta, config, nil
}

// Restore replaces the contents with a snapshot from [Store.Backup], reading r to
// EOF. On error they are unchanged. Errors: [store.ErrCorrupt], [store.ErrNewer],
// [store.ErrClosed], read errors.
func (s *Store) Restore(r io.Reader) error {
	b, err := io.ReadAll(r)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	db, err := decodeDatabase(b)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return store.ErrClosed
	}
	s.db = db
	return nil
}

func (db *database) encode() ([]byte, error) {
	var live bytes.Buffer
	err := frames.WriteLive(&live, db.image(false))
	b := []byte(backupMagic)
	add := func(kind byte, recs ...msgp.Marshaler) {
		var appendErr error
		b, appendErr = frames.Append(b, kind, func(b []byte) (_ []byte, err error) {
			for _, rec := range recs {
				if b, err = rec.MarshalMsg(b); err != nil {
					break
				}
			}
			return b, err
		})
		err = cmp.Or(err, appendErr)
	}

	if db.config != nil {
		add(frames.Config, msgp.Raw(msgp.AppendBytes(nil, db.config)))
	}
	b = append(b, live.Bytes()...)
	for _, v := range db.versions {
		add(frames.Version, v)
	}
	for at, r := range db.history.all() {
		add(frames.Final, &at, r)
	}
	for at, t := range db.ticks.all() {
		add(frames.Tick, &at, t)
	}
	for _, e := range db.journal {
		add(frames.Event, msgp.Raw(msgp.AppendBytes(msgp.AppendUint64(nil, e.Index), e.Data)))
	}
	add(frames.End)
	return b, err
}

func corrupt(reason string) error { return &store.CorruptError{Reason: reason} }

func decodeDatabase(b []byte) (*database, error) {
	f, err := frames.NewReader(bytes.NewReader(b), backupMagic, 64<<10)
	if err != nil {
		return nil, err
	}

	db := newDatabase()
	if err = db.decodeLive(f); err == nil {
		err = db.decodeHistory(f)
	}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, frames.ErrTorn):
		return nil, corrupt("snapshot is truncated or fails its checksum")
	case err != nil:
		return nil, err
	}
	return db, nil
}

func (db *database) decodeLive(f *frames.Reader) error {
	config, ok, err := f.Take(frames.Config)
	if err == nil && ok {
		db.config, _, err = msgp.ReadBytesBytes(config, nil)
	}
	if err != nil {
		return err
	}

	img, err := frames.ReadImage(f)
	if err != nil {
		return err
	}
	db.meta = img.Meta

	err = cmp.Or( // in the order in which they were written
		img.Arrivals(insertInto(db.recentRunIDs, func(a *store.Arrivals) uint64 { return a.Number })),
		img.Queues(insertInto(db.queues, func(q *store.Queue) string { return q.Name })),
		img.Paces(insertInto(db.rateLimiters, func(r *store.Rated) string { return r.Key })),
		img.Runs(insertInto(db.runs, func(r *store.Run) store.RunID { return r.ID })),
		img.Schedules(func(row []byte) error {
			sc, err := decode[store.Schedule](row)
			if err == nil {
				db.schedules[sc.ID] = sc
			}
			return err
		}),
		img.Sessions(insertInto(db.sessions, func(s *store.Session) uint64 { return s.ID })),
		img.Uniques(insertInto(db.uniques, func(u *store.Unique) string { return u.Key })),
		img.Calendars(insertInto(db.calendars, func(c *store.Calendar) string { return c.Name })),
		img.Records(insertInto(db.records, (*store.Record).ID)),
		img.Tasks(func(name string) error { db.tasks[name] = struct{}{}; return nil }),
		img.Segments(insertInto(db.segments, (*store.Segment).Key)),
	)
	if err != nil {
		return err
	}
	_, ok, err = f.Take(frames.LiveEnd)
	if err == nil && !ok {
		err = corrupt("snapshot has a frame out of order")
	}
	return err
}

func insertInto[K comparable, T any](to map[K]*T, key func(*T) K) func(*T) error {
	return func(rec *T) error {
		to[key(rec)] = rec
		return nil
	}
}

func (db *database) decodeHistory(f *frames.Reader) error {
	for {
		kind, body, err := f.Next()
		if err == nil && kind != frames.End {
			err = db.decodeRow(kind, body)
		}
		if err != nil {
			return err
		}
		if kind == frames.End {
			if _, _, err := f.Next(); !errors.Is(err, io.EOF) {
				return corrupt("snapshot has trailing data")
			}
			return nil
		}
	}
}

func (db *database) decodeRow(kind byte, body []byte) error {
	switch kind {
	case frames.Version:
		v, err := decode[store.ScheduleVersion](body)
		if err == nil {
			db.versions[store.VersionKey{Number: v.Number, Version: v.Version}] = v
		}
		return err
	case frames.Event:
		index, data, err := msgp.ReadUint64Bytes(body)
		if err == nil {
			data, _, err = msgp.ReadBytesBytes(data, nil)
		}
		e := store.PackedEvents{Index: index, Data: data}
		db.journal = append(db.journal, e)
		db.journalBytes += eventBytes(e)
		return err
	case frames.Final, frames.Tick:
	default:
		return fmt.Errorf("%w: snapshot has unknown frame kind %d", store.ErrNewer, kind)
	}

	var at store.SegmentKey
	body, err := at.UnmarshalMsg(body)
	if err != nil {
		return err
	}
	if kind == frames.Tick {
		t, err := decode[store.Tick](body)
		if err == nil {
			db.ticks.put(at, tickKeyOf(t), t)
		}
		return err
	}
	r, err := decode[store.Run](body)
	if err == nil {
		db.history.put(at, r.ID, r)
	}
	return err
}

type msgpCodec[T any] interface {
	*T
	msgp.Marshaler
	msgp.Unmarshaler
}

func decode[T any, P msgpCodec[T]](body []byte) (P, error) {
	rec := P(new(T))
	if _, err := rec.UnmarshalMsg(body); err != nil {
		return nil, corrupt(err.Error())
	}
	return rec, nil
}

func clone[T any, P msgpCodec[T]](rec P) (*T, error) {
	b, err := rec.MarshalMsg(nil)
	if err != nil {
		return nil, err
	}
	return decode[T, P](b)
}
