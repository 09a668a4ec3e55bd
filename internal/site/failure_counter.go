package site

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

const (
	failuresKey = "failures"

	// maxCountedSchedules keeps a failureRecord within [store.MaxRecord].
	maxCountedSchedules = 500

	// scanOverlap allows for a worker that reports a failure late, with its original time.
	scanOverlap = time.Hour
)

// A failureRecord holds the replicated counts of a site's failed runs.
type failureRecord struct {
	Since     int64                   `json:"since"`     // ns wall; earlier failures are not counted
	Schedules map[uint64]failureCount `json:"schedules"` // by [store.Schedule].Number
}

type failureCount struct {
	N     uint64      `json:"n"`
	Last  int64       `json:"t"` // ns wall at which Run failed; only later failures are new
	Run   store.RunID `json:"r"` // the error stays in the run, so that a purge erases it
	Alert bool        `json:"a,omitzero"`
}

// A failureCounter counts the failed runs of schedules from history, during one term of a
// site's leader. Counts are committed with their cursors, so any leader can continue them.
// It is not safe for concurrent use.
type failureCounter struct {
	node *node.Node

	record    failureRecord
	scanned   store.Meta               // as of the last scan
	delivered map[uint64]time.Duration // by schedule: how long the hub has had its alert
}

// update counts new failures and saves any change. It is free while the log is idle.
func (c *failureCounter) update(ctx context.Context) error {
	meta := c.node.Replica.Meta()
	if c.delivered == nil {
		stored, err := loadRecord[failureRecord](c.node, failuresKey)
		if err != nil {
			return err
		}
		c.record = failureRecord{Since: cmp.Or(stored.Since, meta.Wall), Schedules: stored.Schedules}
		c.delivered = make(map[uint64]time.Duration)
	}

	if meta.Index != c.scanned.Index {
		if err := c.scan(ctx, meta.Wall); err != nil {
			return err
		}
		c.scanned = meta
	}
	return saveRecord(ctx, c.node, failuresKey, c.record)
}

// scan counts the new failures up to a wall time. After an error, the counts are unchanged.
func (c *failureCounter) scan(ctx context.Context, until int64) error {
	c.record.Since = min(c.record.Since, until) // the clock may have been set back
	counts := make(map[uint64]failureCount)
	for number, count := range c.record.Schedules {
		count.Last = min(count.Last, until)
		counts[number] = count
	}

	q := &store.Query{States: store.StatesOf(store.Failed), FinishedSince: max(c.record.Since, min(c.scanned.Wall, until)-int64(scanOverlap))}
	q.Wall, q.Elapsed = c.node.Replica.Now()
	for run, err := range c.node.Runs.List(replica.SkipCorrupt(ctx, nil), q) {
		if err != nil {
			return err
		}
		sc := c.scheduleOf(run)
		if sc == nil || run.Finished <= c.record.Schedules[sc.Number].Last || run.Finished > until {
			continue
		}
		count := counts[sc.Number]
		count.N++
		count.Alert = true
		if run.Finished > count.Last {
			count.Last, count.Run = run.Finished, run.ID
		}
		counts[sc.Number] = count
		delete(c.delivered, sc.Number)
	}

	newestFirst := slices.SortedFunc(maps.Keys(counts), func(a, b uint64) int {
		return cmp.Or(cmp.Compare(counts[b].Last, counts[a].Last), cmp.Compare(a, b))
	})
	for _, number := range newestFirst[min(len(counts), maxCountedSchedules):] {
		delete(counts, number)
		delete(c.delivered, number)
	}
	c.record.Schedules = counts
	return nil
}

func (c *failureCounter) scheduleOf(run *store.Run) (sc *store.Schedule) {
	if run.Step == nil && run.More != nil && run.More.Schedule != "" {
		c.node.Replica.View(func(st *store.State) { sc = st.Schedule(run.More.Schedule) })
	}
	return sc
}

// ageAlerts records that the hub has had the current alerts for a further d.
func (c *failureCounter) ageAlerts(d time.Duration) {
	for number, count := range c.record.Schedules {
		if count.Alert {
			c.delivered[number] += d
			count.Alert = c.delivered[number] < sitestatus.AlertPeriod
			c.record.Schedules[number] = count
		}
	}
}
