package remote

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// maxWorkerNames limits the tasks, and the queues, of one worker. Every node keeps these
// names in memory, even after the worker has gone.
const maxWorkerNames = 100_000

// checkNameCounts rejects too many tasks or queues, unless all of them are stored already.
func (s *service) checkNameCounts(ctx context.Context, tasks, queues []string) error {
	if max(len(tasks), len(queues)) <= maxWorkerNames {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := s.node.Replica.AwaitAllWrites(ctx); err != nil { // a follower may lack some stored names
		return root.Error(err, "read the stored tasks and queues")
	}

	hasTask := func(name string) (known bool) {
		s.node.Replica.View(func(st *store.State) { known = st.KnownTask(name) })
		return known
	}
	if n := excessNames(tasks, hasTask); n > 0 {
		return fmt.Errorf("worker names %d tasks, but the limit is %d; use fewer tasks, and put what varies in their input: %w", n, maxWorkerNames, scheduler.ErrInvalid)
	}
	if n := excessNames(queues, s.node.Replica.HasQueue); n > 0 {
		return fmt.Errorf("worker names %d queues, but the limit is %d; to separate customers, use keys or tenants: %w", n, maxWorkerNames, scheduler.ErrInvalid)
	}
	return nil
}

// excessNames returns the number of distinct names if they must be refused, and otherwise 0.
func excessNames(names []string, stored func(string) bool) int {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) <= maxWorkerNames || !slices.ContainsFunc(names, func(name string) bool { return !stored(name) }) {
		return 0
	}
	return len(names)
}
