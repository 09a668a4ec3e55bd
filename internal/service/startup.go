package service

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

const loadRetryInterval = time.Second

// AwaitCommands retries load until it succeeds or ctx is done. Until then, the process
// passes liveness probes and fails readiness probes. The HTTP address is free again when
// AwaitCommands returns.
func AwaitCommands(ctx context.Context, cfg *Config, log *slog.Logger, load func(context.Context) error) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", serveLiveness)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		// The request is unauthenticated, and the error may quote the file.
		http.Error(w, "waiting for a valid commands file; see the log", http.StatusServiceUnavailable)
	})

	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", cfg.HTTPAddr)
	if err != nil {
		return err
	}
	log.Info("listening", keyAddress, listener.Addr().String())

	var serving sync.WaitGroup
	defer serving.Wait()
	web := newHTTPServer(mux)
	defer web.Close() //nolint:errcheck // probes are retried

	serving.Go(func() { _ = web.Serve(listener) }) // an error fails the liveness probe
	return retryLoad(ctx, log, load)
}

// retryLoad calls load until it succeeds, and logs its error whenever that changes.
func retryLoad(ctx context.Context, log *slog.Logger, load func(context.Context) error) error {
	var logged string
	for {
		err := load(ctx)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if err.Error() != logged {
			log.Error("commands file rejected; waiting for a valid one", keyError, err)
			logged = err.Error()
		}

		if !clock.Sleep(ctx, loadRetryInterval) {
			return context.Cause(ctx)
		}
	}
}

func serveLiveness(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, "ok") }
