package worker_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/worker"
)

func TestHandlerErrors_SupportErrorsIs(t *testing.T) {
	gone := errors.New("gone")
	for _, one := range []struct {
		got, want error
		is        bool
	}{
		{fmt.Errorf("later: %w", worker.Snooze(time.Hour)), worker.Snooze(time.Hour), true},
		{worker.Snooze(time.Hour), worker.Snooze(time.Minute), false},
		{worker.Permanent(fmt.Errorf("user 7: %w", gone)), worker.Permanent(gone), true},
		{worker.Permanent(gone), gone, true},
		{fmt.Errorf("later: %w", worker.RetryAfter(gone, time.Hour)), worker.RetryAfter(gone, time.Hour), true},
		{worker.RetryAfter(gone, time.Hour), worker.RetryAfter(gone, time.Minute), false},
		{gone, worker.Permanent(gone), false},
		{worker.Permanent(gone), worker.Snooze(time.Hour), false},
	} {
		if is := errors.Is(one.got, one.want); is != one.is {
			t.Errorf("errors.Is(%#v, %#v) is %v", one.got, one.want, is)
		}
	}
}
