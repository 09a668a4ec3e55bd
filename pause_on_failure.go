package scheduler

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
)

// PauseOnFailure makes a failing workflow wait up to d before its cleanup, so that an
// operator can deploy a fix and call [Scheduler.RetryNow]. No [Undo] or [Finally] step
// has run by then, and no step was canceled: the retry repeats the failure, and the
// unfinished steps continue. The default, 0, starts the cleanup at once.
//
// During the pause the run is [Running], with its error and [Run].PausedUntil set, and
// [Scheduler.Health] reports it. [Future.Wait] keeps waiting, and the run keeps its
// unique and ordered keys and its place in its schedule. No step starts, but running
// handlers and timers continue, and signals are delivered.
//
// The pause ends after d, at the run's [TotalTimeout], on [Scheduler.Cancel], or when a
// parent workflow fails or is canceled. The cleanup then runs, and the run ends as
// [Failed] with its original error. [Scheduler.PauseRun] extends the pause.
//
// A run does not pause if it is canceled, reaches its TotalTimeout or has declared no
// step. Child workflows do not inherit the option, because their parent may handle their
// failure; set it on each one that has cleanup of its own. It requires format level 3;
// see [ErrFormatLevel].
func PauseOnFailure(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d < 0 {
			s.check(fmt.Errorf("PauseOnFailure must not be negative, got %v: %w", d, ErrInvalid))
		}
		s.spec.PauseOnFailure, s.own = int64(d), s.own|runspec.OwnPauseOnFailure
	})
}
