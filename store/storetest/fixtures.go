package storetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

// start is the base time of the fixtures, aligned to a day.
var start = time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)

const msPerHour = 3_600_000 // ms

func runID(at time.Time, n uint64) store.RunID { return store.NewRunID(at, store.Entropy(0, n)) }

var testSpec = &store.Spec{Task: "mail.send", Queue: "default", Retry: store.Retry{Initial: 1, Max: 2, Factor: 1, Attempts: 3}}

func liveRun(id store.RunID, text string) *store.Run {
	return &store.Run{ID: id, Spec: testSpec, Input: []byte(text), Due: 7, Created: 8}
}

func finalRun(id store.RunID, text string) *store.Run {
	r := liveRun(id, text)
	r.State, r.Finished = store.Succeeded, 9
	r.More = &store.RunMore{Result: []byte(text)}
	return r
}

func hourSegment(id store.RunID, part uint32) store.SegmentKey {
	return store.SegmentKey{Kind: store.RunSegment, Time: uint32(id.Time().UnixMilli() / msPerHour), Part: part}
}

type flushGenerator struct{ index uint64 }

func (f *flushGenerator) next() *store.Flush {
	f.index += 10
	return &store.Flush{
		Meta:      store.Meta{Format: store.FormatLevel, Level: store.FormatLevel, Index: f.index, Term: 2, Wall: 3},
		Schedules: map[string]*store.Schedule{},
		Queues:    map[string]*store.Queue{},
		Sessions:  map[uint64]*store.Session{},
		Uniques:   map[string]*store.Unique{},
		Paces:     map[string]*store.Rated{},
		Calendars: map[string]*store.Calendar{},
		Records:   map[string]*store.Record{},
		Versions:  map[store.VersionKey]*store.ScheduleVersion{},
		Segments:  map[store.SegmentKey]*store.Segment{},
		Arrivals:  map[uint64]*store.Arrivals{},
	}
}

func addFinal(f *store.Flush, r *store.Run, part uint32, wasLive bool) {
	f.Runs = append(f.Runs, store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: hourSegment(r.ID, part), Gone: wasLive})
}

func addLive(f *store.Flush, r *store.Run) {
	f.Runs = append(f.Runs, store.ChangedRun{ID: r.ID, Run: r})
}

func addTick(f *store.Flush, schedule uint64, from, to time.Time, part uint32) {
	day := uint32(max(to.UnixNano(), 0) / int64(24*time.Hour))
	f.Ticks = append(f.Ticks, store.TickRow{
		Segment: store.SegmentKey{Kind: store.TickSegment, Time: day, Part: part},
		Tick:    store.Tick{Schedule: schedule, From: from.UnixNano(), To: to.UnixNano(), Outcome: store.TickMissed},
	})
}

func addAllRecordKinds(f *store.Flush) *store.Flush {
	live, final := runID(start, 1), runID(start, 2)
	addLive(f, liveRun(live, "live"))
	addFinal(f, finalRun(final, "final"), 0, false)
	f.Schedules["nightly"] = &store.Schedule{ID: "nightly", Number: 1, Spec: testSpec, Decided: []store.Span{{From: 1, To: 2}}, Live: []store.RunID{live}}
	f.Queues["default"] = &store.Queue{Name: "default", Limit: 3}
	f.Sessions[1] = &store.Session{ID: 1, Node: "a", Results: []store.Kept{{Seq: 4, Result: store.Result{Code: store.CodeUnique, Run: live}}}}
	f.Uniques["mail.send\x00k"] = &store.Unique{Key: "mail.send\x00k", Holder: final, Until: 99}
	f.Paces["mail"] = &store.Rated{Key: "mail", Next: 77}
	f.Calendars["holidays"] = &store.Calendar{Name: "holidays", Version: 2, Except: []store.Exclusion{{Days: []int32{1}}}}
	f.Records["notes\x00k"] = &store.Record{Space: "notes", Key: "k", Version: 3, Data: []byte("text")}
	f.Versions[store.VersionKey{Number: 1, Version: 2}] = &store.ScheduleVersion{Number: 1, Version: 2, Schedule: &store.Schedule{ID: "nightly", Spec: testSpec}}
	f.Versions[store.VersionKey{Number: 1, Version: 1}] = &store.ScheduleVersion{Number: 1, Version: 1, Schedule: &store.Schedule{ID: "nightly", Spec: testSpec}}
	f.Tasks = []string{"mail.send", "report.build"}
	f.Segments[hourSegment(final, 0)] = &store.Segment{Time: hourSegment(final, 0).Time, Rows: 1}
	addTick(f, 1, start, start, 0)
	f.Events = []store.PackedEvents{{Index: f.Meta.Index, Data: []byte("events")}}
	f.Arrivals[7] = &store.Arrivals{Number: 7, Runs: []store.RunID{live}, Entries: []store.Arrived{{Index: 3, Runs: 1}}}
	return f
}

