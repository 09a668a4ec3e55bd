package apitest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/worker"
)

type selfCheckKey struct{}

// SelfCheck returns options with which a scheduler checks its own backup against its own code,
// before and after every attempt. Any finding fails the test.
func SelfCheck(t *testing.T) []scheduler.Option {
	t.Helper()
	dir := t.TempDir()
	var mu chansync.Locker
	return []scheduler.Option{scheduler.WithDataDir(dir + "/data"), scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		if ctx.Value(selfCheckKey{}) != nil {
			return next(ctx)
		}
		s := worker.Current(ctx).Host().(*scheduler.Scheduler)
		check := func() { //nolint:contextcheck // the check must not inherit the attempt or its cancellation
			mu.Lock()
			defer mu.Unlock()
			if err := checkOwnBackup(s, dir+"/backup"); err != nil && !errors.Is(err, scheduler.ErrClosed) {
				t.Error(err)
			}
		}
		check()
		defer check() // also when the handler is suspended
		return next(ctx)
	})}
}

func checkOwnBackup(s *scheduler.Scheduler, path string) error {
	ctx := context.WithValue(context.Background(), selfCheckKey{}, true)
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := errors.Join(s.Backup(ctx, f), f.Close()); err != nil {
		return err
	}
	result, err := s.Check(ctx, path, scheduler.WithWorkflowCheck(), Quiet)
	if err == nil && len(result.Findings) > 0 {
		return fmt.Errorf("unchanged code has findings: %v", result.Findings)
	}
	return err
}
