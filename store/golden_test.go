package store_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
)

// record is a type that is stored as a row.
type record interface {
	msgp.Marshaler
	msgp.Unmarshaler
}

var goldenSpec = &store.Spec{
	Task: "mail.send", Queue: "default", Tenant: "acme", Priority: store.High, Within: 2, Preemptible: true,
	Timeout: 3 * second, ExpireAfter: 4 * second, EndAfter: 6 * second, UniqueFor: 5 * second,
	Retry:  store.Retry{Initial: second, Max: 60 * second, Factor: 1.5, Jitter: 0.25, Attempts: 7},
	Labels: []store.Pair{{Key: "gpu", Value: "yes"}}, Uses: []store.Use{{Name: "gpu", N: 4}},
}

func goldenStep() *store.Step {
	return &store.Step{
		Parent: id(3), Name: "pay", Number: 4, Kind: store.StepSignal, When: store.StepFinally, Optional: true, Delay: 5,
		Needs: []store.RunID{id(6)},
	}
}

// goldenRun has every field.
func goldenRun() *store.Run {
	return &store.Run{
		ID: id(1), Spec: goldenSpec, Input: []byte(`{"to":"a"}`), State: store.Failed, Clock: store.Wall,
		Due: epoch, Created: epoch + 1, Started: epoch + 2, Finished: epoch + 3, Fence: 4, Session: 5, Attempt: 6,
		Failures: 7, Crashes: 8, Interrupts: 9, Snoozes: 10, Index: 17, Place: store.PlaceYielded, Step: goldenStep(), Asked: true,
		More: &store.RunMore{
			Unique: "k", UniqueUntil: 11, Meta: []store.Pair{{Key: "a", Value: "b"}}, ExpireAt: 12,
			Schedule: "nightly", Version: 13, Nominal: 14, Trace: "00-01", Checkpoint: []byte("at 3"),
			Result: []byte("42"), Error: "broke", Panicked: true, Unread: 18, Revived: 15, Home: 16,
			EndBy: 19, TimedOut: true, Since: 20, Limit: 21,
			Steps: &store.Steps{
				Added: 1, Awaits: []store.RunID{id(2)}, Ending: store.Failed, Follow: id(3), Failed: "f", Undone: true, Paused: true,
				Tidied: []store.RunID{id(4)}, Cut: true, Signals: []store.Signal{{Name: "s", Value: []byte("v")}},
			},
			Attempts: []store.Attempt{{Number: 1, Fence: 2, Session: 3, Started: 4, Finished: 5, Outcome: store.OutcomeFailed, Error: "e", Panicked: true}},
		},
	}
}

func goldenSchedule() *store.Schedule {
	return &store.Schedule{
		ID: "nightly", Number: 1, Version: 2,
		Trigger: store.Trigger{
			Kind: store.TriggerCron, Expr: "0 3 * * *", Zone: "Europe/Berlin", Dialect: 1, Version: 2, DST: 3, HashKey: "h",
			Every: 4, After: []string{"exports"}, Times: []int64{5, 6}, Jitter: 7, From: 8, Until: 9, Name: "n", Params: []byte("p"),
			Except: []store.Exclusion{{Days: []int32{1}, Spans: []store.Span{{From: 2, To: 3}}, Expr: "e", Length: 4, ICS: []byte("i"), Calendar: "c"}},
		},
		Spec: goldenSpec, Input: []byte("{}"), Meta: []store.Pair{{Key: "a", Value: "b"}},
		Overlap: store.OverlapAllow, CatchUp: store.CatchUpNone, MaxAge: 3, Paused: true, PausedAt: 4, App: "app", Gen: 5,
		CreatedAt: 6, ChangedAt: 7, Deleted: 11, Next: 8, Decided: []store.Span{{From: 9, To: 10}}, Live: []store.RunID{id(1)},
		MaxRuns: 22, Fired: 23, Succeeded: []string{"exports"}, Since: 24, Last: 25,
		Canary: &store.Canary{
			Version: 1, Spec: goldenSpec, Input: []byte("n"), Meta: []store.Pair{{Key: "a", Value: "b"}}, Share: 2, Allowed: 3,
			MaxTook: 4, Need: 5, Ended: 6, Failures: 7, Author: "u", Note: "o", At: 8,
		},
		QueueMax: 12, MaxCount: 13, Pace: 14, Pause: store.Span{From: 15, To: 16}, Backfills: 17,
		Waiting: []store.Wait{{Kind: store.WaitBackfill, From: 18, To: 19, At: 20, Pace: 21, Run: id(2), Since: 26}},
		Earlier: []store.EarlierTrigger{{Since: 26, Trigger: store.Trigger{Kind: store.TriggerCron, Expr: "@daily"}}},
		Loose:   []store.Tick{{Schedule: 1, Version: 2, From: 3, To: 4, Outcome: store.TickMerged, Decided: 5, Index: 6}},
	}
}

