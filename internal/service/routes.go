package service

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/chansync"
)

// startupHold limits how long the application's routes wait for the node to start. That takes
// indefinitely without a quorum, and a route may be a liveness probe.
const startupHold = 5 * time.Second

// A builtinRoute marks a handler that is not the application's.
type builtinRoute struct{ http.Handler }

// mountConsole serves the console under path, along with the application's routes.
func mountConsole(mux *http.ServeMux, path string, h http.Handler) error {
	if tryHandle(mux, path, builtinRoute{h}) == nil {
		return nil
	}
	if taken := applicationPattern(mux, newRequest(http.MethodGet, path)); taken == path || path == "/" {
		return fmt.Errorf("the route %q takes the console's path; set Process.Console.Path to another, such as /console", taken)
	}

	// ServeMux cannot rank "/jobs/" against "GET /", but it can rank "GET /jobs/".
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if err := tryHandle(mux, method+" "+path, builtinRoute{h}); err != nil {
			return fmt.Errorf("serve the console at %s: %w", path, err)
		}
	}
	return nil
}

// tryHandle registers a route, and returns the error with which ServeMux would panic.
func tryHandle(mux *http.ServeMux, pattern string, h http.Handler) (err error) {
	defer func() {
		if conflict := recover(); conflict != nil {
			err = fmt.Errorf("%v", conflict)
		}
	}()
	mux.Handle(pattern, h)
	return nil
}

// routesHidingConsole returns the application's patterns that take the main pages or any API
// route from the console under path.
func routesHidingConsole(mux *http.ServeMux, path string) []string {
	var api struct {
		Paths map[string]map[string]json.RawMessage `json:"paths"`
	}
	_ = json.Unmarshal(console.OpenAPI(), &api) // the document is embedded

	patterns := make(map[string]bool)
	for _, page := range []string{"", "runs", "schedules", "workflows", "queues", "advisor", "audit", "cluster"} {
		patterns[applicationPattern(mux, newRequest(http.MethodGet, path+page))] = true
	}
	for route, operations := range api.Paths {
		for method := range operations {
			patterns[applicationPattern(mux, newRequest(strings.ToUpper(method), path+"api/v1"+route))] = true
		}
	}
	delete(patterns, "")
	return slices.Sorted(maps.Keys(patterns))
}

// holdUntilStarted delays the application's routes until ready is closed, so that their
// calls do not fail during an ordinary start.
func holdUntilStarted(mux *http.ServeMux, ready <-chan struct{}) http.Handler {
	end := time.Now().Add(startupHold)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !chansync.IsClosed(ready) && applicationPattern(mux, r) != "" {
			timer := time.NewTimer(time.Until(end))
			defer timer.Stop()
			select {
			case <-ready:
			case <-timer.C:
			}
		}
		mux.ServeHTTP(w, r)
	})
}

// applicationPattern returns the pattern of the application's route that serves r, or "".
func applicationPattern(mux *http.ServeMux, r *http.Request) string {
	h, pattern := mux.Handler(r)
	if _, ok := h.(builtinRoute); ok {
		return ""
	}
	return pattern
}

func newRequest(method, path string) *http.Request {
	return &http.Request{Method: method, URL: &url.URL{Path: path}}
}
