//go:build unix

package harness_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
)

// verify drains the cluster, compares the nodes with each other and with the
// acknowledged calls, and resumes the schedules.
func (c *testCluster) verify() {
	c.t.Helper()
	began := time.Now()
	c.note("rest")
	c.send(command{Do: "rest"}, c.ids...)
	c.note("settle")
	c.send(command{Do: "settle"}, c.ids[0])
	c.note("dump")
	dumps := make(map[string]*nodeDump, len(c.ids))
	for _, id := range c.ids {
		o := command{Do: "dump", Path: filepath.Join(c.dir, id+".picture"), After: c.applied, Ticks: c.last}
		if !c.since.IsZero() {
			o.From = c.since.Add(-clockSlack)
		}
		c.send(o, id)
		dumps[id] = c.readDump(o.Path)
	}
	first := dumps[c.ids[0]]
	for _, id := range c.ids[1:] {
		compareDumps(c.t, c.ids[0], first, id, dumps[id])
	}
	h := c.history(first)
	for i, b := range h.Check() {
		if i == 20 {
			c.t.Error("…")
			break
		}
		c.t.Error(b)
	}
	c.finishRound(first, h, began)
	c.send(command{Do: "resume"}, c.ids[0])
}

// clockSlack is how far tick times may lag the wall clock.
const clockSlack = 30 * time.Second

// readDump reads a node's dump, without earlier rounds or fields that depend on the
// query time.
func (c *testCluster) readDump(path string) *nodeDump {
	c.t.Helper()
	b, err := os.ReadFile(path)
	p := new(nodeDump)
	if err == nil {
		err = json.Unmarshal(b, p)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	p.Runs = slices.DeleteFunc(p.Runs, func(r scheduler.Run) bool {
		previous, old := c.known[r.ID]
		if old && (previous.State != r.State || previous.Fence != r.Fence || !bytes.Equal(previous.Result, r.Result)) {
			c.t.Errorf("run %v changed from %v under fence %d to %v under %d", r.ID, previous.State, previous.Fence, r.State, r.Fence)
		}
		return old
	})
	for i := range p.Runs {
		p.Runs[i].Due = time.Time{} // depends on the current clock offset
		p.Runs[i].Worker = ""       // cleared when the process exits
	}
	for id, ticks := range p.Ledgers {
		// A tick in a pause gets its outcome only when the pause ends.
		for len(ticks) > 0 && ticks[len(ticks)-1].Outcome == scheduler.TickPaused {
			ticks = ticks[:len(ticks)-1]
		}
		p.Ledgers[id] = ticks
	}
	return p
}

func compareDumps(t *testing.T, a string, one *nodeDump, b string, other *nodeDump) {
	t.Helper()
	runs := make(map[scheduler.RunID]scheduler.Run, len(one.Runs))
	for _, r := range one.Runs {
		runs[r.ID] = r
	}
	for _, r := range other.Runs {
		if previous, ok := runs[r.ID]; !ok {
			t.Errorf("run %v exists on %s but not on %s", r.ID, b, a)
		} else if !equalJSON(previous, r) {
			t.Errorf("run %v differs: %s has %+v, %s has %+v", r.ID, a, previous, b, r)
		}
		delete(runs, r.ID)
	}
	for id := range runs {
		t.Errorf("run %v exists on %s but not on %s", id, a, b)
	}
	for id := range schedulePeriods {
		if x, y := one.Ledgers[id], other.Ledgers[id]; !equalJSON(x, y) {
			t.Errorf("schedule %q differs: %s has %d ticks, %s has %d: %+v %+v", id, a, len(x), b, len(y), x, y)
		}
	}
	if !equalJSON(one.Ended, other.Ended) {
		t.Errorf("finish events differ between %s and %s", a, b)
	}
}

func equalJSON(a, b any) bool {
	x, err := json.Marshal(a)
	y, err2 := json.Marshal(b)
	return err == nil && err2 == nil && bytes.Equal(x, y)
}

// history collects this round's history.
func (c *testCluster) history(p *nodeDump) *crashtest.History {
	c.t.Helper()
	h := &crashtest.History{Runs: make(map[scheduler.RunID]scheduler.Run, len(p.Runs))}
	for _, r := range p.Runs {
		h.Runs[r.ID] = r
	}
	c.mu.Lock()
	h.Acks, c.acks = c.acks, nil
	for _, r := range c.seen {
		r.Due = time.Time{}
		h.Seen = append(h.Seen, r)
	}
	c.seen = nil
	for _, id := range c.ids {
		for _, f := range c.errs[id] {
			c.t.Error(f)
		}
	}
	c.mu.Unlock()
	for id := range h.Runs {
		if n := p.Ended[id]; n != 1 {
			c.t.Errorf("run %v has %d finish events, want 1", id, n)
		}
	}
	for _, id := range c.ids {
		events, next, err := crashtest.ReadEvents(eventLogPath(c.dir, id), c.read[id])
		if err != nil {
			c.t.Fatal(err)
		}
		h.Events, c.read[id] = append(h.Events, events...), next
	}
	h.Events = slices.DeleteFunc(h.Events, func(f crashtest.HandlerEvent) bool {
		// A thawed node may briefly continue an attempt whose lease it lost.
		previous, old := c.known[f.Run]
		if old && f.Fence > previous.Fence {
			c.t.Errorf("run %v started under fence %d after finishing under fence %d", f.Run, f.Fence, previous.Fence)
		}
		return old
	})
	slices.SortStableFunc(h.Events, func(a, b crashtest.HandlerEvent) int { return int(a.Fence) - int(b.Fence) })
	for id, d := range schedulePeriods {
		l := crashtest.ScheduleTickHistory{Schedule: id, Ticks: p.Ledgers[id], Next: func(after time.Time) time.Time { return after.Add(d) }}
		if last, ok := c.last[id]; ok && len(l.Ticks) > 0 && !l.Ticks[0].Nominal.Equal(last.Add(d)) {
			c.t.Errorf("schedule %q: the tick after %v is %v", id, last, l.Ticks[0].Nominal)
		}
		h.Ledgers = append(h.Ledgers, l)
	}
	return h
}

// finishRound records what has been verified.
func (c *testCluster) finishRound(p *nodeDump, h *crashtest.History, began time.Time) {
	maps.Copy(c.known, h.Runs)
	for id := range schedulePeriods {
		if ticks := p.Ledgers[id]; len(ticks) > 0 {
			c.last[id] = ticks[len(ticks)-1].Nominal
			if until := ticks[len(ticks)-1].Until; !until.IsZero() {
				c.last[id] = until
			}
			c.ticked += len(ticks)
		}
	}
	for _, f := range h.Events {
		if f.Kind == crashtest.Started {
			c.attempts++
		}
	}
	c.acked += len(h.Acks)
	c.since, c.applied = began, p.Applied
}
