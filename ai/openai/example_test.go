package openai_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/mcp"
	"github.com/escapement-go/scheduler/ai/openai"
	"github.com/escapement-go/scheduler/console"
)

// userOf stands in for the application's authentication.
func userOf(r *http.Request) string { name, _, _ := r.BasicAuth(); return name }

// This example combines background rules, the console page, MCP tools and a local model.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(context.WithoutCancel(ctx))

	model := openai.New(openai.Config{BaseURL: "http://localhost:11434/v1", Model: "qwen3"})
	advisor, err := ai.New(s, ai.Config{Model: model, Window: 32_768})
	if err != nil {
		log.Fatal(err)
	}
	running := make(chan error)
	go func() { running <- advisor.Run(ctx) }()

	mux := http.NewServeMux()
	mux.Handle("/admin/jobs/", console.New(s, console.Config{
		Password: os.Getenv("CONSOLE_PASSWORD"),
		Advisor: advisor.Handler(func(r *http.Request) (ai.Caller, error) {
			return ai.Caller{Name: userOf(r), Right: ai.Decide}, nil // the console has already authorized the request
		}),
	}))
	mux.Handle("/mcp", mcp.Handler(advisor, func(_ context.Context, token string) (ai.Caller, error) {
		if token != "from your secrets" {
			return ai.Caller{}, errors.New("unknown token")
		}
		return ai.Caller{Name: "agent:editor", Right: ai.Propose}, nil
	}))

	stop()
	fmt.Println(<-running)
	// Output: context canceled
}
