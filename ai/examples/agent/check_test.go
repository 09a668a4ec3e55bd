package main

import (
	"errors"
	"log/slog"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestChat_PassesCheckUnchanged(t *testing.T) {
	m := newModel(&http.Client{Transport: handlerTransport{scriptedModel(100 * time.Millisecond)}}, "http://model", "", "", "")
	opts := append(options(m, 100_000), scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithDataDir(t.TempDir()), scheduler.WithWorkflowCheck())
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx, path := t.Context(), t.TempDir()+"/backup"
		_, id, err := Say.CallOrStart(ctx, s, Chat.With(scheduler.None{}, scheduler.Unique("a")), "Help.")
		if err != nil {
			t.Fatal(err)
		}
		for view, err := range scheduler.Watch[View](ctx, s, id) {
			f, createErr := os.Create(path)
			if err := errors.Join(err, createErr, s.Backup(ctx, f), f.Close()); err != nil {
				t.Fatal(err)
			}
			if found, err := scheduler.Check(ctx, path, opts...); len(found) > 0 || err != nil {
				t.Errorf("got %v and error %v, want no findings", found, err)
			}

			if view.Approval != nil {
				if _, err := Decide.Call(ctx, s, id, Decision{ID: view.Approval.ID, Approved: true}); err != nil {
					t.Fatal(err)
				}
			}
			if view.Idle {
				return
			}
		}
		t.Error("the chat ended")
	}, opts...)
}
