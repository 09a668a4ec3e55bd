package reconcile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
)

// A ScheduleFileSource is an application function that returns a schedule file's contents.
type ScheduleFileSource struct {
	Name string
	Read func(ctx context.Context) ([]byte, error)
}

const sourcePollInterval = 10 * time.Second

type cachedScheduleFile struct {
	ScheduleFileSource
	data     []byte
	changes  int                         // changes to data; 0 until first loaded
	inFlight chan scheduleFileReadResult // result of the call in progress, if any
}

type scheduleFileReadResult struct {
	data []byte
	err  error
}

func newCachedSources(sources []ScheduleFileSource) []*cachedScheduleFile {
	list := make([]*cachedScheduleFile, len(sources))
	for i, s := range sources {
		list[i] = &cachedScheduleFile{ScheduleFileSource: s}
	}
	return list
}

// refreshSources calls each [ScheduleFileSource] concurrently, with a timeout. One
// that fails keeps its previous data.
func refreshSources(ctx context.Context, all []*cachedScheduleFile) error {
	ctx, cancel := context.WithTimeout(ctx, triggereval.Timeout)
	defer cancel()
	for _, v := range all {
		select {
		case <-v.inFlight: // discard the stale result of a timed-out call
			v.inFlight = nil
		default:
		}
		if v.inFlight == nil { // never call a hung source again
			v.inFlight = make(chan scheduleFileReadResult, 1)
			go func(to chan<- scheduleFileReadResult) { to <- v.call(ctx) }(v.inFlight) // abandoned if it hangs
		}
	}

	var errs []error
	for _, v := range all {
		var got scheduleFileReadResult
		select {
		case got = <-v.inFlight:
			v.inFlight = nil
		case <-ctx.Done():
			got.err = fmt.Errorf("source function did not return in time: %w", ctx.Err())
		}
		if got.err != nil {
			errs = append(errs, fmt.Errorf("schedule source %q: %w", v.Name, got.err))
		} else if v.changes == 0 || !bytes.Equal(v.data, got.data) {
			v.data, v.changes = got.data, v.changes+1
		}
	}
	return errors.Join(errs...)
}

func (v *cachedScheduleFile) call(ctx context.Context) (a scheduleFileReadResult) {
	defer func() {
		if p := recover(); p != nil {
			a.err = fmt.Errorf("panic: %v", p)
		}
	}()
	a.data, a.err = v.Read(ctx)
	if a.err == nil && ctx.Err() != nil {
		a.err = fmt.Errorf("source function returned after the deadline: %w", ctx.Err())
	}
	a.data = bytes.Clone(a.data) // the source may reuse its buffer
	return a
}

// anyUnloaded reports whether some [ScheduleFileSource] has never succeeded.
func anyUnloaded(all []*cachedScheduleFile) bool {
	return slices.ContainsFunc(all, func(v *cachedScheduleFile) bool { return v.changes == 0 })
}

// origins lists where schedule files are loaded from, for logging.
func (c *Config) origins() string {
	var names []string
	if c.File != "" {
		names = append(names, c.File)
	}
	for _, s := range c.Sources {
		names = append(names, s.Name)
	}
	return strings.Join(names, ", ")
}
