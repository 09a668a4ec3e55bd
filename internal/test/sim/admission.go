package sim

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// admissionQueues are the queues that [Options].Admission uses to test ordering, limits
// on active runs, rate limits and circuit breakers.
var admissionQueues = []struct {
	name     string
	settings scheduler.Queue
}{
	{"ordered", scheduler.Queue{Ordered: true}},
	{"active", scheduler.Queue{MaxActive: 4, KeyMaxActive: 2, Limit: 3}},
	{"ordered and active", scheduler.Queue{Ordered: true, MaxActive: 3}},
	{weightedQueue, scheduler.Queue{ // the steps of its runs are not exempt
		Rate: scheduler.Rate{N: 60, Per: time.Second, Burst: 2 * maxCost}, KeyRate: scheduler.Rate{N: 30, Per: time.Second, Burst: maxCost},
		KeyBreaker: scheduler.Breaker{Share: 0.7, Min: 3, Within: 10 * time.Second},
	}},
}

const (
	weightedQueue = "weighted"
	maxCost       = 7
)

// inAdmissionQueue returns options that enqueue a run on one of [admissionQueues], the
// queues that test ordering and limits. The options also set the run's concurrency key
// and its cost in rate limit tokens. The same n always gives the same options.
func inAdmissionQueue(n int) []scheduler.RunOption {
	queue := admissionQueues[n%len(admissionQueues)].name
	return []scheduler.RunOption{scheduler.InQueue(queue), scheduler.Key(fmt.Sprint("k", n%5)), scheduler.Cost(1 + n%maxCost)}
}
