package scheduler_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

// Completed steps survive crashes, and Undo steps compensate them if the run fails.
func ExampleTask_Step() {
	reserve := scheduler.NewTask[string, int]("stock.reserve", scheduler.Timeout(time.Minute))
	release := scheduler.NewTask[int, scheduler.None]("stock.release", scheduler.Timeout(time.Minute))
	charge := scheduler.NewTask[string, string]("payment.charge", scheduler.Timeout(time.Minute))
	order := scheduler.NewTask[string, string]("order", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(reserve, func(context.Context, string) (int, error) { return 17, nil }),
		scheduler.WithFunc(release, func(_ context.Context, place int) error {
			fmt.Println("released reservation", place)
			return nil
		}),
		scheduler.WithHandler(charge, func(context.Context, string) (string, error) {
			return "", scheduler.Permanent(errors.New("the card has expired"))
		}),
		scheduler.WithHandler(order, func(ctx context.Context, item string) (string, error) {
			place := reserve.Step(ctx, "reserve", item)
			release.From(ctx, "release", place, scheduler.Undo())
			return charge.Step(ctx, "charge", "visa", scheduler.Needs(place)).Wait(ctx)
		}),
	)
	defer s.Shutdown(ctx)
	run, err := order.Enqueue(ctx, s, "shoes")
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(errors.Unwrap(err))
	// Output:
	// released reservation 17
	// step "charge": the card has expired
}

// An independent run is not a step, so it continues although its workflow fails.
func ExampleTask_Start() {
	survey := scheduler.NewTask[string, string]("survey", scheduler.Timeout(time.Minute))
	order := scheduler.NewJob[string]("order", scheduler.Timeout(time.Minute))
	started := make(chan scheduler.Future[string], 1)
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(survey, func(ctx context.Context, to string) (string, error) {
			return "asked " + to + " about order " + scheduler.Current(ctx).Run().Meta["order"], nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, customer string) error {
			run, err := survey.Start(ctx, "survey", customer)
			if err != nil {
				return err
			}
			started <- run
			return scheduler.Permanent(errors.New("out of stock"))
		}),
	)
	defer s.Shutdown(ctx)
	run, err := order.Enqueue(ctx, s, "Ann", scheduler.Meta("order", "7"))
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(errors.Unwrap(err))
	fmt.Println((<-started).Wait(ctx))
	// Output:
	// out of stock
	// asked Ann about order 7 <nil>
}

// A workflow can be defined as data, in a schedule file or through DefineSchedule.
func ExampleScheduler_DefineSchedule_steps() {
	export := scheduler.NewTask[string, []string]("sales.export", scheduler.Timeout(time.Minute))
	count := scheduler.NewTask[[]string, int]("sales.count", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(export, func(_ context.Context, city string) ([]string, error) { return []string{city + " 1", city + " 2"}, nil }),
		scheduler.WithHandler(count, func(_ context.Context, rows []string) (int, error) { return len(rows), nil }),
	)
	defer s.Shutdown(ctx)

	err := s.DefineSchedule(ctx, "nightly", 0, json.RawMessage(`{"cron": "0 2 * * *", "steps": [
		{"name": "export", "task": "sales.export", "input": "Berlin"},
		{"name": "count", "task": "sales.count", "from": "export"}
	]}`))
	if err != nil {
		log.Fatal(err)
	}
	id, err := s.RunNow(ctx, "nightly")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, string(run.Result), err)
	// Output: succeeded 2 <nil>
}

