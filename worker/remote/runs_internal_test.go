package remote

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A process in another language may say whatever the protocol allows. What the nodes could not bear must not come into the log.
func TestReadCalls(t *testing.T) {
	for what, c := range map[string]struct {
		change func(*store.Spec, *store.NewRun)
		want   error
	}{
		"a plain call":           {func(*store.Spec, *store.NewRun) {}, nil},
		"a tenant and a key":     {func(s *store.Spec, r *store.NewRun) { s.Tenant, r.Key = "acme", "a/b" }, nil},
		"no such class":          {func(s *store.Spec, _ *store.NewRun) { s.Priority = store.Critical + 1 }, scheduler.ErrInvalid},
		"a tenant with a zero":   {func(s *store.Spec, _ *store.NewRun) { s.Tenant = "a\x00b" }, scheduler.ErrInvalid},
		"a key with a zero":      {func(_ *store.Spec, r *store.NewRun) { r.Key = "a\x00b" }, scheduler.ErrInvalid},
		"a queue without a name": {func(s *store.Spec, _ *store.NewRun) { s.Queue = "" }, scheduler.ErrInvalid},
	} {
		spec, run := reconcile.NewSpec("echo"), store.NewRun{ID: store.NewRunID(time.Now(), [10]byte{})}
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

// A search through years of history ends after a while, and what it has found by then is not lost. Else the client would ask node after node for
// ever, and each time close the connection that its other calls share.
func TestPageOf_a_search_that_takes_long(t *testing.T) {
	for _, found := range []int{0, 3} {
		synctest.Test(t, func(t *testing.T) {
			searching, cancel := context.WithTimeoutCause(t.Context(), longest, errSearch)
			defer cancel()
			page, err := pageOf(searching, func(yield func(scheduler.Run, error) bool) {
				for range found {
					if !yield(scheduler.Run{}, nil) {
						return
					}
				}
				<-searching.Done()
				yield(scheduler.Run{}, searching.Err())
			})

			if found == 0 {
				if err = errorOf(err); !errors.Is(err, scheduler.ErrInvalid) || elsewhere(err) {
					t.Errorf("nothing was found: got %v, want ErrInvalid from this node alone", err)
				}
			} else if err != nil || len(page.Runs) != found || !page.More {
				t.Errorf("%d runs were found: got %v, %v; want them, and that there may be more", found, page, err)
			}
		})
	}
}
