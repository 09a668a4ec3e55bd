package console_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An eventClient records an event stream until it is stopped.
type eventClient struct {
	rec    *httptest.ResponseRecorder
	cancel context.CancelFunc
	done   sync.WaitGroup
}

func (w *fixture) listen(ctx context.Context, topics, last string) *eventClient {
	l := &eventClient{rec: httptest.NewRecorder()}
	ctx, l.cancel = context.WithCancel(ctx)
	r := request(ctx, "GET events?topics="+topics, "")
	if last != "" {
		r.Header.Set("Last-Event-ID", last)
	}
	l.done.Go(func() { w.h.ServeHTTP(l.rec, r) })
	time.Sleep(1100 * time.Millisecond) // let the stream start and poll
	return l
}

// stop ends the stream and returns its messages as "event topic", with the last event ID.
func (l *eventClient) stop(t *testing.T) (messages []string, last string) {
	t.Helper()
	l.cancel()
	l.done.Wait()
	for block := range strings.SplitSeq(l.rec.Body.String(), "\n\n") {
		var event string
		var m console.Message
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			switch name {
			case "id":
				last = value
			case "event":
				event = value
			case "data":
				if err := json.Unmarshal([]byte(value), &m); err != nil {
					t.Fatal(err)
				}
			}
		}
		if event != "" {
			messages = append(messages, strings.TrimSpace(event+" "+m.Topic))
		}
	}
	return messages, last
}

func (w *fixture) greet(name string) scheduler.RunID {
	w.Helper()
	f := apitest.Enqueue(w.T, w.s, greet, name)
	if _, err := f.Wait(w.Context()); err != nil {
		w.Fatal(err)
	}
	return f.ID()
}

func TestEvents_CoalesceChanges(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		l := w.listen(w.Context(), "runs,schedules", "")
		w.greet("Mei")
		w.greet("Lars")
		time.Sleep(time.Second)
		got, _ := l.stop(t)
		apitest.WantLines(t, "messages", got, "ready", "change runs")
	})
}

func TestEvents_ResumeOnAnotherNode(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		l := w.listen(w.Context(), "runs", "")
		w.greet("Mei")
		time.Sleep(time.Second)
		_, last := l.stop(t)

		run := w.greet("while disconnected")
		w.h = console.New(w.s, console.Config{}) // simulates another node
		got, _ := w.resume(last, "runs,schedules,run:"+run.String())
		apitest.WantLines(t, "messages", got, "ready", "change runs", "change schedules", "change run:"+run.String())
	})
}

func (w *fixture) resume(last, topics string) ([]string, string) {
	w.Helper()
	l := w.listen(w.Context(), topics, last)
	return l.stop(w.T)
}

func TestEvents_ResumeWithoutSpuriousChanges(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.greet("Mei")
		_, last := w.resume("", "runs")
		for after, want := range map[string][]string{last: {"ready"}, "999999": {"ready", "change runs"}} { // a higher index can predate a restore
			if got, _ := w.resume(after, "runs"); !slices.Equal(got, want) {
				t.Errorf("after entry %s: got %v, want %v", after, got, want)
			}
		}
	})
}

func TestEvents_InvalidateAllRunsDuringFlood(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		quiet := w.greet("Lars")
		l := w.listen(w.Context(), "runs,health,run:"+quiet.String(), "")
		all, err := greet.EnqueueMany(w.Context(), w.s, make([]string, 1500))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range all {
			if _, err := f.Wait(w.Context()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second / 2)
		got, _ := l.stop(t)
		apitest.WantLines(t, "messages", got, "ready", "change runs", "change run:"+quiet.String())
	})
}

func TestLongEvents_SlowDownDuringFlood(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		calls := make([]scheduler.Call, 1200)
		for i := range calls {
			calls[i] = greet.With("many")
		}
		l := w.listen(w.Context(), "runs", "")
		for range 40 {
			if _, err := w.s.EnqueueMany(w.Context(), calls); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		got, _ := l.stop(t)
		if n := len(got) - 1; n < 3 || n > 6 {
			t.Errorf("%d messages in 4 s, want one a second", n)
		}
	})
}

func TestEvents_RefreshHealthAfterFlood(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		l := w.listen(w.Context(), "health", "")
		if _, err := greet.EnqueueMany(w.Context(), w.s, make([]string, 1500)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		got, _ := l.stop(t)
		apitest.WantLines(t, "messages", got, "ready", "change health")
	})
}

func TestEvents_EndOnShutdown(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		server := &http.Server{ReadHeaderTimeout: time.Second}
		l := w.listen(context.WithValue(w.Context(), http.ServerContextKey, server), "runs", "")
		if err := server.Shutdown(w.Context()); err != nil {
			t.Fatal(err)
		}
		l.done.Wait()

		l = w.listen(w.Context(), "runs", "")
		apitest.Shutdown(w.T, w.s)
		l.done.Wait()
	})
}