// goldenRecords are one of each kind of record, every field set.
func goldenRecords() map[string]record {
	result := store.Result{Code: store.CodeUnique, Run: id(1), Text: "k", N: 2, Each: []store.Code{store.OK, store.CodeStale}}
	return map[string]record{
		"run":      goldenRun(),
		"schedule": goldenSchedule(),
		"tick": &store.Tick{
			Schedule: 1, Version: 2, From: 3, To: 4, Outcome: store.TickMissed, Reason: "late", Run: id(1), Decided: 5, Index: 7, Late: 6, Backfill: true,
		},
		"calendar": &store.Calendar{Name: "c", Version: 1, Except: []store.Exclusion{{Days: []int32{1}}}, Changed: 2},
		"record":   &store.Record{Space: "notes", Key: "k", Version: 1, Changed: 2, Data: []byte("d")},
		"change": &store.Change{
			Author: store.Author{Name: "ann", Note: "n", From: "10.0.0.1"}, Action: "cancel", Target: "t", Detail: "d", Refused: true,
			Count: 1, At: 2, Until: 3, Index: 4,
		},
		"version": &store.ScheduleVersion{Number: 1, Version: 2, At: 3, Author: "a", Note: "n", Trial: "t", Schedule: goldenSchedule()},
		"queue":   &store.Queue{Name: "default", Limit: 3, Paused: true},
		"session": &store.Session{
			ID: 1, Node: "a", Tasks: []string{"mail.send"}, Slots: 6, Opened: 2, Seen: 3, Acked: 4, Ended: true, Stops: true,
			Labels: []store.Pair{{Key: "zone", Value: "eu"}}, Resources: []store.Use{{Name: "gpu", N: 8}},
			Results: []store.Kept{{Seq: 5, Result: result}},
		},
		"segment":  &store.Segment{Kind: store.TickSegment, Time: 1, Part: 2, Rows: 3, Bytes: 4, Last: 5, Steps: 6, StepBytes: 7},
		"unique":   &store.Unique{Key: "mail.send\x00k", Holder: id(1), Until: 2},
		"arrivals": &store.Arrivals{Number: 1, Runs: []store.RunID{id(1), id(2)}, Entries: []store.Arrived{{Index: 2, Runs: 2}}},
		"meta": &store.Meta{
			Format: 1, Level: 1, Index: 2, Term: 3, Elapsed: 4, Wall: 5, Fence: 6, Session: 7, Schedule: 8,
			Named: 9, Forgotten: 10, Pruned: 11, Record: 12, Dropped: 13,
			Cluster: "c", Nodes: []store.NodeRecord{{ID: "a", Incarnation: "i", Address: "a:1", Level: 1, Observer: true}},
			Origin: &store.Origin{Cluster: "o", Index: 11},
			Leap:   &store.Leap{Wall: 11, Term: 12, Over: []store.Span{{From: 13, To: 14}}},
			Known:  &store.Moment{Wall: 15, Elapsed: 16},
		},
		"batch": goldenBatch(),
	}
}

