// Command service is a template for a production deployment. It runs as a
// scheduler node or as a stateless worker, and is configured by the environment
// variables listed in docs/deployment.md.
//
// Copy it and replace tasks.go. Copy internal/service too, which it shares with
// "escapement serve", and which uses only the public API.
package main

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // the container image has no time zone database

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/service"
)

func main() {
	once := flag.Bool("once", false, "execute one run on a node, then exit")
	probe := flag.Bool("probe", false, "exit with status 0 if the service at HTTP_ADDR is ready")
	flag.Parse()

	cfg, err := service.LoadConfig(&service.Env{Getenv: os.Getenv})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: cfg.LogLevel})))

	if *probe {
		err = service.CheckReady(context.Background(), cfg.HTTPAddr)
	} else {
		err = run(cfg, *once)
	}
	if err != nil {
		slog.Error("exiting", "error", err)
		os.Exit(1)
	}
}

func run(cfg *service.Config, once bool) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	app := service.App{Name: "service", Logger: slog.Default(), Handlers: handlers(), Declarations: declarations()}
	if once {
		cfg.HTTPAddr = "localhost:0"
		app.Handlers = append(app.Handlers, scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			if err := smokeTest(ctx, s); err != nil {
				return err
			}
			stop()
			return nil
		}))
	}
	return service.Run(ctx, cfg, app)
}
