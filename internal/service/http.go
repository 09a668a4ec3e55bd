package service

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"
)

// requestGrace is the minimum time that requests get after the handlers have drained.
const requestGrace = time.Second

// A webServer is the HTTP server of a node or worker. At shutdown it keeps serving while the
// task handlers drain, and its last requests get the rest of the same timeout.
type webServer struct {
	*http.Server
	log      *slog.Logger
	deadline func() time.Time // of the drain, which the first call starts
	drained  chan struct{}    // closed by drain
}

// newWebServer returns a server whose drain timeout starts when ctx is done.
func (app *App) newWebServer(ctx context.Context, timeout time.Duration) *webServer {
	deadline := sync.OnceValue(func() time.Time { return time.Now().Add(timeout) })
	context.AfterFunc(ctx, func() { deadline() })
	return &webServer{Server: newHTTPServer(nil), log: app.Logger, deadline: deadline, drained: make(chan struct{})}
}

// drain stops accepting requests, and waits for the others until the deadline. Call it once,
// while the scheduler or client still accepts calls.
func (w *webServer) drain(ctx context.Context) {
	defer close(w.drained)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(time.Until(w.deadline()), requestGrace))
	defer cancel()
	if err := w.Shutdown(ctx); err != nil {
		w.log.Warn("requests did not finish within the drain timeout", keyError, err)
		_ = w.Close() // cancels them
	}
}

// awaitDrained waits for drain, but at most until reserve is left of the drain timeout.
func (w *webServer) awaitDrained(reserve time.Duration) {
	timer := time.NewTimer(time.Until(w.deadline()) - reserve)
	defer timer.Stop()
	select {
	case <-w.drained:
	case <-timer.C:
	}
}
