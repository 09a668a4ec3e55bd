package archive_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
)

// record returns a recording of the entries between two indexes.
func record(t *testing.T, w *fixture, from, to int) []byte {
	t.Helper()
	dir := t.TempDir()
	writer := archive.New(dir, "a", crypt.Keys{})
	w.begin(writer)
	w.run(to - int(writer.Last()))
	w.append(writer)
	var file bytes.Buffer
	if err := open(t, dir).Record(t.Context(), &file, w.time(from), w.time(to), noCheck); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// The generator covers every command kind.
func TestLongRecording_ReproducesFinalState(t *testing.T) {
	for seed := range uint64(2) {
		w := newFixture(t, seed)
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
		if rec.Matches(state) {
			t.Errorf("seed %d: the initial state matches the final digest", seed)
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
		if !rec.Matches(state) || state.Meta().Index != 300 || live == 0 {
			t.Errorf("seed %d: the state after entry %d differs from the recording", seed, state.Meta().Index)
		}
		if got, want := state.Live(), w.state.Live(); got != want {
			t.Errorf("seed %d: live runs = %d, want %d", seed, got, want)
		}
	}
}

func TestLongRedactor_PreservesCommandResults(t *testing.T) {
	for seed := range uint64(4) {
		w := newFixture(t, seed)
		w.run(300)
		redact, plain, redacted := archive.NewRedactor(), store.NewState(), store.NewState()
		for _, e := range w.log {
			c, err := redact(e)
			if err != nil {
				t.Fatal(err)
			}
			is, was := results(t, redacted, c), results(t, plain, e)
			if !slices.Equal(is, was) {
				b, _ := store.DecodeBatch(e.Data)
				for i := range was {
					if is[i] != was[i] {
						command, _ := json.Marshal(b.Commands[i])
						t.Fatalf("seed %d, entry %d: result of redacted %s = %s, want %s", seed, e.Index, command, is[i], was[i])
					}
				}
			}
		}
	}
}

// The state exempts locks from tenant limits by their tenant name.
func TestRedactor_PreservesLockTenant(t *testing.T) {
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
	redacted, err := archive.NewRedactor()(plain)
	if err != nil {
		t.Fatal(err)
	}
	for what, e := range map[string]store.Entry{"plain": plain, "covered": redacted} {
		st := store.NewState()
		if codes := results(t, st, e); st.Live() != 2 {
			t.Errorf("%s: pending locks = %d, want 2; codes %v", what, st.Live(), codes)
		}
	}
}

// results applies an entry and returns each command's result code.
func results(t *testing.T, st *store.State, e store.Entry) (codes []string) {
	t.Helper()
	b, err := store.DecodeBatch(bytes.Clone(e.Data))
	if err != nil {
		t.Fatal(err)
	}

	// The sizes of stream items decide when pages enter the history. Redaction hides them
	// on purpose, since the lengths of a model's tokens reveal much of its text.
	for _, c := range b.Commands {
		if c.Append == nil {
			continue
		}
		for _, a := range c.Append.Appends {
			for i := range a.Items {
				a.Items[i].Value = nil
			}
		}
	}

	all, _ := st.Apply(e.Index, e.Term, b)
	for _, r := range all {
		codes = append(codes, fmt.Sprint(r.Code, r.Each))
	}
	return codes
}

// modifyContent flips a bit of a gzip file's content. Flipping one of the file itself may
// leave the content unchanged.
func modifyContent(t *testing.T, file []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	content[len(content)/2] ^= 1

	var modified bytes.Buffer
	w := gzip.NewWriter(&modified)
	if _, err := w.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return modified.Bytes()
}

func TestReadRecording_RejectsInvalidInput(t *testing.T) {
	w := newFixture(t, 1)
	w.run(20)
	whole := record(t, w, 30, 40)
	changed := modifyContent(t, whole)
	badBlock := bytes.Clone(whole)
	badBlock[10] |= 0b110 // a reserved block type, right after the gzip header
	for what, data := range map[string][]byte{"nothing": nil, "text": []byte("escapement"), "truncated": whole[:len(whole)-20], "modified": changed, "invalid compression": badBlock} {
		if _, err := archive.ReadRecording(bytes.NewReader(data)); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%s: got %v, want %v", what, err, store.ErrCorrupt)
		}
	}
}

// FuzzReadRecording checks that malformed input causes no panic or huge allocation.
func FuzzReadRecording(f *testing.F) {
	f.Add([]byte(strings.Repeat("x", 40)))
	f.Fuzz(func(t *testing.T, data []byte) {
		rec, err := archive.ReadRecording(bytes.NewReader(data))
		if err == nil {
			_, _ = rec.State()
		}
	})
}
