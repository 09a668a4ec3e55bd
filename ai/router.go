package ai

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	// speedDecay is the weight that earlier attempts keep after each new one.
	speedDecay = 0.8
	// speedClassRatio is the factor within which workers count as equally fast.
	speedClassRatio = 1.5

	// An unused worker is measured again after both this time and this many attempts
	// on other workers, which limits the share of runs spent on probing.
	remeasureAfter         = 30 * time.Second
	remeasureAfterAttempts = 50
)

// FastestRouter returns a strategy for [scheduler.WithRouter] that prefers the
// workers that have recently executed a task fastest. It needs neither an [Advisor]
// nor a language model. Do not share one router between schedulers.
//
// A worker's cost is its mean duration divided by its success rate, so failing
// quickly does not attract runs. Workers within 1.5 times the lowest cost share the
// load. A new worker is tried first. An unused worker is tried again once 30 seconds
// have passed and other workers have made 50 attempts. Measurements are kept in the
// leader's memory.
//
// The router helps when workers differ in speed and have spare capacity, and a
// task's runs do similar amounts of work.
func FastestRouter() scheduler.Router {
	r := &fastestWorkerRouter{byTask: make(map[string]map[string]workerSpeed)}
	return r.score
}

type fastestWorkerRouter struct {
	mu     sync.Mutex
	byTask map[string]map[string]workerSpeed // by task and worker name
}

func (r *fastestWorkerRouter) score(_ context.Context, task string, candidates []scheduler.RouteCandidate) ([]float64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	attempts := 0
	for _, c := range candidates {
		attempts += c.Succeeded + c.Failed
	}
	speeds, lowest := make(map[string]workerSpeed, len(candidates)), math.MaxFloat64
	for _, c := range candidates {
		speed := r.byTask[task][c.Worker.Node]
		speed.update(&c, attempts)
		speeds[c.Worker.Node], lowest = speed, min(lowest, speed.cost())
	}
	r.byTask[task] = speeds // drops the workers that have left

	// The fastest class scores 0, and each slower one a point less.
	scores := make([]float64, len(candidates))
	for i, c := range candidates {
		switch speed := speeds[c.Worker.Node]; {
		case speed.attempts > 0:
			scores[i] = -math.Floor(math.Log(speed.cost()/lowest) / math.Log(speedClassRatio))
		case c.Worker.Runs == 0:
			scores[i] = 1 // under light load, a tie might never send it a run
		}
	}
	return scores, nil
}

// A workerSpeed holds exponentially weighted attempt counts and durations for one
// task on one worker.
type workerSpeed struct {
	attempts, successes float64
	seconds             float64 // spent on the successes

	measured  time.Time
	elsewhere int // attempts on other workers since then
}

// update folds a worker's recent results, c, into its measured speed and success
// rate. total counts the recent attempts on all workers.
func (s *workerSpeed) update(c *scheduler.RouteCandidate, total int) {
	n := float64(c.Succeeded + c.Failed)
	if n == 0 {
		// Discard stale measurements, so that the router tries this worker again.
		if s.elsewhere += total; s.elsewhere >= remeasureAfterAttempts && time.Since(s.measured) >= remeasureAfter {
			*s = workerSpeed{}
		}
		return
	}

	kept := math.Pow(speedDecay, n)
	*s = workerSpeed{
		attempts:  kept*s.attempts + n,
		successes: kept*s.successes + float64(c.Succeeded),
		seconds:   kept*s.seconds + float64(c.Succeeded)*c.MeanDuration.Seconds(),
		measured:  time.Now(),
	}
}

// cost estimates the seconds that the worker needs per successful run, including
// retries. Run durations under 1 ms count as 1 ms, since such differences are noise.
func (s *workerSpeed) cost() float64 {
	if s.successes == 0 {
		return math.Inf(1)
	}
	return max(s.seconds/s.successes, 0.001) * s.attempts / s.successes
}
