package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// outcome runs a task and prints its result or error.
func outcome[In, Out any](task scheduler.Task[In, Out], in In, opts ...scheduler.Option) {
	ctx := context.Background()
	s := begin(opts...)
	defer s.Shutdown(ctx)
	run, err := task.Enqueue(ctx, s, in)
	if err != nil {
		log.Fatal(err)
	}
	out, err := run.Wait(ctx)
	if err != nil {
		fmt.Println("failed:", errors.Unwrap(err))
		return
	}
	fmt.Println(out)
}

// From passes one step's result as the input of the next.
func ExampleTask_From() {
	export := scheduler.NewTask[string, []int]("sales.export")
	sum := scheduler.NewTask[[]int, int]("sales.sum")
	report := scheduler.NewTask[string, int]("report")

	outcome(report, "Berlin",
		scheduler.WithHandler(export, func(context.Context, string) ([]int, error) { return []int{3, 4}, nil }),
		scheduler.WithHandler(sum, func(_ context.Context, rows []int) (int, error) { return rows[0] + rows[1], nil }),
		scheduler.WithHandler(report, func(ctx context.Context, city string) (int, error) {
			return sum.From(ctx, "sum", export.Step(ctx, "export", city)).Wait(ctx)
		}),
	)
	// Output: 7
}

// The handler fails once and is retried, but its completed step is not repeated.
func ExampleStep() {
	ask := scheduler.NewTask[string, string]("ask", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond}))

	outcome(ask, "what time is it?", scheduler.WithHandler(ask, func(ctx context.Context, question string) (string, error) {
		answer, err := scheduler.Step(ctx, "think", func(context.Context) (string, error) {
			fmt.Println("calling the model:", question)
			return "noon", nil
		})
		if err == nil && scheduler.Current(ctx).Attempt() == 1 {
			err = errors.New("the network is down")
		}
		return answer, err
	}))
	// Output:
	// calling the model: what time is it?
	// noon
}

// Fan out one step per file, then collect the results in order.
func ExampleWaitAll() {
	load := scheduler.NewTask[string, int]("load")
	loadAll := scheduler.NewTask[[]string, []int]("load all")

	outcome(loadAll, []string{"a.csv", "orders.csv"},
		scheduler.WithHandler(load, func(_ context.Context, file string) (int, error) { return len(file), nil }),
		scheduler.WithHandler(loadAll, func(ctx context.Context, files []string) ([]int, error) {
			rows := make([]scheduler.Future[int], len(files))
			for i, file := range files {
				rows[i] = load.Step(ctx, "load "+file, file)
			}
			return scheduler.WaitAll(ctx, rows)
		}),
	)
	// Output: [5 10]
}

// Sleep is durable: after a crash, only the remaining time is left. A long sleep
// suspends the handler.
func ExampleSleep() {
	remind := scheduler.NewTask[string, string]("remind")

	outcome(remind, "Zoë", scheduler.WithHandler(remind, func(ctx context.Context, name string) (string, error) {
		if err := scheduler.Sleep(ctx, "until the trial ends", 10*time.Millisecond); err != nil {
			return "", err
		}
		return "reminded " + name, nil
	}))
	// Output: reminded Zoë
}

// Value creates a resolved future, which is useful in tests.
func ExampleValue() {
	double := func(ctx context.Context, n scheduler.Future[int]) (int, error) {
		v, err := n.Wait(ctx)
		return 2 * v, err
	}
	fmt.Println(double(context.Background(), scheduler.Value(21)))
	// Output: 42 <nil>
}

// The run waits up to two days for an approval.
func ExampleSignal() {
	answer := scheduler.NewSignal[scheduler.Approval]("go live?")
	publish := scheduler.NewTask[string, string]("publish")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
		a, err := answer.Next(ctx, scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
		switch {
		case errors.Is(err, scheduler.ErrExpired):
			return "approval expired", nil
		case err != nil || !a.Approved:
			return "rejected by " + a.By, err
		}
		return version + " approved by " + a.By, nil
	}))
	defer s.Shutdown(ctx)

	run, err := publish.Enqueue(ctx, s, "v2")
	if err != nil {
		log.Fatal(err)
	}
	if err := answer.Send(ctx, s, run.ID(), scheduler.Approval{Approved: true, By: "Jane"}); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: v2 approved by Jane <nil>
}

// The function only declares the steps. Each starts once its dependencies succeed.
func ExampleWithGraph() {
	word := scheduler.NewTask[string, string]("word")
	join := scheduler.NewTask[[]scheduler.Future[string], string]("join")
	greet := scheduler.NewTask[string, string]("greet")

	outcome(greet, "world",
		scheduler.WithHandler(word, func(_ context.Context, w string) (string, error) { return w, nil }),
		scheduler.WithHandler(join, func(ctx context.Context, words []scheduler.Future[string]) (string, error) {
			w, err := scheduler.WaitAll(ctx, words)
			return fmt.Sprint(w), err
		}),
		scheduler.WithGraph(greet, func(ctx context.Context, name string) (scheduler.Future[string], error) {
			words := []scheduler.Future[string]{word.Step(ctx, "first", "hello"), word.Step(ctx, "second", name)}
			return join.Step(ctx, "join", words), nil
		}),
	)
	// Output: [hello world]
}

// A workflow succeeds even if its optional steps fail.
func ExampleOptional() {
	work := scheduler.NewTask[string, string]("work")
	nightly := scheduler.NewTask[int, string]("nightly")

	outcome(nightly, 0,
		scheduler.WithHandler(work, func(_ context.Context, what string) (string, error) {
			if what == "archive" {
				return "", scheduler.Permanent(errors.New("the archive is full"))
			}
			return what + " is done", nil
		}),
		scheduler.WithGraph(nightly, func(ctx context.Context, _ int) (scheduler.Future[string], error) {
			export := work.Step(ctx, "export", "export")
			work.Step(ctx, "archive", "archive", scheduler.Needs(export), scheduler.Optional())
			return work.Step(ctx, "report", "report", scheduler.Needs(export)), nil
		}),
	)
	// Output: report is done
}

// Cleanup steps run sequentially in reverse order. Undo steps run only after
// failure or cancellation.
func ExampleFinally() {
	say := scheduler.NewJob[string]("say")
	deploy := scheduler.NewTask[string, string]("deploy")

	outcome(deploy, "v2",
		scheduler.WithFunc(say, func(_ context.Context, text string) error {
			fmt.Println(text)
			return nil
		}),
		scheduler.WithHandler(deploy, func(ctx context.Context, version string) (string, error) {
			say.Step(ctx, "unlock", "the site is unlocked", scheduler.Finally())
			say.Step(ctx, "restore", "rolled back to v1", scheduler.Undo())
			return "", scheduler.Permanent(errors.New(version + " is unhealthy"))
		}),
	)
	// Output:
	// rolled back to v1
	// the site is unlocked
	// failed: v2 is unhealthy
}
