// Command advisordemo runs the sample shop of the root module's examples/demo with
// the Advisor page. It uses only the statistical rules, so it needs no model.
//
//	go run ./examples/advisordemo
package main

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/examples/demo/shop"
)

// sampleProposal is submitted at startup, because the advisor needs hours of
// history before it proposes a change itself.
const sampleProposal = `{
	"schedule": "invoice.sync", "version": 1, "set": {"timeout": "15s"},
	"why": "Sample proposal: a sync takes about 3 seconds, but some hang and make the schedule skip ticks."
}`

func main() {
	var propose sync.Once
	shop.Main(func(ctx context.Context, s *scheduler.Scheduler, logger *slog.Logger) (http.Handler, error) {
		advisor, err := ai.New(s, ai.Config{Every: time.Minute, Logger: logger})
		if err != nil {
			return nil, err
		}
		propose.Do(func() {
			_, err = advisor.Call(ctx, ai.Caller{Name: "agent:demo", Right: ai.Propose}, "propose_change", []byte(sampleProposal))
		})
		if err != nil {
			return nil, err
		}

		go func() { _ = advisor.Run(ctx) }() // returns when the node stops
		return advisor.Handler(func(*http.Request) (ai.Caller, error) {
			return ai.Caller{Name: "you", Right: ai.Decide}, nil // the console has checked the password
		}), nil
	})
}
