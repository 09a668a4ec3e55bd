package runs_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The race detector reports an option that modifies its own arguments.
func TestAt_CanBeSharedByGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		beforeEpoch := scheduler.At(time.Unix(-1, 0))
		var callers sync.WaitGroup
		for range 4 {
			callers.Go(func() {
				if _, err := apitest.Echo.Enqueue(t.Context(), s, "", beforeEpoch); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
	})
}
