package usage

import (
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// ConcurrentRetries tracks the retries of scheduled runs that are in progress on one node. Two
// concurrent retries cannot rely on finding each other in the state, because both runs may have
// finished before either call returns. The zero value is ready, and safe for concurrent use.
type ConcurrentRetries struct {
	mu         sync.Mutex
	inProgress map[*concurrentRetry]struct{}
}

type concurrentRetry struct {
	run    *store.Run
	others []*store.Run
}

// Begin registers a retry of the scheduled run r. Call end exactly once, when the retry has been
// applied or has failed. It returns the other runs of the schedule whose retries were accepted
// in between.
func (c *ConcurrentRetries) Begin(r *store.Run) (end func(accepted bool) (others []*store.Run)) {
	retry := &concurrentRetry{run: r}
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.inProgress == nil {
		c.inProgress = make(map[*concurrentRetry]struct{})
	}
	c.inProgress[retry] = struct{}{}
	return func(accepted bool) []*store.Run { return c.end(retry, accepted) }
}

func (c *ConcurrentRetries) end(retry *concurrentRetry, accepted bool) []*store.Run {
	c.mu.Lock()
	defer c.mu.Unlock()

	delete(c.inProgress, retry)
	if !accepted {
		return retry.others
	}
	for other := range c.inProgress {
		sibling := other.run.More.Schedule == retry.run.More.Schedule && other.run.ID != retry.run.ID
		if sibling && len(other.others) < maxLiveChecked {
			other.others = append(other.others, retry.run)
		}
	}
	return retry.others
}
