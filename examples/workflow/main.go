// Command workflow demonstrates a saga, a retry after a fix, a fan-out and a human
// approval. Kill it at any time, even with kill -9, and restart it to see them resume.
//
//	go run ./examples/workflow
//
// With -once, it approves automatically.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
)

// Order is the input of the order workflow.
type Order struct{ Card, Goods string }

// The example's tasks: its workflows and the steps that they execute.
var (
	Pay     = scheduler.NewTask[string, string]("pay", scheduler.Timeout(time.Minute))
	Refund  = scheduler.NewJob[string]("refund", scheduler.Timeout(time.Minute))
	Ship    = scheduler.NewTask[string, string]("ship", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Initial: time.Second, Attempts: 2}))
	Fulfill = scheduler.NewTask[Order, string]("order", scheduler.Timeout(time.Minute), scheduler.StrictRetry(), scheduler.PauseOnFailure(24*time.Hour))
	Load    = scheduler.NewTask[string, int]("load file", scheduler.Timeout(time.Minute))
	LoadAll = scheduler.NewTask[int, int]("load all", scheduler.Timeout(time.Minute))
	Release = scheduler.NewTask[string, string]("release", scheduler.Timeout(time.Minute))
)

// GoLive is the approval signal for a release.
var GoLive = scheduler.NewSignal[scheduler.Approval]("go-live")

func fulfill(ctx context.Context, o Order) (string, error) {
	paid := Pay.Step(ctx, "pay", o.Card)
	Refund.From(ctx, "refund", paid, scheduler.Undo()) // only if the order fails or is canceled
	if _, err := paid.Wait(ctx); err != nil {
		return "", err
	}
	return Ship.Step(ctx, "ship", o.Goods).Wait(ctx)
}

func loadAll(ctx context.Context, files int) (int, error) {
	loads := make([]scheduler.Future[int], files)
	for i := range loads {
		loads[i] = Load.Step(ctx, fmt.Sprint("load ", i+1), fmt.Sprintf("sales-%02d.csv", i+1))
	}
	rows, err := scheduler.WaitAll(ctx, loads)
	total := 0
	for _, n := range rows {
		total += n
	}
	return total, err
}

func release(ctx context.Context, version string) (string, error) {
	answer, err := GoLive.Receive(ctx, "approval", scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
	switch {
	case errors.Is(err, scheduler.ErrExpired):
		return version + " was not approved in time", nil
	case err != nil:
		return "", err
	case !answer.Approved:
		return version + " was rejected by " + answer.By, nil
	}
	return version + " is live, approved by " + answer.By, nil
}

func main() {
	dir := flag.String("dir", "workflow-data", "data directory")
	once := flag.Bool("once", false, "approve automatically")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx, *dir, *once); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func report(text string) { fmt.Println(time.Now().Format("15:04:05 "), text) }

func run(ctx context.Context, dir string, once bool) error {
	var restocked atomic.Bool
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithHandler(Pay, func(_ context.Context, card string) (string, error) {
			report("   paid by " + card)
			return "payment by " + card, nil
		}),
		scheduler.WithFunc(Refund, func(_ context.Context, payment string) error { report("   refunded the " + payment); return nil }),
		scheduler.WithHandler(Ship, func(_ context.Context, goods string) (string, error) {
			if goods == "a unicorn" || goods == "blue shoes" && !restocked.Load() {
				return "", errors.New("out of stock: " + goods)
			}
			report("   shipped " + goods)
			return goods + " are on their way", nil
		}),
		scheduler.WithHandler(Load, func(_ context.Context, file string) (int, error) { return 100 + len(file), nil }),
		scheduler.WithHandler(Fulfill, fulfill),
		scheduler.WithHandler(LoadAll, loadAll),
		scheduler.WithHandler(Release, release),
	)
	if err != nil {
		return err
	}

	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second) // drain timeout
		defer cancel()
		_ = s.Shutdown(end)
	}()

	// After a restart, the unique key finds the release that is already waiting.
	waiting, err := Release.Enqueue(ctx, s, "version 2", scheduler.Unique("release"))
	if holder := new(scheduler.UniqueError); errors.As(err, &holder) {
		waiting, err = Release.Future(s, holder.Holder), nil
	}
	if err != nil {
		return err
	}

	for _, o := range []Order{{"visa", "red shoes"}, {"visa", "blue shoes"}, {"visa", "a unicorn"}} {
		onFailure := s.Cancel // ends the pause, so that the payment is refunded
		if o.Goods == "blue shoes" {
			onFailure = func(ctx context.Context, id scheduler.RunID) error {
				restocked.Store(true)
				return retry(ctx, s, id)
			}
		}
		if err := placeOrder(ctx, s, o, onFailure); err != nil {
			return err
		}
	}

	report("loading 20 files in parallel")
	load, err := LoadAll.Enqueue(ctx, s, 20)
	if err != nil {
		return err
	}
	rows, err := load.Wait(ctx)
	if err != nil {
		return err
	}
	report(fmt.Sprint(rows, " rows loaded"))

	why, err := s.Explain(ctx, waiting.ID())
	if err != nil {
		return err
	}
	report("release status: " + why.Reason)

	answer := scheduler.Approval{Approved: true, By: "the example"}
	if !once {
		if answer, err = promptApproval(ctx); err != nil {
			return err
		}
	}
	if err := GoLive.Send(ctx, s, waiting.ID(), answer); err != nil {
		return err
	}

	text, err := waiting.Wait(ctx)
	if err == nil {
		report(text)
	}
	return err
}

// placeOrder runs an order to its end. It calls onFailure, in place of an operator,
// if the order fails and is paused.
func placeOrder(ctx context.Context, s *scheduler.Scheduler, o Order, onFailure func(context.Context, scheduler.RunID) error) error {
	report("ordering " + o.Goods)
	order, err := Fulfill.Enqueue(ctx, s, o)
	if err != nil {
		return err
	}
	for range time.Tick(100 * time.Millisecond) {
		why, err := s.Explain(ctx, order.ID())
		if err != nil {
			return err
		}
		if why.Run.State.Final() {
			report("order " + why.Run.State.String())
			break
		}
		if !why.Run.PausedUntil.IsZero() {
			report("   " + why.Reason)
			if err := onFailure(ctx, order.ID()); err != nil {
				return err
			}
		}
	}
	return nil
}

// retry shows what a retry of a workflow will do, and then retries it.
func retry(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	plan, err := s.PlanRetry(ctx, id)
	if err != nil {
		return err
	}
	for _, step := range plan.Steps {
		report(fmt.Sprintf("   retry plan: %s %s (%s)", step.Action, step.Step, step.Reason))
	}
	return s.RetryNow(ctx, id)
}

func promptApproval(ctx context.Context) (scheduler.Approval, error) {
	fmt.Print("Release version 2? [y/n] ")
	input := make(chan string, 1)
	go func() { // exits after one line
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		input <- line
	}()

	select {
	case line := <-input:
		return scheduler.Approval{Approved: strings.HasPrefix(strings.ToLower(line), "y"), By: os.Getenv("USER")}, nil
	case <-ctx.Done():
		return scheduler.Approval{}, ctx.Err()
	}
}