type backendDump struct {
	Meta                                                   string
	Runs, Schedules, Queues, Sessions, Uniques, Segments   map[string]string
	Tasks                                                  map[string]bool
	Calendars, Arrivals, Records, Paces                    map[string]string
	FinalRuns, Ticks, Versions                             []string
	Events                                                 []string
	Configuration                                          string
	LiveRuns, FinalRows, TickRows, JournalFrom, JournalEnd int64
}

// newBackendDump returns the dump of a backend that holds only meta.
func newBackendDump(meta *store.Meta) backendDump {
	return backendDump{
		Meta: encode(meta), Tasks: map[string]bool{},
		Runs: map[string]string{}, Schedules: map[string]string{}, Queues: map[string]string{},
		Sessions: map[string]string{}, Uniques: map[string]string{}, Segments: map[string]string{}, Calendars: map[string]string{},
		Arrivals: map[string]string{}, Records: map[string]string{}, Paces: map[string]string{},
	}
}

// dumpBackend dumps a backend, with the ticks and versions of schedules 1 to 9.
func dumpBackend(tb testing.TB, b Backend) backendDump {
	tb.Helper()
	img := image(tb, b)
	c := newBackendDump(&img.Meta)
	c.Configuration = string(b.Configuration())

	for _, err := range []error{
		img.Runs(func(r *store.Run) error { c.Runs[r.ID.String()] = encode(r); return nil }),
		img.Schedules(func(row []byte) error {
			s := new(store.Schedule)
			_, err := s.UnmarshalMsg(row)
			c.Schedules[s.ID] = encode(s)
			return err
		}),
		img.Queues(func(q *store.Queue) error { c.Queues[q.Name] = encode(q); return nil }),
		img.Sessions(func(s *store.Session) error { c.Sessions[fmt.Sprint(s.ID)] = encode(s); return nil }),
		img.Uniques(func(u *store.Unique) error { c.Uniques[u.Key] = encode(u); return nil }),
		img.Paces(func(r *store.Rated) error { c.Paces[r.Key] = encode(r); return nil }),
		img.Calendars(func(cal *store.Calendar) error { c.Calendars[cal.Name] = encode(cal); return nil }),
		img.Records(func(r *store.Record) error { c.Records[r.ID()] = encode(r); return nil }),
		img.Segments(func(s *store.Segment) error { c.Segments[fmt.Sprint(s.Key())] = encode(s); return nil }),
		img.Arrivals(func(a *store.Arrivals) error { c.Arrivals[fmt.Sprint(a.Number)] = encode(a); return nil }),
		img.Tasks(func(name string) error { c.Tasks[name] = true; return nil }),
	} {
		if err != nil {
			tb.Fatalf("read backend snapshot: %v", err)
		}
	}

	c.FinalRuns = collect(tb, b.Runs(tb.Context(), &store.Query{States: store.Final, StreamPages: true}), func(r *store.Run) string { return encode(r) })
	for schedule := uint64(1); schedule < 10; schedule++ {
		c.Ticks = append(c.Ticks, collect(tb, b.Ticks(schedule, -1<<62, 1<<62, false), func(t *store.Tick) string { return encode(t) })...)
		c.Versions = append(c.Versions, collect(tb, b.Versions(schedule), func(v *store.ScheduleVersion) string { return encode(v) })...)
	}

	c.Events = collect(tb, b.Events(0), func(e store.PackedEvents) string { return fmt.Sprintf("%d %x", e.Index, e.Data) })
	st := b.Stats()
	c.LiveRuns, c.FinalRows, c.TickRows = st.LiveRuns, st.FinalRuns, st.Ticks
	c.JournalFrom, c.JournalEnd = int64(st.JournalFirst), int64(st.JournalLast)
	return c
}

func collect[T any](tb testing.TB, seq func(func(T, error) bool), show func(T) string) []string {
	tb.Helper()
	var all []string
	for rec, err := range seq {
		if err != nil {
			tb.Fatalf("list backend rows: %v", err)
		}
		all = append(all, show(rec))
	}
	return all
}

func image(tb testing.TB, b Backend) *store.Image {
	tb.Helper()
	img, err := b.Image()
	if err != nil {
		tb.Fatalf("Image: %v", err)
	}
	return img
}

func commit(tb testing.TB, b Backend, f *store.Flush) {
	tb.Helper()
	if err := b.Commit(f, []byte("configuration")); err != nil {
		tb.Fatalf("Commit: %v", err)
	}
}

func closeBackend(tb testing.TB, b Backend) {
	tb.Helper()
	if err := b.Close(); err != nil {
		tb.Fatalf("Close: %v", err)
	}
}

func reopen(tb testing.TB, p Place, b Backend) Backend {
	tb.Helper()
	closeBackend(tb, b)
	return p.Open(tb, Bounds{})
}

func checkEqual(tb testing.TB, what string, got, want any) {
	tb.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		tb.Errorf("%s: -want +got\n%s", what, diff)
	}
}
