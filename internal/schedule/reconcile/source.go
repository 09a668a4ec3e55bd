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
func refreshSources(ctx context.Context, sources []*cachedScheduleFile) error {
	ctx, cancel := context.WithTimeout(ctx, triggereval.Timeout)
	defer cancel()
	for _, source := range sources {
		select {
		case <-source.inFlight: // discard the stale result of a timed-out call
			source.inFlight = nil
		default:
		}
		if source.inFlight == nil { // never call a hung source again
			source.inFlight = make(chan scheduleFileReadResult, 1)
			go func(results chan<- scheduleFileReadResult) { results <- source.call(ctx) }(source.inFlight) // abandoned if it hangs
		}
	}

	var errs []error
	for _, source := range sources {
		result := source.await(ctx)
		if result.err != nil {
			errs = append(errs, fmt.Errorf("schedule source %q: %w", source.Name, result.err))
		} else if source.changes == 0 || !bytes.Equal(source.data, result.data) {
			source.data, source.changes = result.data, source.changes+1
		}
	}
	return errors.Join(errs...)
}

func (f *cachedScheduleFile) await(ctx context.Context) scheduleFileReadResult {
	done := ctx.Done()
	if len(f.inFlight) > 0 {
		done = nil // accept the result even if another source used up the timeout
	}

	select {
	case result := <-f.inFlight:
		f.inFlight = nil
		return result
	case <-done:
		return scheduleFileReadResult{err: fmt.Errorf("the WithScheduleSource function did not return in time: %w", ctx.Err())}
	}
}

func (f *cachedScheduleFile) call(ctx context.Context) (result scheduleFileReadResult) {
	defer func() {
		if p := recover(); p != nil {
			result.err = fmt.Errorf("panic: %v", p)
		}
	}()
	result.data, result.err = f.Read(ctx)
	if result.err == nil && ctx.Err() != nil {
		result.err = fmt.Errorf("the WithScheduleSource function returned after the deadline: %w", ctx.Err())
	}
	result.data = bytes.Clone(result.data) // the source may reuse its buffer
	return result
}

// anyUnloaded reports whether some [ScheduleFileSource] has never succeeded.
func anyUnloaded(sources []*cachedScheduleFile) bool {
	return slices.ContainsFunc(sources, func(source *cachedScheduleFile) bool { return source.changes == 0 })
}

func (c *Config) describeFileSources() string {
	var names []string
	if c.File != "" {
		names = append(names, c.File)
	}
	for _, s := range c.Sources {
		names = append(names, s.Name)
	}
	return strings.Join(names, ", ")
}