// A paused run starts no attempts or steps until it is resumed.
func ExampleScheduler_PauseRun() {
	greet := scheduler.NewTask[string, string]("greet", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithHandler(greet, func(_ context.Context, name string) (string, error) { return "hello " + name, nil }))
	defer s.Shutdown(ctx)

	run, err := greet.Enqueue(ctx, s, "world", scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.PauseRun(ctx, run.ID()); err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, run.ID())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(why.Reason)

	if err := s.ResumeRun(ctx, run.ID()); err != nil {
		log.Fatal(err)
	}
	if err := s.RetryNow(ctx, run.ID()); err != nil { // skip the delay
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output:
	// run is paused until it is resumed
	// hello world <nil>
}

// TotalTimeout limits all attempts and the delays between them.
func ExampleTotalTimeout() {
	call := scheduler.NewTask[string, string]("partner.call", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithHandler(call, func(context.Context, string) (string, error) { return "", errors.New("no response") }))
	defer s.Shutdown(ctx)

	run, err := call.Enqueue(ctx, s, "order 17", scheduler.TotalTimeout(100*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(errors.Is(err, scheduler.ErrTimeout))
	// Output: true
}

// The report runs each time both of the other schedules have succeeded.
func ExampleAfterAll() {
	report := scheduler.NewJob[int]("report", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithTasks(report.Name()))
	defer s.Shutdown(ctx)

	after := scheduler.AfterAll("exports", "rates")
	fmt.Println(after.Describe())
	if err := s.Schedule(ctx, "report", after, report.With(17)); err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.Schedule(ctx, "rates", scheduler.AfterAll("report"), report.With(17)))
	// Output:
	// once exports, rates have succeeded
	// scheduler: schedule "rates": schedules depend on each other: cycle: report → rates → report: invalid
}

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
	export := scheduler.NewTask[string, []int]("sales.export", scheduler.Timeout(time.Minute))
	sum := scheduler.NewTask[[]int, int]("sales.sum", scheduler.Timeout(time.Minute))
	report := scheduler.NewTask[string, int]("report", scheduler.Timeout(time.Minute))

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
	ask := scheduler.NewTask[string, string]("ask", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond}))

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
	load := scheduler.NewTask[string, int]("load", scheduler.Timeout(time.Minute))
	loadAll := scheduler.NewTask[[]string, []int]("load all", scheduler.Timeout(time.Minute))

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
	remind := scheduler.NewTask[string, string]("remind", scheduler.Timeout(time.Minute))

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
	publish := scheduler.NewTask[string, string]("publish", scheduler.Timeout(time.Minute))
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
	word := scheduler.NewTask[string, string]("word", scheduler.Timeout(time.Minute))
	join := scheduler.NewTask[[]scheduler.Future[string], string]("join", scheduler.Timeout(time.Minute))
	greet := scheduler.NewTask[string, string]("greet", scheduler.Timeout(time.Minute))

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
	work := scheduler.NewTask[string, string]("work", scheduler.Timeout(time.Minute))
	nightly := scheduler.NewTask[int, string]("nightly", scheduler.Timeout(time.Minute))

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
	say := scheduler.NewJob[string]("say", scheduler.Timeout(time.Minute))
	deploy := scheduler.NewTask[string, string]("deploy", scheduler.Timeout(time.Minute))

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

