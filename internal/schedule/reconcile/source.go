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

// A Source is an application function that returns a schedule file's contents.
type Source struct {
	Name string
	Read func(ctx context.Context) ([]byte, error)
}

const askAgain = 10 * time.Second

// A cachedSource is a Source with its last successful result.
type voice struct {
	Source
	said    []byte
	changes int         // changes to data; 0 until first loaded
	calling chan answer // result of the call in progress, if any
}

type answer struct {
	data []byte
	err  error
}

func voices(sources []Source) []*voice {
	list := make([]*voice, len(sources))
	for i, s := range sources {
		list[i] = &voice{Source: s}
	}
	return list
}

// refreshSources calls the sources concurrently, with a timeout. A source that
// fails keeps its previous data.
func askAll(ctx context.Context, all []*voice) error {
	ctx, cancel := context.WithTimeout(ctx, triggereval.Patience)
	defer cancel()
	for _, v := range all {
		select {
		case <-v.calling: // discard the stale result of a timed-out call
			v.calling = nil
		default:
		}
		if v.calling == nil { // never call a hung source again
			v.calling = make(chan answer, 1)
			go func(to chan<- answer) { to <- v.call(ctx) }(v.calling) // abandoned if it hangs
		}
	}

	var faults []error
	for _, v := range all {
		var got answer
		select {
		case got = <-v.calling:
			v.calling = nil
		case <-ctx.Done():
			got.err = fmt.Errorf("it has not returned: %w", ctx.Err())
		}
		if got.err != nil {
			faults = append(faults, fmt.Errorf("schedule source %q: %w", v.Name, got.err))
		} else if v.changes == 0 || !bytes.Equal(v.said, got.data) {
			v.said, v.changes = got.data, v.changes+1
		}
	}
	return errors.Join(faults...)
}

func (v *voice) call(ctx context.Context) (a answer) {
	defer func() {
		if p := recover(); p != nil {
			a.err = fmt.Errorf("it panics: %v", p)
		}
	}()
	a.data, a.err = v.Read(ctx)
	if a.err == nil && ctx.Err() != nil {
		a.err = fmt.Errorf("its answer has come too late: %w", ctx.Err())
	}
	a.data = bytes.Clone(a.data) // the source may reuse its buffer
	return a
}

// anyUnloaded reports whether some source has never succeeded.
func silent(all []*voice) bool {
	return slices.ContainsFunc(all, func(v *voice) bool { return v.changes == 0 })
}

// origins lists the file path and source names, for logging.
func (c *Config) places() string {
	var names []string
	if c.File != "" {
		names = append(names, c.File)
	}
	for _, s := range c.Sources {
		names = append(names, s.Name)
	}
	return strings.Join(names, ", ")
}
