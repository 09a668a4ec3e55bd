package failing

import (
	"cmp"
	"context"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// stepCopies finds, at a site, the failed runs that the hub has retried under another ID.
// A retried run leaves the failed state, but a retried step, such as the shard of a
// broadcast, is a new run with the idempotency key and ID timestamp of the failed one.
// It expects the runs of one task, in order of ID.
type stepCopies struct {
	replica *replica.Replica

	millis int64                 // the ID timestamp that latest covers
	latest map[store.RunID]int64 // by idempotency key, when its latest retry was created
}

// replaced reports whether run is the copy of a step that has since been retried here.
func (c *stepCopies) replaced(ctx context.Context, run *store.Run) (bool, error) {
	source := run.HubSource()
	if source == nil || run.State != store.Failed {
		return false, nil
	}
	if millis := run.ID.Time().UnixMilli(); millis != c.millis {
		if err := c.load(ctx, run.Spec.Task, millis); err != nil {
			return false, err
		}
	}
	return c.latest[cmp.Or(source.Key, run.ID)] > run.Created, nil
}

func (c *stepCopies) load(ctx context.Context, task string, millis int64) error {
	c.millis, c.latest = millis, make(map[store.RunID]int64)
	seen := 0
	for run, err := range c.replica.Runs().List(ctx, &store.Query{Tasks: []string{task}, From: millis, To: millis + 1}) {
		seen++
		if err != nil || seen > maxScannedRuns {
			return err
		}
		if source := run.HubSource(); source != nil && !source.Key.IsZero() {
			c.latest[source.Key] = max(c.latest[source.Key], run.Created)
		}
	}
	return nil
}