// A pool of two branches works through a list, without a lock or a channel.
func ExampleGo() {
	measure := scheduler.NewTask[string, int]("measure", scheduler.Timeout(time.Minute))
	measureAll := scheduler.NewTask[[]string, int]("measure all", scheduler.Timeout(time.Minute))
	handler := func(ctx context.Context, words []string) (int, error) {
		total := 0
		work := func(ctx context.Context) (scheduler.None, error) {
			for len(words) > 0 {
				word := words[0]
				words = words[1:]
				length, err := measure.Step(ctx, "measure "+word, word).Wait(ctx)
				if err != nil {
					return scheduler.None{}, err
				}
				total += length
			}
			return scheduler.None{}, nil
		}
		pool := []scheduler.Future[scheduler.None]{scheduler.Go(ctx, "first", work), scheduler.Go(ctx, "second", work)}
		_, err := scheduler.WaitAll(ctx, pool)
		return total, err
	}

	ctx := context.Background()
	s := begin(scheduler.WithHandler(measureAll, handler),
		scheduler.WithHandler(measure, func(_ context.Context, word string) (int, error) { return len(word), nil }))
	defer s.Shutdown(ctx)

	run, err := measureAll.Enqueue(ctx, s, []string{"anchor", "balance", "crown"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: 18 <nil>
}

// A listener adds up payments until they cover the price, and is then canceled.
func ExampleWaitUntil() {
	collect := scheduler.NewTask[int, int]("collect", scheduler.Timeout(time.Minute))
	payment := scheduler.NewSignal[int]("payment")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(collect, func(ctx context.Context, price int) (int, error) {
		paid := 0
		listener := scheduler.Go(ctx, "payments", func(ctx context.Context) (scheduler.None, error) {
			for {
				amount, err := payment.Next(ctx).Wait(ctx)
				if err != nil {
					return scheduler.None{}, err
				}
				paid += amount
			}
		})
		if err := scheduler.WaitUntil(ctx, func() bool { return paid >= price }); err != nil {
			return 0, err
		}
		return paid, listener.Cancel(ctx)
	}))
	defer s.Shutdown(ctx)

	run, err := collect.Enqueue(ctx, s, 100)
	if err != nil {
		log.Fatal(err)
	}
	for _, amount := range []int{60, 45} {
		if err := payment.Send(ctx, s, run.ID(), amount); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(run.Wait(ctx))
	// Output: 105 <nil>
}

// runToEnd enqueues a call and returns its finished run.
func runToEnd(ctx context.Context, s *scheduler.Scheduler, call scheduler.Call) scheduler.Run {
	id, err := s.Enqueue(ctx, call)
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	if err != nil {
		log.Fatal(err)
	}
	return run
}

// A payment that has succeeded is refunded when its order fails.
func ExampleUndoWithParent() {
	bank := scheduler.NewJob[string]("bank", scheduler.Timeout(time.Minute))
	payment := scheduler.NewJob[string]("payment", scheduler.Timeout(time.Minute))
	order := scheduler.NewJob[string]("order", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(bank, func(_ context.Context, request string) error {
			fmt.Println(request)
			return nil
		}),
		scheduler.WithFunc(payment, func(ctx context.Context, amount string) error {
			charge := bank.Step(ctx, "charge", "charge "+amount)
			bank.Step(ctx, "refund", "refund "+amount, scheduler.Needs(charge), scheduler.Undo())
			_, err := charge.Wait(ctx)
			return err
		}),
		scheduler.WithFunc(order, func(ctx context.Context, amount string) error {
			if _, err := payment.Step(ctx, "payment", amount, scheduler.UndoWithParent()).Wait(ctx); err != nil {
				return err
			}
			return scheduler.Permanent(errors.New("out of stock"))
		}),
	)
	defer s.Shutdown(ctx)

	fmt.Println(runToEnd(ctx, s, order.With("$20")).State)
	// Output:
	// charge $20
	// refund $20
	// failed
}

// A refund that has failed is listed on its run and can be retried.
func ExampleFailedCleanup() {
	refund := scheduler.NewJob[string]("refund", scheduler.Timeout(time.Minute))
	order := scheduler.NewJob[string]("order", scheduler.Timeout(time.Minute))
	var accountOpen atomic.Bool
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(refund, func(context.Context, string) error {
			if !accountOpen.Load() {
				return scheduler.Permanent(errors.New("account frozen"))
			}
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, amount string) error {
			refund.Step(ctx, "refund", amount, scheduler.Undo())
			return scheduler.Permanent(errors.New("out of stock"))
		}),
	)
	defer s.Shutdown(ctx)

	run := runToEnd(ctx, s, order.With("$20"))
	accountOpen.Store(true)
	for _, failed := range run.FailedCleanup {
		if err := s.RetryNow(ctx, failed.Run); err != nil {
			log.Fatal(err)
		}
		step, err := s.Await(ctx, failed.Run)
		fmt.Println(failed.Step, step.State, err)
	}
	// Output: refund succeeded <nil>
}

// The retry gets a new machine, so it installs again. It does not charge again.
func ExampleRepeatWithNeeds() {
	do, build := scheduler.NewJob[string]("do", scheduler.Timeout(time.Minute)), scheduler.NewJob[string]("build", scheduler.Timeout(time.Minute))
	var repaired atomic.Bool
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(do, func(_ context.Context, action string) error {
			if action == "compile" && !repaired.Load() {
				return scheduler.Permanent(errors.New("disk full"))
			}
			fmt.Print(action, " ")
			return nil
		}),
		scheduler.WithFunc(build, func(ctx context.Context, _ string) error {
			machine := do.Step(ctx, "create", "create", scheduler.KeepDependents())
			do.Step(ctx, "delete", "delete", scheduler.Needs(machine), scheduler.Finally())
			paid := do.Step(ctx, "charge", "charge", scheduler.Needs(machine))
			tools := do.Step(ctx, "install", "install", scheduler.Needs(paid), scheduler.RepeatWithNeeds())
			_, err := do.Step(ctx, "compile", "compile", scheduler.Needs(tools)).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	run := runToEnd(ctx, s, build.With(""))
	fmt.Println(run.State)
	repaired.Store(true)
	if err := s.RetryNow(ctx, run.ID); err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, run.ID)
	fmt.Println(run.State, err)
	// Output:
	// create charge install delete failed
	// create install compile delete succeeded <nil>
}

func ExamplePublish() {
	type status struct{ Imported, Total int }
	importer := scheduler.NewJob[int]("import", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithFunc(importer, func(ctx context.Context, pages int) error {
		for page := range pages {
			if err := scheduler.Publish(ctx, status{page + 1, pages}); err != nil {
				return err
			}
		}
		return nil
	}))
	defer s.Shutdown(ctx)

	fmt.Printf("%s\n", runToEnd(ctx, s, importer.With(3)).Published)
	// Output: {"Imported":3,"Total":3}
}

// A step with At starts at that time, or when its needs have succeeded if that
// is later.
func ExampleAt_step() {
	announce := scheduler.NewJob[string]("announce", scheduler.Timeout(time.Minute))
	launch := scheduler.NewJob[time.Time]("launch", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(announce, func(_ context.Context, text string) error {
			fmt.Println(text)
			return nil
		}),
		scheduler.WithFunc(launch, func(ctx context.Context, embargo time.Time) error {
			teaser := announce.Step(ctx, "teaser", "coming soon")
			_, err := announce.Step(ctx, "release", "out now", scheduler.Needs(teaser), scheduler.At(embargo)).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	runToEnd(ctx, s, launch.With(time.Now().Add(20*time.Millisecond)))
	// Output:
	// coming soon
	// out now
}

func ExampleHeartbeatTimeout() {
	download := scheduler.NewTask[string, string]("download",
		scheduler.HeartbeatTimeout(100*time.Millisecond), scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond}))

	ctx := context.Background()
	s := begin(scheduler.WithHandler(download, func(ctx context.Context, _ string) (string, error) {
		run := scheduler.Current(ctx)
		var offset int
		if run.Resume(&offset) {
			return fmt.Sprint("resumed at byte ", offset), nil
		}
		if err := run.Checkpoint(4096); err != nil {
			return "", err
		}
		<-ctx.Done() // the connection has stalled
		return "", context.Cause(ctx)
	}))
	run, err := download.Enqueue(ctx, s, "report.csv")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: resumed at byte 4096 <nil>
}

func ExampleSignal_Step() {
	var (
		order   = scheduler.NewTask[string, bool]("order", scheduler.Timeout(time.Minute))
		ship    = scheduler.NewJob[scheduler.RunID]("ship", scheduler.Timeout(time.Minute))
		shipped = scheduler.NewSignal[time.Time]("shipped")
	)
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(order, func(ctx context.Context, _ string) (bool, error) {
			at, err := shipped.Receive(ctx, "shipped").Wait(ctx)
			return !at.IsZero(), err
		}),
		scheduler.WithFunc(ship, func(ctx context.Context, order scheduler.RunID) error {
			now, err := scheduler.Now(ctx, "shipped at")
			if err != nil {
				return err
			}
			scheduler.WorkflowLogger(ctx).Debug("shipped", "at", now)
			return shipped.Step(ctx, "tell the order", order, now)
		}),
	)
	run, err := order.Enqueue(ctx, s, "shoes")
	if err != nil {
		log.Fatal(err)
	}
	if _, err := ship.Enqueue(ctx, s, run.ID()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: true <nil>
}
