package console_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestBackup_RequiresOptInAndFullAccess(t *testing.T) {
	for name, c := range map[string]console.Config{
		"default":              {},
		"permissive Authorize": {Authorize: deny(console.Bulk)},
		"inputs denied":        {AllowBackup: true, Authorize: deny(console.ReadInput)},
		"audit log denied":     {AllowBackup: true, Authorize: deny(console.ReadAudit)},
		"restricted scope":     {AllowBackup: true, Scope: func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, c, func(w *fixture) { w.wantProblem(http.StatusForbidden, "GET backup", "") })
		})
	}
}

func TestBackup_CanBeRestored(t *testing.T) {
	withConsole(t, console.Config{AllowBackup: true, ReadOnly: true}, func(w *fixture) {
		id, dir := w.greet("Mei"), w.TempDir()
		if err := scheduler.Restore(dir, w.do("GET backup", "").Body, "a"); err != nil {
			w.Fatal(err)
		}
		if _, err := start(w.T, scheduler.WithDataDir(dir)).Get(w.Context(), id); err != nil {
			w.Error(err)
		}
	}, scheduler.WithDataDir(t.TempDir()))
}

// A failingResponse calls onWrite and then fails the write.
type failingResponse struct {
	http.ResponseWriter
	onWrite func()
}

func (f failingResponse) Write([]byte) (int, error) {
	f.onWrite()
	return 0, io.ErrClosedPipe
}

func TestBackup_RejectsConcurrentAndAbortsFailedDownloads(t *testing.T) {
	withConsole(t, console.Config{AllowBackup: true}, func(w *fixture) {
		var concurrent int
		defer func() {
			if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
				w.Errorf("got panic %v, want ErrAbortHandler", err)
			}
			if next := w.do("GET backup", "").StatusCode; concurrent != http.StatusTooManyRequests || next != http.StatusOK {
				w.Errorf("got %d during the download and %d after it, want 429 and 200", concurrent, next)
			}
		}()
		response := failingResponse{httptest.NewRecorder(), func() { concurrent = w.do("GET backup", "").StatusCode }}
		w.h.ServeHTTP(response, request(w.Context(), "GET backup", ""))
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestRoutes_HealthAndBackupReportStoppedNode(t *testing.T) {
	withConsole(t, console.Config{AllowBackup: true}, func(w *fixture) {
		var health scheduler.Health
		if w.mustDo(&health, "GET health", ""); !health.OK {
			w.Errorf("running node: got %+v, want OK", health)
		}
		apitest.Shutdown(w.T, w.s)

		res := w.do("GET health", "")
		if err := json.Unmarshal(readBody(w.T, res), &health); err != nil || health.OK || res.StatusCode != http.StatusServiceUnavailable {
			w.Errorf("health: got %s with %+v (%v), want 503 and not OK", res.Status, health, err)
		}
		if p := w.problem("GET backup", ""); !errors.Is(p, scheduler.ErrClosed) {
			w.Errorf("backup: got %v, want ErrClosed", p)
		}
	}, scheduler.WithDataDir(t.TempDir()))
}
