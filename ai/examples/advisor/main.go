// Command advisor diagnoses failing payments in a sample shop, using rules or a model:
//
//	go run ./examples/advisor
//	go run ./examples/advisor -url http://localhost:11434/v1 -model qwen3 "What is wrong?"
//
// With -once, a scripted model demonstrates the steps of a question.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/openai"
)

// Charge is an example job that fails for half of the customers.
var Charge = scheduler.NewJob[int]("charge", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 1}))

func charge(_ context.Context, customer int) error {
	if customer%2 == 0 {
		return fmt.Errorf("charge customer %d: dial tcp 10.0.0.%d:443: connect: connection refused", customer, customer%200)
	}
	return nil
}

func main() {
	url := flag.String("url", "", "base URL of a Chat Completions server")
	name := flag.String("model", "", "model name")
	once := flag.Bool("once", false, "use a scripted model")
	flag.Parse()
	question := cmp.Or(strings.Join(flag.Args(), " "), "What is wrong with the payments?")

	var conf ai.Config
	switch {
	case *once:
		conf.Model = ai.ModelFunc(scripted)
	case *url != "":
		conf.Model, conf.Window = openai.New(openai.Config{BaseURL: *url, Model: *name, Key: os.Getenv("ADVISOR_KEY")}), 32_768
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx, conf, question); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, conf ai.Config, question string) (err error) {
	quiet := scheduler.WithLogger(slog.New(slog.DiscardHandler)) // the failures are intentional
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithFunc(Charge, charge), quiet)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		err = errors.Join(err, s.Shutdown(end))
	}()

	customers := make([]int, 500)
	for i := range customers {
		customers[i] = i
	}
	charges, err := Charge.EnqueueMany(ctx, s, customers)
	if err != nil {
		return err
	}
	for _, c := range charges {
		_, _ = c.Wait(ctx) // half of them fail
	}

	advisor, err := ai.New(s, conf)
	if err != nil {
		return err
	}
	if conf.Model == nil {
		found, err := advisor.Findings(ctx)
		for _, f := range found {
			fmt.Printf("%s: %s%s: %s\n", f.Severity, f.Task, f.Schedule, f.Text)
		}
		return err
	}
	return ask(ctx, advisor, question)
}

func ask(ctx context.Context, advisor *ai.Advisor, question string) error {
	fmt.Println(question)
	for step, err := range advisor.Ask(ctx, ai.Question{Text: question, By: "you", Right: ai.Propose}) {
		if err != nil {
			return err
		}
		switch step.Kind {
		case "call":
			fmt.Printf("  calling %s %s\n", step.Tool, step.Data)
		case "note":
			fmt.Println("  note:", step.Text)
		case "answer":
			fmt.Println(step.Text)
			for _, d := range step.Doubts {
				fmt.Println("  unverified:", d)
			}
		}
	}
	return nil
}

// scripted is a fake model that calls one tool and quotes its result.
func scripted(_ context.Context, r ai.Request) (ai.Reply, error) {
	last := r.Messages[len(r.Messages)-1]
	if last.Role != ai.Result {
		return ai.Reply{Calls: []ai.Call{{ID: "1", Tool: "failure_groups", Input: []byte(`{"task": "charge"}`)}}}, nil
	}
	return ai.Reply{Text: "Half of the charges fail because the payment provider refuses connections:\n" + last.Text}, nil
}