// goldenBatch has a command of every kind, every field set.
func goldenBatch() *store.Batch {
	run := &store.RunCommand{ID: id(1), Row: goldenRun(), Segment: store.SegmentKey{Kind: store.RunSegment, Time: 1, Part: 2}, AsOf: 3}
	bodies := []store.Command{
		{Kind: store.KindEnqueue, Session: 1, Seq: 2, Ack: 3, Enqueue: &store.Enqueue{
			Specs: [][]byte{goldenSpec.Encode()},
			Runs: []store.NewRun{{
				ID: id(1), Spec: 1, Clock: store.Wall, Due: 2, Input: []byte("{}"), Unique: "k",
				Meta: []store.Pair{{Key: "a", Value: "b"}}, Trace: "00-01", Tried: 4,
			}},
			AsOf: 3, Named: true,
		}},
		lease(id(1), id(2)),
		{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{{
			Run: id(1), Fence: 2, Outcome: store.OutcomeFailed, Started: 3, Finished: 4, Result: []byte("r"), Error: "e",
			Panicked: true, Delay: 5, Backoff: 6,
		}}}},
		{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: id(1), Fence: 2, Reason: "r", Backoff: 3}},
		{Kind: store.KindCheckpoint, Checkpoint: &store.Checkpoint{Run: id(1), Fence: 2, Data: []byte("d")}},
		{Kind: store.KindCancel, Run: run},
		{Kind: store.KindRetryNow, Run: run},
		{Kind: store.KindExpire, Expire: &store.Expire{Runs: []store.RunID{id(1)}}},
		{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
			Schedule: *goldenSchedule(), Next: 1, Before: 5, Author: "a", Note: "n", Only: 2, Canary: &store.Canary{Version: 3, Spec: goldenSpec, Share: 4},
		}},
		{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "nightly", Paused: true}},
		{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "nightly"}},
		{Kind: store.KindTick, Tick: &store.TickCommand{
			Schedule: "nightly", Version: 1, Armed: 2, Spans: []store.DecidedSpan{{From: 3, To: 4, Outcome: store.TickMerged, Reason: "r"}},
			Waits: []store.Span{{From: 7, To: 8}}, Nominal: 5, Reason: "r", Run: id(1), Delay: 9, Next: 6, Before: 10,
		}},
		{Kind: store.KindRearm, Rearm: &store.Rearm{Ticks: []store.RearmTick{{Schedule: "nightly", Version: 1, Armed: 2, Next: 3}}}},
		{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 1, Paused: true}},
		{Kind: store.KindOpenSession, Open: &store.OpenSession{
			Node: "a", Tasks: []string{"mail.send"}, Slots: 1, Asks: []string{"mail.read"}, Uses: []string{"mail"}, Below: 2,
			Labels: []store.Pair{{Key: "zone", Value: "eu"}}, Resources: []store.Use{{Name: "gpu", N: 8}},
		}},
		{Kind: store.KindEndSession, End: &store.EndSession{ID: 1}},
		{Kind: store.KindPrune, Prune: &store.Prune{Segments: []store.SegmentKey{{Kind: store.TickSegment, Time: 1, Part: 2}}, Schedules: []string{"gone"}}},
		{Kind: store.KindSetCluster, Cluster: &store.SetCluster{ID: "c", Level: 1, Put: []store.NodeRecord{{ID: "a"}}, Remove: []string{"b"}}},
		{Kind: store.KindStart, Start: &store.StartCommand{
			Schedule: "nightly", Wait: store.Wait{Kind: store.WaitMissed, From: 1, To: 2, At: 3, Pace: 4, Run: id(3)},
			Ticks: []store.RunNow{{Nominal: 1, Run: id(1), Before: 3}}, Left: 2,
		}},
		{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "nightly", Run: id(1)}},
		{Kind: store.KindBackfill, Backfill: &store.Backfill{Schedule: "nightly", Version: 1, Before: 2, Spans: []store.Span{{From: 3, To: 4}}, Pace: 5}},
		{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{Calendar: store.Calendar{Name: "c", Except: []store.Exclusion{{Days: []int32{1}}}}, Delete: true}},
		{Kind: store.KindCanary, Canary: &store.EndCanary{Schedule: "nightly", Promote: true, Author: "a"}},
		{Kind: store.KindYield, Yield: &store.Yield{Run: id(1), Fence: 2, Back: true}},
		{Kind: store.KindStopSession, End: &store.EndSession{ID: 1}},
		{Kind: store.KindAddSteps, Steps: &store.AddSteps{
			Run: id(1), Fence: 2, Before: 3, Specs: [][]byte{goldenSpec.Encode()},
			Steps: []store.NewStep{{Run: store.NewRun{ID: id(2)}, Step: *goldenStep(), Met: 1, Result: []byte("r"), Error: "e", Skipped: "k"}},
		}},
		{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(1), Signal: store.Signal{Name: "go", Value: []byte("v")}}},
		{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: id(1)}},
		{Kind: store.KindResumeRun, Run: &store.RunCommand{ID: id(1)}},
		{Kind: store.KindPutRecord, By: &store.Author{Name: "ann", Note: "n", From: "f"}, Record: &store.PutRecord{
			Record: store.Record{Space: "notes", Key: "k", Version: 1, Data: []byte("d")}, Delete: true,
		}},
		{Kind: store.KindRefused, By: &store.Author{Name: "ann"}, Refused: &store.Change{Action: "cancel", Target: "t", Count: 1}},
	}
	return &store.Batch{Level: 1, Leap: store.LeapSettled, False: 3, Known: true, Wall: epoch, Elapsed: epoch + 1, Commands: bodies}
}