func TestJournal_StopsWaitingOnShutdown(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		server := &http.Server{ReadHeaderTimeout: time.Second}
		time.AfterFunc(time.Second, func() { _ = server.Shutdown(w.Context()) })

		ctx, start := context.WithValue(w.Context(), http.ServerContextKey, server), time.Now()
		body := readBody(w.T, w.send(request(ctx, "GET journal?wait=20s&schedule=idle", "")))
		apitest.WantEqual(w.T, "events", string(body), "")
		apitest.WantEqual(w.T, "wait", time.Since(start), time.Second)
	})
}

// An http2Writer mimics HTTP/2, which resets a stream when its deadline expires.
type http2Writer struct {
	*httptest.ResponseRecorder
	deadline *time.Timer
	cut      atomic.Bool
}

func (w *http2Writer) SetWriteDeadline(end time.Time) error {
	if w.deadline != nil {
		w.deadline.Stop()
	}
	if w.deadline = nil; !end.IsZero() {
		w.deadline = time.AfterFunc(time.Until(end), func() { w.cut.Store(true) })
	}
	return nil
}

func TestEvents_KeepIdleHTTP2StreamOpen(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		ctx, end := context.WithCancel(w.Context())
		response := &http2Writer{ResponseRecorder: httptest.NewRecorder()}
		var over sync.WaitGroup
		over.Go(func() { w.h.ServeHTTP(response, request(ctx, "GET events?topics=schedules", "")) })
		time.Sleep(time.Minute)
		end()
		over.Wait()
		if response.cut.Load() || !strings.Contains(response.Body.String(), "event: ready") {
			t.Errorf("the stream was cut off after\n%s", response.Body)
		}
	})
}

// A stalledClient blocks every write until its deadline.
type stalledClient struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (w *stalledClient) SetWriteDeadline(end time.Time) error { w.deadline = end; return nil }

func (w *stalledClient) Write([]byte) (int, error) {
	time.Sleep(time.Until(w.deadline))
	return 0, os.ErrDeadlineExceeded
}

func TestEvents_StalledClientsDoNotDelayRuns(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var over sync.WaitGroup
		for range 2 {
			h := console.New(w.s, console.Config{}) // two consoles, to stay below the stream limit
			for range 50 {
				over.Go(func() {
					h.ServeHTTP(&stalledClient{ResponseRecorder: httptest.NewRecorder()}, request(w.Context(), "GET events", ""))
				})
			}
		}
		time.Sleep(time.Second) // all block on their first write
		started := time.Now()
		for range 10 {
			w.greet("Mei")
		}
		if took := time.Since(started); took > 100*time.Millisecond { // virtual time measures only blocking
			t.Errorf("ten runs blocked for %v", took)
		}
		over.Wait() // the writes time out
		w.h = console.New(w.s, console.Config{})
		if got, _ := w.resume("", "runs"); len(got) != 1 {
			t.Errorf("new stream: got %v, want a ready event", got)
		}
	})
}

func TestEvents_EnforceStreamLimits(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var all []*eventClient
		for range 64 {
			all = append(all, w.listen(w.Context(), "runs", ""))
		}
		w.wantProblem(http.StatusTooManyRequests, "GET events", "") // stream 65
		for _, l := range all {
			l.stop(t)
		}
		ann := make([]*eventClient, 17)
		w.h = console.New(w.s, console.Config{User: func(*http.Request) string { return "ann" }})
		for i := range ann {
			ann[i] = w.listen(w.Context(), "runs", "")
		}
		for i, l := range ann {
			if got, _ := l.stop(t); i < 16 && len(got) != 1 || i == 16 && len(got) != 0 {
				t.Errorf("stream %d of one user: got %v, want 16 streams", i+1, got)
			}
		}
	})
}

func TestJournal_ReturnsEventsInOrder(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		id := w.greet("Mei")
		var kinds []string
		var index uint64
		for line := range strings.Lines(string(readBody(t, w.do("GET journal?run="+id.String(), "")))) {
			var e scheduler.Event
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				t.Fatal(err)
			}
			kinds, index = append(kinds, e.Kind), e.Index
		}
		apitest.WantLines(t, "events", kinds, "enqueued", "leased", "finished")

		// A long poll returns as soon as there is an event.
		later := time.AfterFunc(5*time.Second, func() { _, _ = greet.Enqueue(w.Context(), w.s, "Lars") })
		defer later.Stop()
		started := time.Now()
		next := string(readBody(t, w.do(fmt.Sprintf("GET journal?after=%d&wait=20s", index), "")))
		if !strings.Contains(next, `"kind":"enqueued"`) || time.Since(started) > 6*time.Second {
			t.Errorf("after %v: got %q, want the next run", time.Since(started), next)
		}
	})
}
