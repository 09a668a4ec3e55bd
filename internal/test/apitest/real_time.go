package apitest

import (
	"testing"

	"github.com/escapement-go/scheduler"
)

// StartRealTime is like [Start], for tests outside a synctest bubble.
func StartRealTime(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	s, err := scheduler.New(append([]scheduler.Option{Quiet, scheduler.WithoutDataDir()}, opts...)...)
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatalf("Start: %v", err)
	}
	t.Cleanup(func() { Shutdown(t, s) })
	return s
}
