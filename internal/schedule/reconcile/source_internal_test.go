package reconcile

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
)

func TestRefreshSources_HungSourceDoesNotFailOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		configured := []ScheduleFileSource{{Name: "hung", Read: func(context.Context) ([]byte, error) {
			<-t.Context().Done()
			return nil, t.Context().Err()
		}}}
		for i := range 20 { // enough to expose a random choice in select
			configured = append(configured, ScheduleFileSource{
				Name: fmt.Sprint(i), Read: func(context.Context) ([]byte, error) { return []byte("schedules: []"), nil },
			})
		}

		sources := newCachedSources(configured)
		err := refreshSources(t.Context(), sources)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got error %v, want DeadlineExceeded", err)
		}
		if anyUnloaded(sources[1:]) {
			t.Errorf("healthy sources were not loaded: %v", err)
		}
	})
}
