package telemetry_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/telemetry"
)

// A logBuffer collects log output.
type logBuffer struct {
	mu   sync.Mutex // guards text
	text bytes.Buffer
}

func (p *logBuffer) Write(line []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(line)
}

// newLog returns a Telemetry that logs to a buffer, calling before, if set, for
// each record.
func newLog(t *testing.T, level slog.Leveler, before func(slog.Record)) (*telemetry.Telemetry, *slog.Logger, *logBuffer) {
	t.Helper()
	p := new(logBuffer)
	text := slog.NewTextHandler(p, &slog.HandlerOptions{Level: level, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})
	tel, err := telemetry.New(nil, nil, &hookedHandler{text, before})
	tel = mustNew(t, tel, err)
	t.Cleanup(func() { _ = tel.Close() })
	return tel, tel.Logger(), p
}

// hookedHandler calls a function before each line.
type hookedHandler struct {
	slog.Handler
	before func(slog.Record)
}

func (d *hookedHandler) Handle(ctx context.Context, r slog.Record) error {
	if d.before != nil {
		d.before(r)
	}
	return d.Handler.Handle(ctx, r)
}

func (d *hookedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &hookedHandler{d.Handler.WithAttrs(attrs), d.before}
}

func (d *hookedHandler) WithGroup(name string) slog.Handler {
	return &hookedHandler{d.Handler.WithGroup(name), d.before}
}

// take returns and clears the buffered lines.
func (p *logBuffer) take() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := strings.TrimSuffix(p.text.String(), "\n")
	p.text.Reset()
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

func wantLog(t *testing.T, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("log (-want +got):\n%s", diff)
	}
}

// lazyValue is resolved when the record is written.
type lazyValue func() string

func (l lazyValue) LogValue() slog.Value { return slog.StringValue(l()) }

func TestLogger_PreservesAttributesAndGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, log, buf := newLog(t, slog.LevelInfo, nil)
		node := log.With("node_id", "a")
		node.Info("one", "n", 1)
		node.WithGroup("g").With("x", 1).Warn("two", "y", lazyValue(func() string { log.Info("three"); return "2" }))
		log.Debug("is not wanted")
		synctest.Wait()
		if got := buf.take(); got != nil {
			t.Errorf("written before Start: %q", got)
		}
		tel.Start()
		synctest.Wait()
		wantLog(t, buf.take(), `level=INFO msg=one node_id=a n=1`, `level=WARN msg=two node_id=a g.x=1 g.y=2`, `level=INFO msg=three`)
	})
}

func TestLogger_ReportsDroppedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan struct{})
		tel, log, buf := newLog(t, nil, func(slog.Record) { <-stuck })
		tel.Start()
		log.Info("first")
		synctest.Wait()
		for i := range 1024 + 5 {
			log.Info("line", "i", i)
		}
		close(stuck)
		synctest.Wait()
		log.Info("last")
		synctest.Wait()
		got := buf.take()
		if len(got) != 1+1024+2 {
			t.Fatalf("%d lines are written: %q", len(got), got)
		}
		wantLog(t, append(got[:2:2], got[1024:]...), `level=INFO msg=first`, `level=INFO msg=line i=0`, `level=INFO msg=line i=1023`,
			`level=WARN msg="log records dropped" lines=5`, `level=INFO msg=last`)
	})
}

func TestLogger_FollowsLevelChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		level := new(slog.LevelVar)
		tel, log, buf := newLog(t, level, nil)
		tel.Start()
		synctest.Wait()
		for i, set := range []slog.Level{slog.LevelDebug, slog.LevelError, slog.LevelInfo} {
			level.Set(set)
			time.Sleep(2 * time.Second)
			log.Enabled(t.Context(), slog.LevelDebug) // triggers a refresh
			synctest.Wait()
			for _, l := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelError} {
				if got, want := log.Enabled(t.Context(), l), l >= set; got != want {
					t.Errorf("%v: %v is wanted: %v", set, l, got)
				}
			}
			log.Info(fmt.Sprint(i))
			synctest.Wait()
		}
		wantLog(t, buf.take(), `level=INFO msg=0`, `level=INFO msg=2`)
	})
}

func TestLogger_SurvivesHandlerPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, log, buf := newLog(t, nil, func(r slog.Record) {
			if r.Message == "bad" {
				panic("no paper")
			}
		})

		// Drops are reported after each batch. Starting later puts both records in one.
		log.Info("bad")
		log.Info("good")
		tel.Start()
		synctest.Wait()
		wantLog(t, buf.take(), `level=INFO msg=good`, `level=WARN msg="log records dropped" lines=1`)
	})
}

func TestClose_WaitsOneSecondForLogger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, log, buf := newLog(t, nil, func(slog.Record) { time.Sleep(400 * time.Millisecond) })
		tel.Start()
		for i := range 5 {
			log.Info(fmt.Sprint(i))
		}
		began := time.Now()
		if err := tel.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took != time.Second {
			t.Errorf("Close took %v, want 1s", took)
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		wantLog(t, buf.take(), `level=INFO msg=0`, `level=INFO msg=1`, `level=INFO msg=2`) // the third was in progress
	})
}
