package remote_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestRequireToken_AcceptsOnlyListedTokens(t *testing.T) {
	for token, want := range map[string]codes.Code{"old": codes.OK, "new": codes.OK, "other": codes.Unauthenticated, "": codes.Unauthenticated} {
		withNode(t, func(t *testing.T, w *fixture) {
			cfg := w.config("worker")
			cfg.Token = token
			worker := w.startWorker(cfg, echoHandler)

			run, err := echo.Enqueue(w.timeout(time.Minute), w.clientWith(cfg), "")
			if status.Code(err) != want {
				t.Fatalf("client with token %q: got %v, want %v", token, err, want)
			}
			if err == nil {
				result(w, run)
			}

			probe := httptest.NewRecorder()
			worker.ReadinessHandler().ServeHTTP(probe, httptest.NewRequest(http.MethodGet, "/", nil))
			if (probe.Code == http.StatusOK) != (want == codes.OK) {
				t.Errorf("readiness with token %q: got %d %s", token, probe.Code, probe.Body)
			}
			if err := worker.stop(); status.Code(err) != want {
				t.Errorf("worker with token %q: got %v, want %v", token, err, want)
			}
		}, remote.RequireToken("new", "", "old"))
	}
}

func TestRequireToken_EmptyTokenRejectsAllCallers(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		if _, err := echo.Enqueue(t.Context(), w.client(), ""); status.Code(err) != codes.Unauthenticated {
			t.Errorf("got %v, want Unauthenticated", err)
		}
	}, remote.RequireToken(""))
}

func TestNewClient_RejectsTokenWithNewline(t *testing.T) {
	_, err := remote.NewClient(remote.Config{Addresses: []string{"passthrough:///a:rpc"}, Token: "token\n"})
	apitest.WantErr(t, "NewClient", err, scheduler.ErrInvalid)
}
