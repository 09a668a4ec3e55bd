package archive_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/store"
)

// record returns what has happened between two entries.
func record(t *testing.T, w *world, from, to int) []byte {
	t.Helper()
	dir := t.TempDir()
	writer := archive.New(dir, "a")
	w.begin(writer)
	w.run(to - int(writer.Last()))
	w.append(writer)
	var file bytes.Buffer
	if err := open(t, dir).Record(t.Context(), &file, w.time(from), w.time(to), noCheck); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// All commands that there are go through the veil, and the state that is recorded is made again.
func TestRecording_makes_the_same_state_again(t *testing.T) {
	for seed := range uint64(2) {
		w := newWorld(t, seed)
		w.run(100)
		rec, err := archive.ReadRecording(bytes.NewReader(record(t, w, 150, 300)))
		if err != nil {
			t.Fatal(err)
		}
		state, err := rec.State()
		if err != nil {
			t.Fatal(err)
		}
		if at := state.Meta().Index; at < 150 {
			t.Errorf("seed %d: it begins after entry %d, want 150 or later", seed, at)
		}
		if rec.Made(state) {
			t.Errorf("seed %d: the state at the beginning is that at the end", seed)
		}
		live := state.Live()
		for e, err := range rec.Entries(state.Meta().Index) {
			if err == nil {
				err = state.Replay(e)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if !rec.Made(state) || state.Meta().Index != 300 || live == 0 {
			t.Errorf("seed %d: after entry %d the state is another one than was recorded", seed, state.Meta().Index)
		}
		if got, want := state.Live(), w.state.Live(); got != want {
			t.Errorf("seed %d: %d live runs, without the veil %d", seed, got, want)
		}
	}
}

// What is hidden decides as it did.
func TestVeil_changes_no_answer(t *testing.T) {
	for seed := range uint64(4) {
		w := newWorld(t, seed)
		w.run(300)
		veil, plain, covered := archive.NewVeil(), store.NewState(), store.NewState()
		for _, e := range w.log {
			c, err := veil(e)
			if err != nil {
				t.Fatal(err)
			}
			is, was := results(t, covered, c), results(t, plain, e)
			if !slices.Equal(is, was) {
				b, _ := store.DecodeBatch(e.Data)
				for i := range was {
					if is[i] != was[i] {
						asked, _ := json.Marshal(b.Commands[i])
						t.Fatalf("seed %d, entry %d: %s has %s, without the veil %s", seed, e.Index, asked, is[i], was[i])
					}
				}
			}
		}
	}
}

// No bound of all tenants holds for locks, and the state knows them by the name of their tenant.
func TestVeil_leaves_locks_what_they_are(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	lock := store.Spec{Task: store.Locks, Queue: store.Locks, Tenant: store.Locks, Priority: store.Normal, Retry: store.Retry{Factor: 1, Attempts: 1}}
	data, err := store.EncodeBatch(nil, &store.Batch{Level: store.FormatLevel, Wall: now.UnixNano(), Elapsed: 1, Commands: []store.Command{
		{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{store.Locks}, Slots: 1}},
		{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue(store.AnyTenant), MaxWaiting: 1}, QueuePart: store.QueueConfig},
		{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{lock.Encode()}, Runs: []store.NewRun{
			{ID: store.NewRunID(now, [10]byte{1}), Key: "ledger"}, {ID: store.NewRunID(now, [10]byte{2}), Key: "stock"},
		}}},
	}})
	if err != nil {
		t.Fatal(err)
	}

	plain := store.Entry{Index: 1, Term: 1, Data: data}
	covered, err := archive.NewVeil()(plain)
	if err != nil {
		t.Fatal(err)
	}
	for what, e := range map[string]store.Entry{"plain": plain, "covered": covered} {
		st := store.NewState()
		if codes := results(t, st, e); st.Live() != 2 {
			t.Errorf("%s: %d locks are waited for, want 2; codes %v", what, st.Live(), codes)
		}
	}
}

// results applies an entry, and returns how each command fared.
func results(t *testing.T, st *store.State, e store.Entry) (codes []string) {
	t.Helper()
	b, err := store.DecodeBatch(bytes.Clone(e.Data))
	if err != nil {
		t.Fatal(err)
	}
	all, _ := st.Apply(e.Index, e.Term, b)
	for _, r := range all {
		codes = append(codes, fmt.Sprint(r.Code, r.Each))
	}
	return codes
}

func TestReadRecording_refuses_what_is_none(t *testing.T) {
	w := newWorld(t, 1)
	w.run(20)
	whole := record(t, w, 30, 40)
	changed := bytes.Clone(whole)
	changed[len(changed)/2] ^= 1
	for what, data := range map[string][]byte{"nothing": nil, "text": []byte("escapement"), "one that is cut short": whole[:len(whole)-20], "one that is changed": changed} {
		if _, err := archive.ReadRecording(bytes.NewReader(data)); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%s: got %v, want %v", what, err, store.ErrCorrupt)
		}
	}
}

// FuzzReadRecording gives the reader what may lie in a repository: it must not panic, and take no memory for lengths that are no lengths.
func FuzzReadRecording(f *testing.F) {
	f.Add([]byte(strings.Repeat("x", 40)))
	f.Fuzz(func(t *testing.T, data []byte) {
		rec, err := archive.ReadRecording(bytes.NewReader(data))
		if err == nil {
			_, _ = rec.State()
		}
	})
}
