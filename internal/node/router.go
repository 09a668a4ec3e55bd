package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"runtime/debug"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
)

// routerInterval is how often workers are scored for routing, and how long that may take.
const routerInterval = time.Second

var errRouterTimeout = errors.New("timed out")

// A WorkerScoreFunc returns one score per candidate worker for a task; higher is
// better. If it returns no scores, runs go to the least-loaded worker.
type WorkerScoreFunc func(ctx context.Context, task string, candidates []CandidateWorker) ([]float64, error)

// A CandidateWorker is a worker to be scored for a task, with statistics on its
// attempts since the previous scoring.
type CandidateWorker struct {
	*WorkerInfo
	dispatch.AttemptStats
}

// A workerScoringLoop periodically calls the application's router on the leader and passes
// the scores to the dispatcher, which therefore never waits for application code.
type workerScoringLoop struct {
	newRouter func() WorkerScoreFunc
	peers     *PeerClient
	dispatch  *dispatch.Dispatcher
	log       *slog.Logger

	lastWarning time.Time
}

type workerScoringResults struct {
	scores map[string]dispatch.TaskRoutingScores
	err    error // the last failure
}

func (r *workerScoringResults) fail(task string, err error) {
	r.err = fmt.Errorf("task %q: %w", task, err)
	r.scores[task] = dispatch.TaskRoutingScores{Error: nodeerr.FirstLine(fmt.Sprint(err))} // Sprint survives a panicking Error method
}

func failAllTasks(tasks map[string][]CandidateWorker, err error) workerScoringResults {
	round := workerScoringResults{scores: make(map[string]dispatch.TaskRoutingScores)}
	for task := range tasks {
		round.fail(task, err)
	}
	return round
}

// RunRouter periodically scores the workers, so that the dispatcher can send runs to the
// best ones. Each time, it gets a scoring function from newRouter. It blocks until ctx
// is done. The node must have started.
func (n *Node) RunRouter(ctx context.Context, newRouter func() WorkerScoreFunc) {
	l := &workerScoringLoop{newRouter: newRouter, peers: n.Peers, dispatch: n.dispatch, log: n.log}
	ticker := time.NewTicker(routerInterval)
	defer ticker.Stop()
	for ctx.Err() == nil {
		l.refresh(ctx, l.candidates(ctx))
		select {
		case <-ctx.Done():
		case <-ticker.C:
		}
	}
}

// candidates maps each task to the available workers that can run it. A task is left out
// unless there are at least two workers to choose from. It returns nil on a follower.
func (l *workerScoringLoop) candidates(ctx context.Context) map[string][]CandidateWorker {
	stats := l.dispatch.TakeAttemptStats()
	if !l.peers.replica.Raft().Leading() {
		return nil
	}
	workers, err := l.peers.Workers(ctx)
	if err != nil { // this node has just lost leadership
		return nil
	}
	tasks := make(map[string][]CandidateWorker)
	for _, w := range workers {
		if !w.Attached || w.Stops {
			continue
		}
		for _, task := range w.Tasks {
			tasks[task] = append(tasks[task], CandidateWorker{&w, stats[w.ID][task]})
		}
	}
	maps.DeleteFunc(tasks, func(_ string, candidates []CandidateWorker) bool { return len(candidates) < 2 })
	return tasks
}

// refresh calls the application's router to rescore the workers. If the router times
// out, refresh clears the scores. It then still waits for the router to return or
// ctx to be done, so that router calls never overlap.
func (l *workerScoringLoop) refresh(ctx context.Context, tasks map[string][]CandidateWorker) {
	roundCtx, cancel := context.WithTimeout(ctx, routerInterval)
	defer cancel()
	done := make(chan workerScoringResults, 1)
	go func() { // abandoned at shutdown if the router ignores its context
		var round workerScoringResults
		defer func() {
			if round.scores == nil {
				round = failAllTasks(tasks, errGoexit)
			}
			done <- round
		}()
		round = l.scoreAll(roundCtx, tasks)
	}()

	select {
	case round := <-done:
		l.publish(ctx, round)
	case <-roundCtx.Done():
		l.publish(ctx, failAllTasks(tasks, errRouterTimeout))
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

func (l *workerScoringLoop) scoreAll(ctx context.Context, tasks map[string][]CandidateWorker) workerScoringResults {
	round := workerScoringResults{scores: make(map[string]dispatch.TaskRoutingScores, len(tasks))}
	router := l.newRouter()
	for _, task := range slices.Sorted(maps.Keys(tasks)) {
		switch scores, err := router.score(ctx, task, tasks[task]); {
		case ctx.Err() != nil:
			return failAllTasks(tasks, errRouterTimeout)
		case err != nil:
			round.fail(task, err)
		default:
			round.scores[task] = dispatch.TaskRoutingScores{BySession: scores}
		}
	}
	return round
}

func (f WorkerScoreFunc) score(ctx context.Context, task string, candidates []CandidateWorker) (bySession map[uint64]float64, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	scores, err := f(ctx, task, candidates)
	switch {
	case err != nil || len(scores) == 0:
		return nil, err
	case len(scores) != len(candidates):
		return nil, fmt.Errorf("router returned %d scores for %d workers", len(scores), len(candidates))
	case slices.ContainsFunc(scores, math.IsNaN):
		return nil, errors.New("router returned a NaN score")
	}

	bySession = make(map[uint64]float64, len(scores))
	for i, score := range scores {
		bySession[candidates[i].ID] = score
	}
	return bySession, nil
}

func (l *workerScoringLoop) publish(ctx context.Context, round workerScoringResults) {
	l.dispatch.SetScores(round.scores)
	if round.err != nil && ctx.Err() == nil && time.Since(l.lastWarning) >= time.Minute {
		l.lastWarning = time.Now()
		l.log.Warn("custom worker router failed; using the least-loaded worker", keyError, round.err)
	}
}
