package runlog_test

import (
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler/internal/runlog"
)

// page returns a page with the given line numbers of one attempt.
func page(fence uint64, more bool, numbers ...int64) *runlog.Page {
	c := runlog.Chunk{Fence: fence, Attempt: int(fence)}
	for _, n := range numbers {
		c.Lines = append(c.Lines, runlog.Line{Number: n, Text: "x"})
	}
	return &runlog.Page{Chunks: []runlog.Chunk{c}, More: more}
}

func nextLines(m *runlog.PageMerger, final bool) (lines []string, held bool) {
	entries, held := m.Next(final)
	for _, l := range entries {
		lines = append(lines, fmt.Sprintf("%d.%d %s", l.Attempt, l.Number, l.Text))
	}
	return lines, held
}

func TestMerger_OrdersAndDeduplicates(t *testing.T) {
	m := runlog.NewPageMerger(0)
	m.Add(page(2, false, 1, 2))
	m.Add(page(1, true, 1, 2))
	lines, _ := nextLines(m, false)
	want(t, lines, "1.1 x", "1.2 x") // the first attempt may have more

	m.Add(page(1, false, 2, 3))
	lines, _ = nextLines(m, false)
	want(t, lines, "1.3 x", "2.1 x", "2.2 x")
}

func TestMerger_HoldsAtGapUntilFinal(t *testing.T) {
	m := runlog.NewPageMerger(0)
	m.Add(page(1, false, 1, 4))
	lines, held := nextLines(m, false)
	want(t, lines, "1.1 x")
	if !held {
		t.Error("held = false, want true")
	}

	m.Add(page(1, false, 2)) // arrived late at another store
	lines, held = nextLines(m, true)
	want(t, lines, "1.2 x", "1.3 line 3 is missing: only the first 1 MiB and last 3 MiB of an attempt are retained", "1.4 x")
	if held {
		t.Error("held = true, want false")
	}
}

func TestMerger_NamesUnreachableNodes(t *testing.T) {
	m := runlog.NewPageMerger(0)
	m.Unreachable = []string{"b"}
	m.Add(page(1, false, 3))
	lines, _ := nextLines(m, true)
	want(t, lines, "1.2 lines 1 to 2 are missing: node b is unreachable", "1.3 x")
	if l, missing := m.End(); !missing || l.Text != "there may be more lines: node b is unreachable" || l.Number != 3 {
		t.Errorf("End() = %+v, %v; want a gap naming node b", l, missing)
	}
}

func TestMerger_TailsAcrossStores(t *testing.T) {
	m := runlog.NewPageMerger(3)
	m.Add(page(1, false, 7, 8, 9))
	m.Add(page(2, false, 1, 2))
	lines, _ := nextLines(m, false)
	want(t, lines, "1.9 x", "2.1 x", "2.2 x")
}
