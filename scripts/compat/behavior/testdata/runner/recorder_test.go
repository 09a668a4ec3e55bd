package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

// A recorder collects the trace. It is safe for concurrent use.
type recorder struct {
	start time.Time

	mu       sync.Mutex
	events   []event
	warnings []warning
	logged   []warning
	names    map[scheduler.RunID]string          // by idempotency key
	keys     map[scheduler.RunID]scheduler.RunID // by run
	counts   map[string]int
	states   map[event]bool // already recorded
}

// A handlerCall is the event of a handler's call.
type handlerCall struct {
	event

	earlier int // calls with the same idempotency key
}

func newRecorder() *recorder {
	return &recorder{
		start: time.Now(), names: make(map[scheduler.RunID]string), keys: make(map[scheduler.RunID]scheduler.RunID),
		counts: make(map[string]int), states: make(map[event]bool),
	}
}

func (r *recorder) now() time.Duration { return time.Since(r.start) }

func (r *recorder) record(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.At = r.now()
	r.events = append(r.events, e)
}

// count returns how often it has been called with the name before.
func (r *recorder) count(name string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[name]++
	return r.counts[name] - 1
}

func (r *recorder) called(x *scheduler.Execution, input, note string) handlerCall {
	e := runEvent(handlerCalled, x.Run())
	e.Input, e.Detail = input, fmt.Sprint("attempt ", x.Attempt(), note)
	if tick, ok := x.TickTime(); ok && e.Schedule != "" {
		e.Tick = tick.Sub(r.start)
	}

	r.mu.Lock()
	r.keys[x.ID()] = x.IdempotencyKey()
	e.Run = r.nameLocked(x.ID(), e)
	r.mu.Unlock()

	r.record(e)
	return handlerCall{event: e, earlier: r.count(e.Run)}
}

func (r *recorder) returned(c handlerCall, result string) {
	c.Kind, c.Detail = handlerReturned, result
	r.record(c.event)
}

// recordState records the state of a run once, at the time when it became final.
func (r *recorder) recordState(run scheduler.Run) {
	e := runEvent(stateReached, run)
	e.At, e.Detail = r.now(), strings.TrimSpace(fmt.Sprintf("%v %s", run.State, run.Result))
	if run.State.Final() {
		e.At = run.Finished.Sub(r.start)
	}
	if run.Schedule != "" {
		e.Tick = cmp.Or(run.Nominal, run.Created).Sub(r.start)
	}
	if err := json.Unmarshal(run.Input, &e.Input); err != nil {
		e.Input = fmt.Sprintf("undecodable: %q", run.Input)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	e.Run = r.nameLocked(run.ID, e)
	if !r.states[e] {
		r.states[e] = true
		r.events = append(r.events, e)
	}
}

func runEvent(kind eventKind, run scheduler.Run) event {
	return event{Kind: kind, Task: run.Task, Queue: run.Queue, Tenant: run.Tenant, Priority: run.Priority.String(), Schedule: run.Schedule}
}

// nameLocked returns the name that stands for a run's idempotency key, since the key is random.
func (r *recorder) nameLocked(id scheduler.RunID, e event) string {
	key := cmp.Or(r.keys[id], id)
	if name, ok := r.names[key]; ok {
		return name
	}

	name := e.Input
	if e.Schedule != "" {
		name = fmt.Sprint(e.Schedule, "@", e.Tick.Truncate(time.Millisecond))
	}
	counter := "keys of " + name
	if r.counts[counter]++; r.counts[counter] > 1 {
		name = fmt.Sprint(name, "#", r.counts[counter])
	}
	r.names[key] = name
	return name
}

func (r *recorder) recordHealth(h scheduler.Health) {
	subjects := make(map[string][]string)
	for _, p := range h.Problems {
		if p.Severity != "info" {
			subjects[p.Kind] = append(subjects[p.Kind], p.Subject)
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, kind := range slices.Sorted(maps.Keys(subjects)) {
		r.warnings = append(r.warnings, warning{At: r.now(), Kind: kind, Subjects: subjects[kind]})
	}
}

// A warningLog is a log handler that records the start of each health warning.
type warningLog struct{ *recorder }

func (warningLog) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }
func (l warningLog) WithAttrs([]slog.Attr) slog.Handler             { return l }
func (l warningLog) WithGroup(string) slog.Handler                  { return l }

func (l warningLog) Handle(_ context.Context, line slog.Record) error {
	w := warning{At: l.now()}
	for attr := range line.Attrs {
		switch attr.Key {
		case "problem":
			w.Kind = attr.Value.String()
		case "subject":
			w.Subjects = []string{attr.Value.String()}
		}
	}

	if w.Kind != "" {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.logged = append(l.logged, w)
	}
	return nil
}

func (r *recorder) trace() trace {
	r.mu.Lock()
	defer r.mu.Unlock()
	return trace{Events: slices.Clone(r.events), Warnings: slices.Clone(r.warnings), Logged: slices.Clone(r.logged)}
}

var sentinels = map[string]error{
	"scripted": errScripted, "context.Canceled": context.Canceled, "context.DeadlineExceeded": context.DeadlineExceeded,

	"ErrInvalid": scheduler.ErrInvalid, "ErrDuplicate": scheduler.ErrDuplicate, "ErrNotFound": scheduler.ErrNotFound,
	"ErrConflict": scheduler.ErrConflict, "ErrOverloaded": scheduler.ErrOverloaded, "ErrClosed": scheduler.ErrClosed,
	"ErrUnknownTask": scheduler.ErrUnknownTask, "ErrFormatLevel": scheduler.ErrFormatLevel, "ErrRunEnded": scheduler.ErrRunEnded,
	"ErrLeaseLost": scheduler.ErrLeaseLost, "ErrTimeout": scheduler.ErrTimeout, "ErrCanceled": scheduler.ErrCanceled,
	"ErrPreempted": scheduler.ErrPreempted, "ErrShutdown": scheduler.ErrShutdown, "ErrExpired": scheduler.ErrExpired,
	"ErrSkipped": scheduler.ErrSkipped, "ErrInterrupted": scheduler.ErrInterrupted, "ErrWorkerLost": scheduler.ErrWorkerLost,
}

// describeError lists what a program can learn about err. Its text may change.
func describeError(err error) string {
	if err == nil {
		return "ok"
	}

	words := []string{"error"}
	for _, name := range slices.Sorted(maps.Keys(sentinels)) {
		if errors.Is(err, sentinels[name]) {
			words = append(words, name)
		}
	}
	if scheduler.IsPermanent(err) {
		words = append(words, "permanent")
	}
	if scheduler.IsSnooze(err) {
		words = append(words, "snooze")
	}
	return strings.Join(words, " ")
}
