package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

// keepaliveInterval is well below the 60 seconds after which nginx drops an idle response.
const keepaliveInterval = 15 * time.Second

// An eventWriter writes server-sent events.
type eventWriter struct {
	mu sync.Mutex
	w  http.ResponseWriter
}

// startEvents sends the headers at once, and keepalives until stop is called.
func startEvents(w http.ResponseWriter) (_ *eventWriter, stop func()) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold events back

	events, done := &eventWriter{w: w}, make(chan struct{})
	keepalive := func() { _ = events.write(":\n\n") } // the request's context reports a lost client
	keepalive()
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case <-time.After(keepaliveInterval):
				keepalive()
			case <-done:
				return
			}
		}
	})
	return events, func() { close(done); wg.Wait() }
}

// send writes an event. JSON has no line breaks, so the model's text cannot end it.
func (e *eventWriter) send(field string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return e.write(fmt.Sprintf("%s\ndata: %s\n\n", field, data))
}

func (e *eventWriter) write(text string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, err := io.WriteString(e.w, text); err != nil {
		return err
	}
	return http.NewResponseController(e.w).Flush()
}
