package engine_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/engine"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// TestScripts runs the golden scripts in testdata.
//
//	> new TIME
//	> set NAME TIME
//	> cancel NAME
//	> pop TIME     pop all due timers
//	> next, len
//	> run TIME     follow Next up to TIME
//	> reset TIME
//
// A TIME is a duration from zero ("1m0.1s", "-5s"), or min or max with an optional offset.
func TestScripts(t *testing.T) {
	golden.Play(t, "testdata/*.txt", func(_ *testing.T, out *strings.Builder) func([]string) error {
		s := new(script)
		return func(words []string) error { return s.do(out, words) }
	})
}

type script struct {
	w       *engine.Wheel[uint64]
	now     int64
	names   []string // the payload is an index into it
	handles map[string]engine.Handle
}

func (s *script) do(out *strings.Builder, args []string) error {
	args = append(args, "", "")
	verb, name := args[0], args[1]
	var at int64
	if when := args[2]; when != "" || slices.Contains([]string{"new", "pop", "run", "reset"}, verb) {
		if when == "" {
			when = name
		}
		var err error
		if at, err = parseTime(when); err != nil {
			return err
		}
	}
	switch verb {
	case "new":
		*s = script{w: engine.New[uint64](at), now: at, handles: map[string]engine.Handle{}}
	case "set":
		s.names = append(s.names, name)
		s.handles[name] = s.w.Set(at, uint64(len(s.names)-1))
	case "cancel":
		fmt.Fprintln(out, s.w.Cancel(s.handles[name]))
	case "pop":
		s.pop(out, at)
	case "run":
		s.run(out, at)
	case "next":
		if at, ok := s.w.Next(); ok {
			fmt.Fprintln(out, formatTime(at))
		} else {
			fmt.Fprintln(out, "never")
		}
	case "len":
		fmt.Fprintln(out, s.w.Len())
	case "reset":
		s.w.Reset(at)
	default:
		return fmt.Errorf("unknown command")
	}
	return nil
}

func (s *script) pop(out *strings.Builder, now int64) {
	s.now = now
	for {
		p, due, ok := s.w.Pop(now)
		if !ok {
			return
		}
		fmt.Fprintln(out, s.names[p], formatTime(due))
	}
}

func (s *script) run(out *strings.Builder, end int64) {
	for {
		at, ok := s.w.Next()
		if !ok || at > end {
			return
		}
		fmt.Fprintln(out, "wake", formatTime(max(at, s.now)))
		s.pop(out, max(at, s.now))
	}
}

func parseTime(text string) (int64, error) {
	base := int64(0)
	if rest, ok := strings.CutPrefix(text, "min"); ok {
		base, text = math.MinInt64, rest
	} else if rest, ok := strings.CutPrefix(text, "max"); ok {
		base, text = math.MaxInt64, rest
	}
	if text == "" {
		return base, nil
	}
	d, err := time.ParseDuration(text)
	return base + int64(d), err
}

func formatTime(ns int64) string {
	const near = int64(time.Hour)
	switch {
	case ns < math.MinInt64+near:
		return "min+" + time.Duration(ns-math.MinInt64).String()
	case ns > math.MaxInt64-near:
		return "max-" + time.Duration(math.MaxInt64-ns).String()
	}
	return time.Duration(ns).String()
}
