package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A workflowCase is a workflow whose outcome must not depend on faults.
type workflowCase struct {
	name    string
	run     func(ctx context.Context, in string) (string, error) // nil selects nightly
	want    string                                               // the result, or part of the error
	cleanup []string                                             // expected Undo and Finally steps, in order
}

var (
	flow = scheduler.NewTask[string, string]("flow")
	// act is the task behind every step. It returns its input with a "+" appended.
	act    = scheduler.NewTask[string, string]("act", apitest.ExactBackoff(time.Second, 25))
	goLive = scheduler.NewSignal[scheduler.Approval]("go-live")
)

// An effect is a step's external side effect.
type effect struct {
	step string
	id   scheduler.RunID
}

// effects records the side effects of all handlers across process restarts.
type effects struct {
	mu  sync.Mutex // guards all
	all []effect
}

func (e *effects) act(ctx context.Context, in string) (string, error) {
	timer := time.NewTimer(3 * time.Millisecond) // leave time for a fault to hit mid-step
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}

	r := scheduler.Current(ctx).Run()
	e.mu.Lock()
	e.all = append(e.all, effect{r.Step, r.ID})
	e.mu.Unlock()
	if strings.HasPrefix(in, "bad") {
		return "", scheduler.Permanent(errors.New("bad input"))
	}
	return in + "+", nil
}

// cleanupSteps returns the executed Undo and Finally steps in order, counting a
// retried step once.
func (e *effects) cleanupSteps() (steps []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, done := range e.all {
		if strings.HasPrefix(done.step, "undo") || strings.HasPrefix(done.step, "finally") {
			steps = append(steps, done.step)
		}
	}
	return slices.Compact(steps)
}

// count returns how often a step executed.
func (e *effects) count(id scheduler.RunID) (n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, done := range e.all {
		if done.id == id {
			n++
		}
	}
	return n
}

// workflowCases covers the typical workflow shapes.
var workflowCases = []workflowCase{
	{name: "order", run: order, want: `step "ship"`, cleanup: []string{"undo charge", "undo reserve"}},
	{name: "load", run: load, want: "a+ b+ c+ d+ e++"},
	{name: "publish", run: publish, want: "live, says ann"},
	{name: "agent", run: agent, want: "think 2, use a+ and b+, think 1, use a+ and b+, think 0"},
	{name: "nightly", want: "sales+++"},
	{name: "rollout", run: rollOut, want: `step "deploy 2"`, cleanup: []string{"undo 2", "undo 1", "finally unlock"}},
}

// order is compensated because shipping fails.
func order(ctx context.Context, _ string) (string, error) {
	stock := act.Step(ctx, "reserve", "shoes")
	act.From(ctx, "undo reserve", stock, scheduler.Undo())
	paid := act.Step(ctx, "charge", "visa", scheduler.Needs(stock))
	act.From(ctx, "undo charge", paid, scheduler.Undo())
	if _, err := paid.Wait(ctx); err != nil {
		return "", err
	}
	return act.Step(ctx, "ship", "bad address").Wait(ctx)
}

// load fans out one step per file found by its first step.
func load(ctx context.Context, _ string) (string, error) {
	files, err := act.Step(ctx, "list", "a b c d e").Wait(ctx)
	if err != nil {
		return "", err
	}
	var loads []scheduler.Future[string]
	for file := range strings.FieldsSeq(strings.TrimSuffix(files, "+")) {
		loads = append(loads, act.Step(ctx, "load "+file, file, scheduler.InQueue("warehouse")))
	}
	rows, err := scheduler.WaitAll(ctx, loads)
	if err != nil {
		return "", err
	}
	return act.Step(ctx, "total", strings.Join(rows, " ")).Wait(ctx)
}

// publish waits for an approval.
func publish(ctx context.Context, _ string) (string, error) {
	answer, err := goLive.Next(ctx, scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
	if err != nil {
		return "", err
	}
	return "live, says " + answer.By, nil
}

// agent loops on the results of earlier steps.
func agent(ctx context.Context, _ string) (string, error) {
	var transcript []string
	for turn := 2; ; turn-- {
		reply, err := scheduler.Step(ctx, fmt.Sprint("think ", turn), func(context.Context) (string, error) { return fmt.Sprint("think ", turn), nil })
		if transcript = append(transcript, reply); err != nil || turn == 0 {
			return strings.Join(transcript, ", "), err
		}
		tools, err := scheduler.WaitAll(ctx, []scheduler.Future[string]{
			act.Step(ctx, fmt.Sprint("a ", turn), "a"), act.Step(ctx, fmt.Sprint("b ", turn), "b"),
		})
		if err != nil {
			return "", err
		}
		transcript = append(transcript, "use "+strings.Join(tools, " and "))
	}
}

// nightly declares its steps and returns without waiting.
func nightly(ctx context.Context, _ string) (scheduler.Future[string], error) {
	sales := act.From(ctx, "clean", act.Step(ctx, "export", "sales"))
	stats := act.From(ctx, "measure", sales)
	act.From(ctx, "archive", sales, scheduler.Optional())
	return act.From(ctx, "report", sales, scheduler.Needs(stats)), nil
}

// rollOut rolls back because its second wave fails.
func rollOut(ctx context.Context, _ string) (string, error) {
	lock := act.Step(ctx, "lock", "site")
	act.From(ctx, "finally unlock", lock, scheduler.Finally())
	if _, err := lock.Wait(ctx); err != nil {
		return "", err
	}
	for i, version := range []string{"v2", "bad v2", "v2"} {
		act.Step(ctx, fmt.Sprint("undo ", i+1), "v1", scheduler.Undo())
		if _, err := act.Step(ctx, fmt.Sprint("deploy ", i+1), version).Wait(ctx); err != nil {
			return "", err
		}
		if err := scheduler.Sleep(ctx, fmt.Sprint("watch ", i+1), 70*time.Second); err != nil {
			return "", err
		}
	}
	return "done", nil
}

// options configures a node to execute the case.
func (c *workflowCase) options(e *effects) []scheduler.Option {
	run := scheduler.WithWorkflow(flow, nightly)
	if c.run != nil {
		run = scheduler.WithHandler(flow, c.run)
	}
	return []scheduler.Option{run, scheduler.WithHandler(act, e.act), scheduler.WithQueue("warehouse", scheduler.Queue{Limit: 2})}
}
