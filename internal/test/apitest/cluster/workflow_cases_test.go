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

// A flowCase is a workflow that has to come to one end, whatever happens meanwhile.
type flowCase struct {
	name string
	run  func(ctx context.Context, in string) (string, error) // nil: it hands nightly over
	want string                                               // its result, or a part of its error
	late []string                                             // the steps that run at its end, in order
}

var (
	flow = scheduler.NewTask[string, string]("flow")
	// act is the task of all steps. It gives on what it gets, with a mark.
	act  = scheduler.NewTask[string, string]("act", apitest.Exact(time.Second, 25))
	live = scheduler.NewSignal[scheduler.Approval]("go-live")
)

// An effect is something that a step has done in the world outside.
type effect struct {
	step string
	id   scheduler.RunID
}

// effects are what all handlers of a test have done, whatever became of their processes.
type effects struct {
	mu  sync.Mutex // guards all
	all []effect
}

func (e *effects) act(ctx context.Context, in string) (string, error) {
	timer := time.NewTimer(3 * time.Millisecond) // so that something can happen in the middle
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
		return "", scheduler.Permanent(errors.New("it is bad"))
	}
	return in + "+", nil
}

// late returns the steps that have run at the end, in order. One that was cut off runs again, which counts once.
func (e *effects) late() (steps []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, done := range e.all {
		if strings.HasPrefix(done.step, "undo") || strings.HasPrefix(done.step, "at last") {
			steps = append(steps, done.step)
		}
	}
	return slices.Compact(steps)
}

// times returns how often a step was done.
func (e *effects) times(id scheduler.RunID) (n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, done := range e.all {
		if done.id == id {
			n++
		}
	}
	return n
}

// flowCases are the kinds of workflows for which steps are made.
var flowCases = []flowCase{
	{name: "order", run: order, want: `step "ship"`, late: []string{"undo charge", "undo reserve"}},
	{name: "load", run: load, want: "a+ b+ c+ d+ e++"},
	{name: "publish", run: publish, want: "live, says ann"},
	{name: "agent", run: agent, want: "think 2, use a+ and b+, think 1, use a+ and b+, think 0"},
	{name: "nightly", want: "sales+++"},
	{name: "rollout", run: rollOut, want: `step "deploy 2"`, late: []string{"undo 2", "undo 1", "at last unlock"}},
}

// order is undone, because the goods cannot be shipped.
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

// load has as many steps as the first one has found files.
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

// publish waits for a person.
func publish(ctx context.Context, _ string) (string, error) {
	answer, err := live.Next(ctx, scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
	if err != nil {
		return "", err
	}
	return "live, says " + answer.By, nil
}

// agent goes on with what it has heard.
func agent(ctx context.Context, _ string) (string, error) {
	var talk []string
	for turn := 2; ; turn-- {
		reply, err := scheduler.Step(ctx, fmt.Sprint("think ", turn), func(context.Context) (string, error) { return fmt.Sprint("think ", turn), nil })
		if talk = append(talk, reply); err != nil || turn == 0 {
			return strings.Join(talk, ", "), err
		}
		tools, err := scheduler.WaitAll(ctx, []scheduler.Future[string]{
			act.Step(ctx, fmt.Sprint("a ", turn), "a"), act.Step(ctx, fmt.Sprint("b ", turn), "b"),
		})
		if err != nil {
			return "", err
		}
		talk = append(talk, "use "+strings.Join(tools, " and "))
	}
}

// nightly hands its steps over.
func nightly(ctx context.Context, _ string) (scheduler.Future[string], error) {
	sales := act.From(ctx, "clean", act.Step(ctx, "export", "sales"))
	stats := act.From(ctx, "measure", sales)
	act.From(ctx, "archive", sales, scheduler.Optional())
	return act.From(ctx, "report", sales, scheduler.Needs(stats)), nil
}

// rollOut goes back, because its second wave is ill.
func rollOut(ctx context.Context, _ string) (string, error) {
	lock := act.Step(ctx, "lock", "site")
	act.From(ctx, "at last unlock", lock, scheduler.Finally())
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

// options are those of a node that executes the case.
func (c *flowCase) options(e *effects) []scheduler.Option {
	run := scheduler.WithWorkflow(flow, nightly)
	if c.run != nil {
		run = scheduler.WithHandler(flow, c.run)
	}
	return []scheduler.Option{run, scheduler.WithHandler(act, e.act), scheduler.WithQueue("warehouse", scheduler.Queue{Limit: 2})}
}
