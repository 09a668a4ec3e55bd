package remote

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// Clients can send arbitrary commands, and invalid ones must not reach the log.
func TestReadCalls(t *testing.T) {
	for what, c := range map[string]struct {
		change func(*store.Spec, *store.NewRun)
		want   error
	}{
		"a plain call":       {func(*store.Spec, *store.NewRun) {}, nil},
		"a tenant and a key": {func(s *store.Spec, r *store.NewRun) { s.Tenant, r.Key = "acme", "a/b" }, nil},
		"unknown priority":   {func(s *store.Spec, _ *store.NewRun) { s.Priority = store.Critical + 1 }, scheduler.ErrInvalid},
		"NUL in tenant":      {func(s *store.Spec, _ *store.NewRun) { s.Tenant = "a\x00b" }, scheduler.ErrInvalid},
		"NUL in key":         {func(_ *store.Spec, r *store.NewRun) { r.Key = "a\x00b" }, scheduler.ErrInvalid},
		"empty queue name":   {func(s *store.Spec, _ *store.NewRun) { s.Queue = "" }, scheduler.ErrInvalid},
	} {
		spec, run := runspec.Default("echo"), store.NewRun{ID: store.NewRunID(time.Now(), [10]byte{})}
		c.change(&spec, &run)
		data, err := store.EncodeBatch(nil, &store.Batch{Level: store.FormatLevel, Commands: []store.Command{{
			Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{run}},
		}}})
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := readCalls(data, 1<<10); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", what, err, c.want)
		}
	}
}

// Without a server-side timeout, the client would fail over forever, each time
// closing the connection that its other calls share.
func TestPageOf_ReturnsPartialPageOnTimeout(t *testing.T) {
	for _, found := range []int{0, 3} {
		synctest.Test(t, func(t *testing.T) {
			searchCtx, cancel := context.WithTimeoutCause(t.Context(), maxLongPoll, errSearch)
			defer cancel()
			page, err := pageOf(searchCtx, func(yield func(scheduler.Run, error) bool) {
				for range found {
					if !yield(scheduler.Run{}, nil) {
						return
					}
				}
				<-searchCtx.Done()
				yield(scheduler.Run{}, searchCtx.Err())
			})

			if found == 0 {
				if err = errorOf(err); !errors.Is(err, scheduler.ErrInvalid) || shouldFailOver(err) {
					t.Errorf("no matches: got %v, want ErrInvalid without failover", err)
				}
			} else if err != nil || len(page.Runs) != found || !page.More {
				t.Errorf("%d matches: got %v, %v; want all of them and More", found, page, err)
			}
		})
	}
}
