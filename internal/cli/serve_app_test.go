package cli_test

import (
	"context"
	"errors"
	"flag"
	"io"
	"io/fs"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli"
	"github.com/escapement-go/scheduler/internal/cli/serve"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// runService runs svc with variables that belong to the application, and returns its exit code.
func runService(ctx context.Context, svc *serve.Service, out io.Writer, args string) int {
	env := map[string]string{"WORKER_TOKEN": "token", "COMMANDS": "not a file"}
	return svc.Run(ctx, "shop", strings.Fields(args), cli.Env{
		Stdout: out, Stderr: out, Getenv: func(name string) string { return env[name] }, IsTerminal: func(any) bool { return false },
	})
}

func TestService_HasFlagsOfServe(t *testing.T) {
	var got strings.Builder
	apitest.WantEqual(t, "exit code", runService(t.Context(), &serve.Service{Name: "shop"}, &got, "-help"), 0)
	_, help := runCLI(t.Context(), nil, "", "serve", "--help")
	for _, want := range regexp.MustCompile(`--[a-z-]+|ESCAPEMENT_\w+`).FindAllString(help, -1) {
		if want != "--yes" && !strings.Contains(got.String(), want) {
			t.Errorf("the help lacks %s", want)
		}
	}
}

func TestService_OwnFlagReplacesStandardOne(t *testing.T) {
	t.Chdir(t.TempDir())
	svc := &serve.Service{Name: "shop", Flags: new(flag.FlagSet)}
	mode := svc.Flags.String("mode", "", "")
	host := svc.Flags.String("h", "", "")
	var got string
	svc.Setup = func(context.Context, *service.Process) error {
		got = *mode + " " + *host
		return fs.ErrNotExist
	}

	apitest.WantEqual(t, "exit code", runService(t.Context(), svc, t.Output(), "-mode -json -h db"), 1)
	apitest.WantEqual(t, "flags in Setup", got, "-json db")
	if _, err := os.Stat("data"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("data directory after a failed Setup: got %v, want none", err)
	}
}

func TestService_AcceptsOnlyMeaningfulEmptyFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, want := range map[string]string{
		"region":        "reached Setup",
		"smtp-url":      "reached Setup",
		"worker-labels": "reached Setup",
		"data-dir":      "--data-dir is empty",
	} {
		svc := &serve.Service{Name: "shop", Flags: new(flag.FlagSet)}
		svc.Flags.String("region", "eu", "")
		svc.Setup = func(context.Context, *service.Process) error { return errors.New("reached Setup") }

		var got strings.Builder
		runService(t.Context(), svc, &got, "--"+name+"=")
		if !strings.Contains(got.String(), want) {
			t.Errorf("--%s=: got %q, want %q", name, got.String(), want)
		}
	}
}

func TestLongService_ServesRoutesOnNodeAndWorker(t *testing.T) {
	t.Chdir(t.TempDir())
	svc := &serve.Service{
		Name:         "shop",
		Handlers:     []scheduler.Option{scheduler.WithHandler(echo, func(_ context.Context, text string) (string, error) { return text, nil })},
		Declarations: []scheduler.Option{scheduler.WithSchedule("hourly", scheduler.Every(time.Hour), echo.With("")), scheduler.WithDataDir("own")},
		Setup: func(_ context.Context, p *service.Process) error {
			p.Console.Path = "/jobs"
			p.Mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
				if run, err := echo.Enqueue(r.Context(), p.Client, "hello"); err == nil {
					result, _ := run.Wait(r.Context()) // empty on error
					_, _ = io.WriteString(w, result)
				}
			})
			return nil
		},
	}
	start := func(args string) (url string, stop func()) {
		ctx, cancel := context.WithCancel(apitest.Context(t))
		address := harness.FreeAddress()
		var running sync.WaitGroup
		running.Go(func() {
			defer cancel()
			if code := runService(ctx, svc, t.Output(), args+" --http-addr "+address); code != 0 {
				t.Errorf("%s: exit code %d", args, code)
			}
		})
		for ctx.Err() == nil && runService(ctx, svc, io.Discard, "-probe --http-addr "+address) != 0 {
			time.Sleep(10 * time.Millisecond)
		}
		return "http://" + address, func() {
			cancel()
			running.Wait()
		}
	}

	grpc := harness.FreeAddress()
	node, stopNode := start("--concurrency 0 --grpc-addr " + grpc)
	defer stopNode()
	worker, stopWorker := start("--mode worker --nodes " + grpc)
	defer stopWorker()

	for url, want := range map[string]string{node: "hello", worker: "hello", node + "/jobs/api/v1/schedules": "hourly"} {
		res, err := http.Get(url)
		apitest.NoError(t, err)
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("%s: got %s, %v; want %s", url, body, err, want)
		}
	}
	_, err := os.Stat("own/state.db")
	apitest.NoError(t, err)
}
