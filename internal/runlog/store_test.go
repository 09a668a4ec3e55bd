package runlog_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

var quiet = slog.New(slog.DiscardHandler)

// run returns the ID of a run created at minute n.
func run(n int) store.RunID {
	return store.NewRunID(time.Unix(int64(n)*60, 0), [10]byte{byte(n)})
}

// forEachStore runs f with an in-memory and an on-disk store.
func forEachStore(t *testing.T, f func(t *testing.T, s *runlog.Store)) {
	t.Helper()
	for kind, path := range map[string]string{"memory": "", "disk": filepath.Join(t.TempDir(), "logs.db")} {
		t.Run(kind, func(t *testing.T) {
			s := runlog.NewStore(path, quiet)
			t.Cleanup(func() {
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			})
			f(t, s)
		})
	}
}

// writer returns a function that logs and flushes lines of one attempt.
func writer(t *testing.T, s *runlog.Store, id store.RunID, fence uint64, attempt int) func(lines ...string) {
	t.Helper()
	sender := runlog.NewSender(func(_ context.Context, chunks []runlog.Chunk) error { return s.Put(chunks) })
	w := sender.Voice(id, fence, attempt)
	return func(lines ...string) {
		t.Helper()
		for _, text := range lines {
			w.Say(runlog.Line{Time: 1, Source: "test", Text: text})
		}
		if err := sender.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// readLog returns all matching lines as "attempt.number text".
func readLog(t *testing.T, s *runlog.Store, q runlog.Query) (lines []string) {
	t.Helper()
	m := runlog.NewPageMerger(q.Last)
	for {
		p, err := s.Read(q)
		if err != nil {
			t.Fatal(err)
		}
		m.Add(&p)
		entries, _ := m.Next(true)
		for _, l := range entries {
			lines = append(lines, fmt.Sprintf("%d.%d %s", l.Attempt, l.Number, l.Text))
		}
		q.After, q.Last = p.End, 0
		if !p.More {
			break
		}
	}
	if l, missing := m.End(); missing {
		lines = append(lines, l.Text)
	}
	return lines
}

func want(t *testing.T, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the log (-want +got):\n%s", diff)
	}
}

func TestStore_OrdersLinesPerRun(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		first, second, other := writer(t, s, run(1), 7, 1), writer(t, s, run(1), 9, 2), writer(t, s, run(2), 8, 1)
		first("a", "b")
		second("d")
		other("x")
		first("c")
		want(t, readLog(t, s, runlog.Query{Run: run(1)}), "1.1 a", "1.2 b", "1.3 c", "2.1 d")
		want(t, readLog(t, s, runlog.Query{Run: run(1), Attempt: 2}), "2.1 d")
		want(t, readLog(t, s, runlog.Query{Run: run(1), Last: 2}), "1.3 c", "2.1 d")
		want(t, readLog(t, s, runlog.Query{Run: run(2), Last: 9}), "1.1 x")
		want(t, readLog(t, s, runlog.Query{Run: run(3)}))
	})
}

func TestStore_TailSkipsLongLaterAttempt(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		writer(t, s, run(1), 7, 1)("a", "b", "c")
		writer(t, s, run(1), 8, 2)(slices.Repeat([]string{strings.Repeat("x", 10_000)}, 200)...)
		want(t, readLog(t, s, runlog.Query{Run: run(1), Attempt: 1, Last: 2}), "1.2 b", "1.3 c")
	})
}

func TestLongStore_RetainsHeadAndTail(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		write := writer(t, s, run(1), 1, 1)
		long := strings.Repeat("x", 1000)
		for range 25 {
			lines := make([]string, 400)
			for i := range lines {
				lines[i] = long
			}
			write(lines...)
		}

		lines := readLog(t, s, runlog.Query{Run: run(1)})
		gaps, bytes := 0, 0
		for _, l := range lines {
			bytes += len(l)
			if strings.Contains(l, "are missing: only the first 1 MiB and last 3 MiB of an attempt are retained") {
				gaps++
			}
		}
		if first, last := lines[0], lines[len(lines)-1]; !strings.HasPrefix(first, "1.1 x") || !strings.HasPrefix(last, "1.10000 x") {
			t.Errorf("log spans %.20q to %.20q, want lines 1 to 10000", first, last)
		}
		if gaps != 1 || bytes < 7<<19 || bytes > 9<<19 {
			t.Errorf("%d gaps, %d bytes; want 1 and about 4 MiB", gaps, bytes)
		}
	})
}

func TestLongStore_EvictsOldestRuns(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		s.SetMaxBytes(1 << 20)
		for n := 1; n <= 60; n++ {
			writer(t, s, run(n), uint64(n), 1)(strings.Repeat("x", 10_000), strings.Repeat("x", 10_000), strings.Repeat("x", 10_000), strings.Repeat("x", 10_000), strings.Repeat("x", 10_000))
		}
		want(t, readLog(t, s, runlog.Query{Run: run(1)}),
			"lines may have been evicted: each node retains 1 GiB of logs and evicts the oldest runs first")
		stored := 0
		for n := 1; n <= 60; n++ {
			if lines := readLog(t, s, runlog.Query{Run: run(n)}); strings.Contains(lines[0], "xxx") {
				stored++
			} else if stored > 0 {
				t.Fatalf("run %d was evicted before an older run", n)
			}
		}
		if stored < 10 || stored > 22 {
			t.Errorf("retained %d logs, want 10 to 22", stored)
		}
	})
}

