// Command apitarget serves the HTTP API of a temporary node with sample data while
// another program tests it. It is part of "make schemathesis".
//
//	apitarget PROGRAM [ARG...]
//
// The program finds the API's URL in the environment variable API_URL.
//
// No request can make the node contact another host. It has no peers, webhook or
// off-site backup, and its tasks ignore their inputs.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: apitarget PROGRAM [ARG...]")
	}
	if err := run(os.Args[1], os.Args[2:]); err != nil {
		log.Fatal(err)
	}
}

func run(program string, args []string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	dir, err := os.MkdirTemp("", "apitarget")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	s, err := scheduler.New(append(sampleOptions(),
		scheduler.WithNodeID("a"),
		scheduler.WithDataDir(filepath.Join(dir, "data")),
		scheduler.WithBackups(filepath.Join(dir, "backups"), time.Hour, 2),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
	)...)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Shutdown(context.WithoutCancel(ctx))) }()

	if err := enqueueSamples(ctx, s); err != nil {
		return fmt.Errorf("enqueue sample runs: %w", err)
	}

	// Changing the user keeps the requests below the write rate limit.
	var requests atomic.Int64
	user := func(*http.Request) string { return "user" + strconv.FormatInt(requests.Add(1)%100, 10) }
	server := httptest.NewServer(endStreams(console.New(s, console.Config{User: user, AllowBackup: true, AllowDelete: true, AllowResolve: true})))
	defer server.Close()

	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), "API_URL="+server.URL+"/api/v1")
	return cmd.Run()
}

// endStreams ends each event stream soon after it starts, so that the client can
// check it as a complete response.
func endStreams(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		next.ServeHTTP(flushWatcher{w, func() { time.AfterFunc(20*time.Millisecond, cancel) }}, r.WithContext(ctx))
	})
}

type flushWatcher struct {
	http.ResponseWriter
	onEventFlush func()
}

func (w flushWatcher) FlushError() error {
	if w.Header().Get("Content-Type") == "text/event-stream" {
		w.onEventFlush()
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}
