// Command agent is a durable support agent with a web page. It calls tools in
// parallel under a token rate limit, and asks for approval before a refund. Kill it
// at any time, even with kill -9: it resumes without repeating a finished model call.
//
//	go run ./examples/agent
//	go run ./examples/agent -url http://localhost:11434/v1 -model qwen3
//
// The model is scripted unless -url is set. AGENT_KEY holds the API key, if any.
// With -once, it holds one conversation in memory and approves automatically.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	addr      = flag.String("addr", "127.0.0.1:8080", "address of the web page, which has no authentication")
	dataDir   = flag.String("data", "agent-data", "data directory")
	baseURL   = flag.String("url", "", "base URL of a Chat Completions server")
	modelName = flag.String("model", "", "model name")
	effort    = flag.String("reasoning", "", "reasoning effort; some models accept tools only with none")
	rate      = flag.Int("rate", 120_000, "model tokens per minute, over all chats")
	once      = flag.Bool("once", false, "hold one conversation and exit")
)

func main() {
	if flag.Parse(); *rate <= 0 {
		log.Fatalf("-rate must be positive, got %d", *rate)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

// options registers the agent's handlers and its rate limit.
func options(m *model, tokensPerMinute int) []scheduler.Option {
	limit := scheduler.Rate{N: tokensPerMinute, Per: time.Minute, Burst: tokensPerMinute}
	return []scheduler.Option{
		scheduler.WithEdition(2027),
		scheduler.WithQueue(modelQueue, scheduler.Queue{Rate: limit, StrictRate: true}),
		scheduler.WithFunc(Chat, chat),
		scheduler.WithHandler(Complete, m.complete),
		scheduler.WithHandler(Summarize, m.summarize),
		scheduler.WithHandler(GetOrder, getOrder),
		scheduler.WithHandler(Refund, refund),
	}
}

func run(ctx context.Context) (err error) {
	url := *baseURL
	if url == "" {
		var stop func()
		if url, stop, err = serve(ctx, "127.0.0.1:0", scriptedModel(60*time.Millisecond)); err != nil {
			return err
		}
		defer stop()
	}

	opts := options(newModel(http.DefaultClient, url, os.Getenv("AGENT_KEY"), *modelName, *effort), *rate)
	storage := scheduler.WithDataDir(*dataDir)
	if *once {
		storage = scheduler.WithoutDataDir()
	}
	s, err := scheduler.New(append(opts, storage)...)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		err = errors.Join(err, s.Shutdown(end))
	}()

	if *once {
		view, err := converse(ctx, s, "Please deal with the complaints about orders 1001 and 1002.")
		for _, m := range view.Messages {
			if m.Role == roleError {
				return errors.New(m.Text)
			}
			fmt.Printf("%s: %s\n", m.Role, m.Text)
		}
		return err
	}

	page, stop, err := serve(ctx, *addr, newSite(s))
	if err != nil {
		return err
	}
	defer stop()
	fmt.Println("Open", page)
	<-ctx.Done()
	return nil
}

// serve serves h in the background until stop is called.
func serve(ctx context.Context, addr string, h http.Handler) (url string, stop func(), err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
	if err != nil {
		return "", nil, err
	}
	server, done := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second}, make(chan struct{})
	go func() {
		defer close(done)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Print(err)
		}
	}()
	return "http://" + listener.Addr().String(), func() { _ = server.Close(); <-done }, nil
}

// converse starts a chat, approves every request, and returns the state once the
// agent has answered.
func converse(ctx context.Context, c scheduler.Client, text string) (View, error) {
	_, id, err := Say.CallOrStart(ctx, c, Chat.With(scheduler.None{}, scheduler.Unique("once")), text)
	if err != nil {
		return View{}, err
	}
	for view, err := range scheduler.Watch[View](ctx, c, id) {
		switch {
		case err != nil || view.Idle:
			return view, err
		case view.Approval != nil:
			approval := view.Approval.ID
			if _, err := Decide.WithKey(approval).Call(ctx, c, id, Decision{ID: approval, Approved: true}); err != nil {
				return view, err
			}
		}
	}
	return View{}, errors.New("the chat ended without an answer")
}