func TestLongStore_RepeatedFloodKeepsOlderRuns(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		s.SetMaxBytes(6 << 20)
		writer(t, s, run(1), 1, 1)("quiet")
		for attempt := 1; attempt <= 8; attempt++ {
			writer(t, s, run(2), uint64(1+attempt), attempt)(slices.Repeat([]string{floodText}, 80)...)
		}
		want(t, readLog(t, s, runlog.Query{Run: run(1)}), "1.1 quiet")

		first, last := readLog(t, s, runlog.Query{Run: run(2), Attempt: 1}), readLog(t, s, runlog.Query{Run: run(2), Attempt: 8})
		if !slices.ContainsFunc(first, func(l string) bool { return strings.Contains(l, "missing") }) || len(last) != 80 {
			t.Errorf("the first attempt has %d lines and the last %d, want a gap and 80", len(first), len(last))
		}
	})
}

func TestStore_PrunesDeletedRuns(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		for n := 1; n <= 4; n++ {
			writer(t, s, run(n), uint64(n), 1)("a")
		}
		err := s.Prune(run(4).Time(), func(id store.RunID) uint64 {
			if id == run(2) {
				return 0
			}
			return runlog.NoFence
		})
		if err != nil {
			t.Fatal(err)
		}
		for n, lines := range map[int][]string{1: nil, 2: {"1.1 a"}, 3: nil, 4: {"1.1 a"}} {
			want(t, readLog(t, s, runlog.Query{Run: run(n)}), lines...)
		}
	})
}

func TestStore_Reopens(t *testing.T) {
	dir, err := os.MkdirTemp("", "runlog") //nolint:usetesting // Windows cannot remove the corrupt file, which stays mapped
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "logs.db")
	s := runlog.NewStore(path, quiet)
	want(t, readLog(t, s, runlog.Query{Run: run(1)}))
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("Stat before the first write = %v, want not exist", err)
	}
	writer(t, s, run(1), 1, 1)("a")

	t.Run("after restart", func(t *testing.T) {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Read(runlog.Query{Run: run(1)}); !errors.Is(err, runlog.ErrClosed) {
			t.Errorf("Read = %v, want ErrClosed", err)
		}
		s = runlog.NewStore(path, quiet)
		want(t, readLog(t, s, runlog.Query{Run: run(1)}), "1.1 a")
	})

	t.Run("after corruption", func(t *testing.T) {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		clear(data[2*os.Getpagesize():]) // all but the two meta pages
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		s = runlog.NewStore(path, quiet)
		if _, err := s.Read(runlog.Query{Run: run(1)}); err == nil {
			t.Error("Read of a corrupt file succeeded")
		}
		writer(t, s, run(1), 1, 1)("b")
		want(t, readLog(t, s, runlog.Query{Run: run(1)}), "1.1 b")
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

func TestStore_DiscardsInterruptedCreation(t *testing.T) {
	path := filepath.Join(t.TempDir(), "logs.db")
	if err := os.WriteFile(path+".new", make([]byte, 16<<10), 0o600); err != nil {
		t.Fatal(err)
	}
	s := runlog.NewStore(path, quiet)
	defer s.Close()

	writer(t, s, run(1), 1, 1)("first")
	if files, err := os.ReadDir(filepath.Dir(path)); len(files) != 1 || files[0].Name() != "logs.db" {
		t.Errorf("got files %v (%v), want only logs.db", files, err)
	}
}

func TestStore_KeepsFirstCopyInUnorderedBatch(t *testing.T) {
	chunk := func(n int, number int64, text string) runlog.Chunk {
		return runlog.Chunk{Run: run(n), Fence: 1, Attempt: 1, Offset: 100 * (number - 1), Lines: []runlog.Line{{Number: number, Time: 1, Text: text}}}
	}
	forEachStore(t, func(t *testing.T, s *runlog.Store) {
		for _, batch := range [][]runlog.Chunk{
			{chunk(2, 1, "a"), chunk(1, 2, "b"), chunk(2, 1, "copy")},
			{chunk(3, 2, "b"), chunk(2, 1, "copy"), chunk(3, 1, "a"), chunk(1, 1, "a"), chunk(3, 2, "copy"), chunk(2, 2, "b")},
		} {
			if err := s.Put(batch); err != nil {
				t.Fatal(err)
			}
		}
		for n := 1; n <= 3; n++ {
			want(t, readLog(t, s, runlog.Query{Run: run(n)}), "1.1 a", "1.2 b")
		}
	})
}
