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

// A Source is a function of the application that returns what a file of schedules would have in it.
type Source struct {
	Name string
	Read func(ctx context.Context) ([]byte, error)
}

// askAgain is how often sources are asked.
const askAgain = 10 * time.Second

// A voice is a source and the last that it has said.
type voice struct {
	Source
	said    []byte
	changes int         // of said; 0: it has said nothing yet
	calling chan answer // of a call that has not returned; nil if there is none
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

// askAll asks all sources at the same time, and waits for none too long. What is wrong with one leaves its last answer as it was.
func askAll(ctx context.Context, all []*voice) error {
	ctx, cancel := context.WithTimeout(ctx, triggereval.Patience)
	defer cancel()
	for _, v := range all {
		select {
		case <-v.calling: // it has come too late, and what it says may be out of date
			v.calling = nil
		default:
		}
		if v.calling == nil { // a function that hangs is not called again
			v.calling = make(chan answer, 1)
			go func(to chan<- answer) { to <- v.call(ctx) }(v.calling) // ends when the function returns; nobody waits for that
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
	a.data = bytes.Clone(a.data) // the function may use its buffer again
	return a
}

// silent reports whether a source has said nothing yet, so that nobody knows what it declares.
func silent(all []*voice) bool {
	return slices.ContainsFunc(all, func(v *voice) bool { return v.changes == 0 })
}

// places names the files and the sources.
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
