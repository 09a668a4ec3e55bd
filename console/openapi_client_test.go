package console_test

import (
	"context"
	"errors"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// Redocly validates openapi.json, openapi-typescript generates types from it, and
// testdata/client/client.ts uses them to make the documented calls.
func TestLongOpenAPI_GeneratedClient(t *testing.T) {
	thorough.Only(t)
	prereq.Program(t, "npm")

	type email struct{ To string }
	s := apitest.StartRealTime(t,
		scheduler.WithFunc(scheduler.NewJob[email]("email.send"), func(ctx context.Context, e email) error {
			scheduler.Current(ctx).Logger().Info("sending")
			if e.To == "" {
				return errors.New("no recipient")
			}
			return nil
		}),
		scheduler.WithHandler(scheduler.NewTask[string, string]("release"), func(ctx context.Context, _ string) (string, error) {
			approval, err := scheduler.NewSignal[scheduler.Approval]("go-live").Receive(ctx, "approval").Wait(ctx)
			return approval.Note, err
		}))
	const token = "token-for-the-generated-client"
	server := httptest.NewServer(console.New(s, console.Config{Token: token}))
	defer server.Close()

	for _, args := range [][]string{{"ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"}, {"run", "build"}, {"test"}} {
		npm := exec.CommandContext(t.Context(), "npm", args...)
		npm.Dir = "testdata/client"
		npm.Env = append(os.Environ(), "API_URL="+server.URL+"/api/v1", "API_TOKEN="+token, "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true")
		if output, err := npm.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", npm, err, output)
		}
	}
}
