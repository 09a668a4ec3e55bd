package crashtest

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
)

// An EventLog appends each handler event to a file with a single write, so a kill
// cannot tear or lose it. It is safe for concurrent use.
type EventLog struct {
	f          *os.File
	generation int
}

// OpenEventLog opens or creates the event log at path for the process with the
// given generation.
func OpenEventLog(path string, generation int) (*EventLog, error) {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	return &EventLog{f, generation}, err
}

// Add records e as an event of the attempt that ctx belongs to. It panics if the
// write fails.
func (l *EventLog) Add(ctx context.Context, e HandlerEvent) {
	x := scheduler.Current(ctx)
	e.Run, e.Attempt, e.Fence = x.ID(), x.Attempt(), x.Fence()
	e.Generation, e.At = l.generation, time.Now().UnixNano()
	if err := json.NewEncoder(l.f).Encode(e); err != nil {
		panic(err)
	}
}

// Handle executes an attempt as w.Kind dictates and records its events. The events
// take their optional fields from e. A [Held] run blocks in hold.
func (l *EventLog) Handle(ctx context.Context, w HandlerInput, e HandlerEvent, hold func()) (RunResult, error) {
	x := scheduler.Current(ctx)
	if !x.Resume(&e.Step) { //nolint:contextcheck // only reads the attempt's state
		e.Step = 0
	}
	e.Kind = Started
	l.Add(ctx, e)

	err := l.work(ctx, w, e, hold)
	e.Step, e.Due = 0, 0
	if e.Kind = Ended; err != nil {
		e.Kind = Failed
	}
	l.Add(ctx, e)
	return RunResult{N: w.N, Fence: x.Fence()}, err
}

func (l *EventLog) work(ctx context.Context, w HandlerInput, e HandlerEvent, hold func()) error {
	switch x := scheduler.Current(ctx); w.Kind {
	case Plain:
	case Flaky:
		if x.Attempt() <= 2 {
			return errors.New("not yet")
		}
	case Failing:
		return scheduler.Permanent(errors.New("never"))
	case Slow:
		return pause(ctx, time.Duration(20+10*(w.N%9))*time.Millisecond)
	case Held:
		hold()
	case Cancelable:
		return pause(ctx, time.Second)
	case Steps:
		for e.Step++; e.Step <= 5; e.Step++ {
			if err := x.Checkpoint(e.Step); err != nil { //nolint:contextcheck // must be written even after cancellation
				return err
			}
			e.Kind = Saved
			l.Add(ctx, e)
			if err := pause(ctx, 5*time.Millisecond); err != nil {
				return err
			}
		}
	}
	return nil
}

func pause(ctx context.Context, d time.Duration) error {
	if !clock.Sleep(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}

// Close closes the file.
func (l *EventLog) Close() error { return l.f.Close() }

// ReadEvents returns the complete events in the log at path from a byte offset on,
// and the offset that follows them. A missing log has no events.
func ReadEvents(path string, offset int64) (all []HandlerEvent, next int64, err error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, offset, nil
	} else if err != nil {
		return nil, 0, err
	}
	defer f.Close() //nolint:errcheck // only read

	for in := bufio.NewReader(io.NewSectionReader(f, offset, math.MaxInt64-offset)); ; {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return all, offset, nil
		}
		var e HandlerEvent
		if err == nil {
			err = json.Unmarshal(line, &e)
		}
		if err != nil {
			return nil, 0, fmt.Errorf("%s: event %q: %w", path, line, err)
		}
		all, offset = append(all, e), offset+int64(len(line))
	}
}
