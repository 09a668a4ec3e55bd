package effects_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var fetch = scheduler.NewJob[int]("fetch", scheduler.Timeout(time.Hour), oneTry)

// requestInVain sends a request into a pipe from which no response comes.
func requestInVain(ctx context.Context) error {
	client, server := net.Pipe()
	defer server.Close()
	go func() { _, _ = io.Copy(io.Discard, server) }()

	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return client, nil }}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://silent.invalid/", http.NoBody)
	if err != nil {
		return err
	}
	res, err := (&http.Client{Transport: transport}).Do(req)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

// wantContextError checks which error of package context err matches. want may be nil.
func wantContextError(t *testing.T, what string, err, want error) {
	t.Helper()
	for _, standard := range []error{context.DeadlineExceeded, context.Canceled} {
		apitest.WantEqual(t, what+" matches "+standard.Error(), errors.Is(err, standard), errors.Is(want, standard))
	}
}

func TestHandlerCause_MatchesContextErrorWithEdition(t *testing.T) {
	for name, c := range map[string]struct {
		option          scheduler.RunOption
		cause, standard error
		state           scheduler.RunState
	}{
		"Timeout":          {scheduler.Timeout(time.Minute), scheduler.ErrTimeout, context.DeadlineExceeded, scheduler.Failed},
		"TotalTimeout":     {scheduler.TotalTimeout(time.Minute), scheduler.ErrTimeout, context.DeadlineExceeded, scheduler.Failed},
		"HeartbeatTimeout": {scheduler.HeartbeatTimeout(time.Minute), scheduler.ErrHeartbeatTimeout, context.DeadlineExceeded, scheduler.Failed},
		"Cancel":           {oneTry, scheduler.ErrCanceled, context.Canceled, scheduler.Canceled},
	} {
		t.Run(name, func(t *testing.T) {
			inEditions(t, func(t *testing.T, named bool) {
				errs := make(chan error, 2)
				s := startIn(t, t.TempDir(), named, scheduler.WithFunc(fetch, func(ctx context.Context, _ int) error {
					err := requestInVain(ctx)
					errs <- err
					errs <- context.Cause(ctx)
					return err
				}))
				run := apitest.Enqueue(t, s, fetch, 0, c.option)
				time.Sleep(5 * time.Minute)
				if c.state == scheduler.Canceled {
					apitest.NoError(t, s.Cancel(t.Context(), run.ID()))
				}

				var standard error
				if named {
					standard = c.standard
				}
				request, cause := <-errs, <-errs
				for what, err := range map[string]error{"request": request, "cause": cause} {
					apitest.WantErr(t, what, err, c.cause)
					wantContextError(t, what, err, standard)
					apitest.WantEqual(t, what+" is a timeout", os.IsTimeout(err), errors.Is(standard, context.DeadlineExceeded))
				}
				if !strings.HasSuffix(cause.Error(), c.cause.Error()) {
					t.Errorf("got the message %q, want that of %q", cause, c.cause)
				}

				_, err := run.Wait(t.Context())
				apitest.WantState(t, s, run.ID(), c.state)
				wantContextError(t, "RunError", err, nil)
			})
		})
	}
}

// The attempt is interrupted, not failed, and the next one follows its own process.
func TestHandlerCause_OfShutdownKeepsOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, causes := t.TempDir(), make(chan error, 1)
		handler := scheduler.WithFunc(fetch, func(ctx context.Context, _ int) error {
			err := requestInVain(ctx)
			causes <- context.Cause(ctx)
			return scheduler.Permanent(err)
		})

		var id scheduler.RunID
		for _, standard := range []error{nil, context.Canceled, nil} {
			s := startIn(t, dir, standard != nil, handler)
			if id.IsZero() {
				id = apitest.Enqueue(t, s, fetch, 0).ID()
			}
			time.Sleep(time.Minute)
			apitest.WantState(t, s, id, scheduler.Running)
			apitest.WantEqual(t, "failures", apitest.Get(t, s, id).Failures, 0)
			apitest.Shutdown(t, s)

			cause := <-causes
			apitest.WantErr(t, "cause", cause, scheduler.ErrShutdown)
			wantContextError(t, "cause", cause, standard)
			apitest.WantEqual(t, "cause is the sentinel", cause == scheduler.ErrShutdown, standard == nil) //nolint:errorlint // as programs may
		}
	})
}

func TestHandlerCause_OfBatchFollowsRemoteWorker(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		causes := make(chan error, 1)
		s := startIn(t, t.TempDir(), !named)
		remotetest.StartWorker(t, s, withEdition(named, scheduler.WithBatch(fetch, 1, time.Second, func(ctx context.Context, _ []int) ([]scheduler.None, error) {
			<-ctx.Done()
			causes <- context.Cause(ctx)
			return nil, context.Cause(ctx)
		}))...)
		run := apitest.Enqueue(t, s, fetch, 0, scheduler.Timeout(time.Minute))

		cause := <-causes
		apitest.WantErr(t, "cause", cause, scheduler.ErrTimeout)
		apitest.WantEqual(t, "cause is a deadline", errors.Is(cause, context.DeadlineExceeded), named)
		_, err := run.Wait(t.Context())
		wantContextError(t, "RunError", err, nil)
		apitest.WantEqual(t, "stored error", apitest.Get(t, s, run.ID()).Error, scheduler.ErrTimeout.Error())
	})
}

// A workflow must not mistake a step's cancellation or timeout for its own, even on replay.
func TestHandlerCause_StaysOutOfStepErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		crawl, replays := scheduler.NewJob[int]("crawl", scheduler.Timeout(scheduler.NoTimeout)), 0
		s := startIn(t, t.TempDir(), true,
			scheduler.WithFunc(fetch, func(ctx context.Context, _ int) error { return requestInVain(ctx) }),
			scheduler.WithFunc(crawl, func(ctx context.Context, _ int) error {
				_, err := fetch.Step(ctx, "page", 0, scheduler.TotalTimeout(time.Minute)).Wait(ctx)
				apitest.WantErr(t, "step", err, scheduler.ErrTimeout)
				wantContextError(t, "step", err, nil)
				if replays++; replays == 1 {
					return errors.New("try again")
				}
				return nil
			}))
		apitest.Wait(t, apitest.Enqueue(t, s, crawl, 0))
		apitest.WantEqual(t, "executions after the step", replays, 2)
	})
}
