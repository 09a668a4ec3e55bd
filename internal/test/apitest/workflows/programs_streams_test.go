//go:build !legacy

package workflows_test

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
)

// narration gets an item before each statement, and one from each attempt to perform an effect.
var narration = scheduler.NewStream[string]("narration")

func (x *execution) narrate(ctx context.Context, text string) {
	if x.has(level2) {
		_ = narration.Append(ctx, text) // fails only after an interrupt or crash
	}
}

// checkStream verifies that replays have neither repeated nor skipped an item.
func (x *execution) checkStream(ctx context.Context, s *scheduler.Scheduler, run scheduler.Run) error {
	if !x.has(level2) {
		return nil
	}

	// A failed attempt may repeat the items from its first unrecorded step on.
	undisturbed := x.batch.crashes.Load() == 0 && !slices.ContainsFunc(x.ops, func(o *op) bool { return o.flaky })
	seen, values := make(map[scheduler.StreamItem[string]]bool), make(map[string]bool)
	for item, err := range narration.Read(ctx, s, run.ID, 0) {
		if err != nil {
			return err
		}
		if item.Offset = 0; undisturbed {
			item.Attempt = 0
		}
		if seen[item] && !x.repaired.Load() {
			return fmt.Errorf("the stream repeats %+v", item)
		}
		seen[item], values[item.Value] = true, true
	}

	if run.State != scheduler.Succeeded {
		return nil
	}
	return checkNarrated(x.body, values)
}

// checkNarrated verifies the items of a block that has succeeded.
func checkNarrated(ops []*op, values map[string]bool) error {
	for _, o := range ops {
		if !values[reaches+o.name()] || (o.kind == opTask || o.kind == opInline) && !values[performs+o.name()] {
			return fmt.Errorf("the stream lacks an item of %s", o.name())
		}
		if !o.handled {
			if err := checkNarrated(o.body, values); err != nil {
				return err
			}
		}
	}
	return nil
}
