package remote

import (
	"context"
	"errors"
	"iter"
	"maps"
	"sync"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var (
	// minPagedSteps is the shortest history that is read in pages.
	minPagedSteps = threshold.New(8, 1)
	// stepPageBytes is the size at which a page ends. Its last step may exceed it.
	stepPageBytes = threshold.New(1<<20, 512)
	// maxCachedStepBytes limits the pages that one attempt keeps. It reads the
	// remaining steps one at a time.
	maxCachedStepBytes = threshold.New(32<<20, 4<<10)
)

// A stepCache is a [workflow.StepLog] that reads a workflow's history in pages before a
// replay, instead of making a call for each step. It lasts for one attempt.
type stepCache struct {
	workflowStepClient
	restarted bool // the handler also reads earlier executions, which pages do not list

	mu       sync.Mutex
	steps    map[store.RunID]*store.Run // nil for a step that must be read from the cluster
	complete bool                       // steps has a key for every step
}

// withStepCache returns the step log for an attempt of run.
func withStepCache(client workflowStepClient, run *store.Run) workflow.StepLog {
	if st := run.Steps(); st == nil || int(st.Added) < minPagedSteps.Get() {
		return client
	}
	return &stepCache{
		workflowStepClient: client,
		restarted:          run.Step != nil && !run.Step.First.IsZero(),
		steps:              make(map[store.RunID]*store.Run),
	}
}

// CatchUp fills the cache. If a page fails, as on a node of an earlier release, the
// remaining steps are read one at a time, and those calls report any lasting error.
func (c *stepCache) CatchUp(ctx context.Context) error {
	var cursor []byte
	for size := 0; size < maxCachedStepBytes.Get(); size += stepPageBytes.Get() {
		page, err := c.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Page{Page: cursor}})
		if err != nil || !c.addPage(page) {
			break
		}
		cursor = page.Next
	}
	return nil //nolint:nilerr // single reads take over
}

// addPage reports whether to read another page.
func (c *stepCache) addPage(page *pb.StepsResponse) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := decodePage(page, c.steps); err != nil {
		return false
	}
	c.complete = len(page.Next) == 0
	return !c.complete
}

func (c *stepCache) Step(ctx context.Context, id store.RunID) (*store.Run, error) {
	c.mu.Lock()
	step, listed := c.steps[id]
	absent := !listed && c.complete && !c.restarted && id != c.run
	c.mu.Unlock()
	switch {
	case step != nil:
		return step, nil
	case absent: // after a retry, a replay looks for each step in every generation
		return nil, scheduler.ErrNotFound
	}
	return c.workflowStepClient.Step(ctx, id)
}

func (c *stepCache) Add(ctx context.Context, add *store.AddSteps) (outdated bool, err error) {
	c.mu.Lock()
	for i := range add.Steps {
		c.steps[add.Steps[i].Run.ID] = nil
	}
	c.mu.Unlock()
	return c.workflowStepClient.Add(ctx, add)
}

// StepsExcept needs no further page if the cache is complete.
func (c *stepCache) StepsExcept(ctx context.Context, known func(store.RunID) bool) iter.Seq2[*store.Run, error] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.complete {
		return c.workflowStepClient.StepsExcept(ctx, known)
	}
	steps := maps.Clone(c.steps)
	return func(yield func(*store.Run, error) bool) { c.yieldSteps(ctx, steps, known, yield) }
}

func (l workflowStepClient) StepsExcept(ctx context.Context, known func(store.RunID) bool) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		var cursor []byte
		for {
			steps := make(map[store.RunID]*store.Run)
			page, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Page{Page: cursor}})
			if err == nil {
				err = decodePage(page, steps)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !l.yieldSteps(ctx, steps, known, yield) || len(page.Next) == 0 {
				return
			}
			cursor = page.Next
		}
	}
}

// yieldSteps yields the steps that are not known, and reads those that are nil from the
// cluster. It reports whether the iteration may continue.
func (l workflowStepClient) yieldSteps(ctx context.Context, steps map[store.RunID]*store.Run, known func(store.RunID) bool, yield func(*store.Run, error) bool) bool {
	for id, step := range steps {
		if known(id) {
			continue
		}
		var err error
		if step == nil {
			step, err = l.Step(ctx, id)
		}
		if errors.Is(err, scheduler.ErrNotFound) { // the write that added it has failed
			continue
		}
		if !yield(step, err) || err != nil {
			return false
		}
	}
	return true
}

// decodePage adds the steps of a page to steps. Those that may still change are nil.
func decodePage(page *pb.StepsResponse, steps map[store.RunID]*store.Run) error {
	for _, record := range page.Settled {
		step, err := stepOf(&pb.StepsResponse{Record: record})
		if err != nil {
			return err
		}
		steps[step.ID] = step
	}
	for _, id := range page.Unsettled {
		steps[runID(id)] = nil
	}
	return nil
}

// stepPage returns the steps of run that follow cursor, in descending order of ID.
func (w workersServer) stepPage(ctx context.Context, run store.RunID, cursor []byte) (*pb.StepsResponse, error) {
	if err := w.node.Replica.Read(ctx); err != nil {
		return nil, err
	}
	created := run.Time().UnixMilli() // its steps' IDs have the same timestamp
	query := &store.Query{Parent: run, From: created, To: created + 1, Before: runID(cursor)}

	page, size := new(pb.StepsResponse), 0
	for step, err := range w.node.Runs.RunReader.List(ctx, query) {
		if err != nil {
			return nil, err
		}
		if isSettled(step) {
			record, err := step.MarshalMsg(nil)
			if err != nil {
				return nil, err
			}
			page.Settled, size = append(page.Settled, record), size+len(record)
		} else {
			page.Unsettled, size = append(page.Unsettled, step.ID[:]), size+len(step.ID)
		}
		if size >= stepPageBytes.Get() {
			page.Next = step.ID[:]
			break
		}
	}
	return page, ctx.Err()
}

// isSettled reports whether a step's record is final. An unsuccessful task step is not,
// because a retry may resume it under the same ID.
func isSettled(step *store.Run) bool {
	return step.State == store.Succeeded || step.State.Final() && step.Step.Kind != store.StepTask
}
