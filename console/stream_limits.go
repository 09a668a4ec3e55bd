package console

import (
	"net/http"
	"time"
)

// Timeout middleware in the application limits a stream in two ways: it sets a
// deadline, and it may buffer the response until the handler returns. The console then
// ends an event stream early, and the client reconnects and resumes.

// canFlush reports whether the innermost writer that w wraps supports flushing. A
// router's wrapper has a Flush method in any case, and echo's panics if it cannot flush.
func canFlush(w http.ResponseWriter) bool {
	for {
		wrapper, ok := w.(interface{ Unwrap() http.ResponseWriter })
		if !ok {
			break
		}
		w = wrapper.Unwrap()
	}
	switch w.(type) {
	case http.Flusher, interface{ FlushError() error }:
		return true
	}
	return false
}

// A bufferedWriter hides the Flush method of a writer that cannot flush.
type bufferedWriter struct{ http.ResponseWriter }

// buffered reports whether the client receives nothing until the response ends.
func (q *apiRequest) buffered() bool {
	_, ok := q.w.(bufferedWriter)
	return ok
}

// maxWait returns the longest wait for new data that still lets a response end before
// the request's deadline makes the application's middleware report a timeout.
func (q *apiRequest) maxWait() time.Duration {
	deadline, _ := q.ctx().Deadline() // always set, if only centuries ahead
	left := time.Until(deadline)
	return left - min(left/10, time.Second)
}
