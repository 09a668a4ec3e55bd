package runspec_test

import (
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

func TestBackoff_Retry(t *testing.T) {
	defaults := store.Retry{Initial: int64(time.Second), Max: int64(time.Hour), Factor: 2, Jitter: 1, Attempts: 25}
	slow := defaults
	slow.Initial, slow.Max = int64(2*time.Hour), int64(2*time.Hour)
	for _, tc := range []struct {
		name string
		in   runspec.Backoff
		want store.Retry
	}{
		{"zero fields use defaults", runspec.Backoff{}, defaults},
		{"Max is at least Initial", runspec.Backoff{Initial: 2 * time.Hour}, slow},
	} {
		if got, err := tc.in.Retry(); err != nil || got != tc.want {
			t.Errorf("%s: got %+v, %v; want %+v", tc.name, got, err, tc.want)
		}
	}
	for _, bad := range []runspec.Backoff{{Initial: -1}, {Factor: 0.5}, {Jitter: 2}} {
		if _, err := bad.Retry(); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: got %v, want ErrInvalid", bad, err)
		}
	}
}
