package service_test

import (
	"context"
	"fmt"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/service"
)

func ExampleProcess_consolePath() { //nolint:testableexamples // it runs until a signal arrives
	setup := func(_ context.Context, p *service.Process) error {
		p.Console.Path = "/console"
		p.Mux.Handle("/", http.FileServer(http.Dir("public")))
		return nil
	}
	service.Main(context.Background(), service.App{Name: "billing", Handlers: []scheduler.Option{scheduler.WithEdition(2027)}, Setup: setup})
}

func ExampleProcess_streaming() { //nolint:testableexamples // it runs until a signal arrives
	events := make(chan string)
	setup := func(ctx context.Context, p *service.Process) error {
		p.Mux.HandleFunc("GET /events", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "text/event-stream")
			for http.NewResponseController(w).Flush() == nil {
				select {
				case event := <-events:
					fmt.Fprintf(w, "data: %s\n\n", event)
				case <-r.Context().Done():
					return
				case <-ctx.Done(): // shutdown started
					return
				}
			}
		})
		return nil
	}
	service.Main(context.Background(), service.App{Name: "billing", Handlers: []scheduler.Option{scheduler.WithEdition(2027)}, Setup: setup})
}
