package service

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

func (app *App) runWorker(ctx context.Context, cfg *Config, mux *http.ServeMux, opts []scheduler.Option) error {
	if cfg.schedules != "" {
		app.Logger.Warn("a worker ignores its schedule file; give it to the nodes")
	}
	dial, err := cfg.grpc.dialOptions()
	if err != nil {
		return err
	}
	conn := remote.Config{Addresses: cfg.grpc.nodes, Dial: dial, Token: cfg.grpc.token, Patience: cfg.patience, Dir: cfg.workerDir}
	w, err := remote.NewWorker(conn, append(opts, app.Handlers...)...)
	if err != nil {
		return err
	}

	mux.Handle("GET /readyz", w.ReadinessHandler())
	// A worker reconnects automatically, so it is live as long as it responds.
	mux.HandleFunc("GET /livez", serveLiveness)
	if err := app.Setup(ctx, &Process{Client: w.Client(), Mux: mux, Console: &cfg.Console}); err != nil {
		return err
	}

	if app.Background != nil {
		var background sync.WaitGroup
		defer background.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		background.Go(func() { app.Background(ctx, w.Client()) })
	}

	web := newHTTPServer(mux)
	defer web.Close() //nolint:errcheck // the process is exiting
	err = app.serveDuring(ctx, w.Run, serverEndpoint{cfg.HTTPAddr, web.Serve})

	stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = web.Shutdown(stopCtx) // Close ends the remaining requests
	return err
}
