package apitest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/worker"
)

type selfCheckKey struct{}

// SelfCheck returns options with which a scheduler checks its own backup against its own code,
// before and after every attempt. The test fails on any finding, and if no workflow was examined.
func SelfCheck(t *testing.T) []scheduler.Option {
	t.Helper()
	dir := t.TempDir()
	var examined atomic.Int64
	t.Cleanup(func() {
		if examined.Load() == 0 {
			t.Error("the self-check examined no workflow")
		}
	})

	var mu chansync.Locker
	return []scheduler.Option{scheduler.WithDataDir(dir + "/data"), scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		if ctx.Value(selfCheckKey{}) != nil {
			return next(ctx)
		}
		s := worker.Current(ctx).Host().(*scheduler.Scheduler)
		check := func() { //nolint:contextcheck // the check must not inherit the attempt or its cancellation
			mu.Lock()
			defer mu.Unlock()
			workflows, err := checkOwnBackup(s, dir+"/backup")
			examined.Add(int64(workflows))
			if err != nil && !errors.Is(err, scheduler.ErrClosed) {
				t.Error(err)
			}
		}
		check()
		defer check() // also when the handler is suspended
		return next(ctx)
	})}
}

func checkOwnBackup(s *scheduler.Scheduler, path string) (workflows int, _ error) {
	ctx := context.WithValue(context.Background(), selfCheckKey{}, true)
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(s.Backup(ctx, f), f.Close()); err != nil {
		return 0, err
	}
	result, err := s.Check(ctx, path, scheduler.WithWorkflowCheck(), Quiet)
	if err == nil && len(result.Findings) > 0 {
		return 0, fmt.Errorf("unchanged code has findings: %v", result.Findings)
	}
	return result.Examined["workflows"], err
}