// goldenFile returns the bytes of a hex file of a format level. With -update it
// first writes want, unless the level is frozen.
func goldenFile(t *testing.T, level int, name string, want []byte) []byte {
	t.Helper()
	prereq.Fixtures(t)
	path := filepath.Join("testdata", fmt.Sprintf("format%d", level), name+".hex")
	if want != nil && golden.UpdatesLevel(level) {
		var text strings.Builder
		for line := range chunks(want, 32) {
			fmt.Fprintln(&text, hex.EncodeToString(line))
		}
		if err := os.WriteFile(path, []byte(text.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func chunks(b []byte, n int) func(func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for len(b) > 0 {
			m := min(n, len(b))
			if !yield(b[:m]) {
				return
			}
			b = b[m:]
		}
	}
}

// ignoreCaches compares only stored fields.
var ignoreCaches = cmp.Options{
	cmpopts.IgnoreUnexported(store.Spec{}, store.Run{}, store.RunMore{}, store.Step{}),
}

func TestFormat1_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level1, goldenRecords()) }

func checkGoldens(t *testing.T, level int, records map[string]record) {
	t.Helper()
	for name, want := range records {
		encoded, err := want.MarshalMsg(nil)
		if err != nil {
			t.Fatal(err)
		}
		golden := goldenFile(t, level, name, encoded)
		if !bytes.Equal(encoded, golden) {
			t.Errorf("%s: written as\n%x\nwant\n%x", name, encoded, golden)
		}
		got := reflect.New(reflect.TypeOf(want).Elem()).Interface().(record)
		if rest, err := got.UnmarshalMsg(golden); err != nil || len(rest) > 0 {
			t.Errorf("%s: %v, %d bytes left", name, err, len(rest))
		}
		if diff := cmp.Diff(want, got, ignoreCaches); diff != "" {
			t.Errorf("%s: -want +got\n%s", name, diff)
		}
	}
}

func TestFormat10_BatchHasEveryCommand(t *testing.T) {
	b, err := store.DecodeBatch(goldenFile(t, store.Level10, "batch", nil))
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range b.Commands {
		if c.Kind != store.Kind(i+1) {
			t.Errorf("command %d has kind %d", i, c.Kind)
		}
	}

	// A command with every body set is rejected only for an unknown kind.
	next := store.Command{}
	for _, c := range b.Commands {
		for i := range reflect.TypeFor[store.Command]().NumField() {
			if f := reflect.ValueOf(c).Field(i); f.Kind() == reflect.Pointer && !f.IsNil() {
				reflect.ValueOf(&next).Elem().Field(i).Set(f)
			}
		}
	}
	next.Kind = store.Kind(len(b.Commands) + 1)
	data := encodeBatch(t, &store.Batch{Level: 1, Commands: []store.Command{next}})
	if _, err := store.DecodeBatch(data); err == nil {
		t.Error("the golden batch lacks a command kind")
	}
}

func TestFormat1_JournalMatchesGoldens(t *testing.T) {
	m := newMachine(t)
	row := func() []byte {
		var last store.PackedEvents
		for e := range m.s.UnflushedEvents() {
			last = e
		}
		return last.Data
	}
	script := map[string]func(){
		"journal-run": func() {
			m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}))
			m.mustApply(lease(id(1)))
		},
		"journal-schedule": func() {
			m.mustApply(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
				Schedule: store.Schedule{ID: "nightly", Spec: &mail}, Next: epoch + 1,
			}})
			m.mustApply(store.Command{Kind: store.KindTick, Tick: &store.TickCommand{
				Schedule: "nightly", Version: 1, Armed: epoch + 1, Nominal: epoch + 1, Run: id(3),
			}})
		},
		"journal-queue": func() { m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q", Limit: 1}}) },
	}
	for _, name := range []string{"journal-run", "journal-schedule", "journal-queue"} {
		script[name]()
		golden := goldenFile(t, store.Level1, name, row())
		if !bytes.Equal(row(), golden) {
			t.Errorf("%s: written as %x, want %x", name, row(), golden)
		}
		n := 0
		for e, err := range store.UnpackEvents(store.PackedEvents{Index: m.index, Data: golden}) {
			if err != nil || e.Index != m.index || e.Wall != epoch {
				t.Errorf("%s: %+v, %v", name, e, err)
			}
			if got := m.events[n]; e.Kind != got.Kind || got.Run != nil && (e.Run != got.Run.ID || e.Task != got.Run.Spec.Task) || got.Tick != nil && e.Tick != got.Tick.Outcome {
				t.Errorf("%s: event %d is %+v, want %+v", name, n, e, got)
			}
			n++
		}
		if n != len(m.events) {
			t.Errorf("%s: %d events, want %d", name, n, len(m.events))
		}
	}
}
