package service_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/service"
)

// runGreeter is a program whose handler, codec and route all come from Build.
func runGreeter(parent *harness.ParentProcessConn) error {
	if err := errors.Join(parent.Parse(&os.Args), os.Setenv("WORKER_TOKEN", "token")); err != nil {
		return err
	}
	flags := new(flag.FlagSet)
	greeting := flags.String("greeting", "", "")
	failing := flags.String("fail", "", "")
	step := func(name string) error {
		fmt.Fprintln(os.Stderr, "step", name)
		if name == *failing {
			return errors.New("injected failure")
		}
		return nil
	}

	greet := scheduler.NewTask[string, string]("greet")
	setup := func(_ context.Context, p *service.Process) error {
		p.Mux.HandleFunc("GET /greet", func(w http.ResponseWriter, r *http.Request) {
			if run, err := greet.Enqueue(r.Context(), p.Client, "world"); err == nil {
				result, _ := run.Wait(r.Context()) // empty on error
				fmt.Fprint(w, result)
			}
		})
		p.Mux.HandleFunc("GET /held", func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			parent.Receive(new(bool))
			_, err := greet.Enqueue(r.Context(), p.Client, "late")
			fmt.Fprint(w, errors.Join(err, step("request")))
		})
		if *failing == "add" {
			return p.Scheduler.Add()
		}
		return step("setup")
	}
	build := func(context.Context) (service.Parts, error) {
		prefix := *greeting + " "
		return service.Parts{
			Handlers: []scheduler.Option{
				scheduler.WithHandler(greet, func(_ context.Context, name string) (string, error) { return prefix + name, nil }),
				scheduler.WithCodec(markingCodec{}),
				scheduler.WithDrainTimeout(apitest.HangTimeout),
			},
			Declarations: []scheduler.Option{scheduler.WithCron("sweep", "@yearly", func(context.Context) error { return nil })},
			Setup:        setup,
			Close:        func() error { return step("close") },
		}, step("build")
	}
	service.Main(context.Background(), service.App{Name: "greeter", Flags: flags, Build: build})
	return nil
}

type markingCodec struct{}

func (markingCodec) Encode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return append([]byte("!"), data...), nil
}

func (markingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return bytes.TrimPrefix(data, []byte("!")), nil
}

type greeter struct {
	*harness.Process
	t   *testing.T
	url string
}

func startGreeter(t *testing.T, args string) greeter {
	address := harness.FreeAddress()
	argv := append([]string{"greeter", "--http-addr", address, "--data-dir", t.TempDir()}, strings.Fields(args)...)
	p, err := harness.Spawn(os.Args[0], "greeter", argv, func([]byte) {})
	apitest.NoError(t, err)
	t.Cleanup(p.Kill)
	return greeter{p, t, "http://" + address}
}

// awaitReadiness waits for a status of /readyz, where 0 stands for a closed port.
func (g greeter) awaitReadiness(want int) {
	for ctx := apitest.Context(g.t); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		got := 0
		if res, err := http.Get(g.url + "/readyz"); err == nil {
			res.Body.Close()
			got = res.StatusCode
		}
		if got == want {
			return
		}
	}
	g.t.Fatalf("readiness did not become %d:\n%s", want, g.Log())
}

// get waits for the headers of a response, and returns a function that reads its body.
func (g greeter) get(path string) func() string {
	res, err := http.Get(g.url + path)
	apitest.NoError(g.t, err)
	return func() string {
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		apitest.NoError(g.t, err)
		return string(body)
	}
}

func (g greeter) wantLogAtExit(pattern string) {
	<-g.Done()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(g.Log()) {
		g.t.Errorf("the log does not match %q:\n%s", pattern, g.Log())
	}
}

func TestLongBuild_PartsOutliveRequestsInBothModes(t *testing.T) {
	rpc := harness.FreeAddress()
	node := startGreeter(t, "--concurrency 0 --grpc-addr "+rpc)
	node.awaitReadiness(http.StatusOK)
	worker := startGreeter(t, "--greeting hello --mode worker --nodes "+rpc)
	worker.awaitReadiness(http.StatusOK)
	apitest.WantEqual(t, "result", node.get("/greet")(), "hello world")

	for _, g := range []greeter{worker, node} {
		body := g.get("/held")
		g.Signal(syscall.SIGTERM)
		g.awaitReadiness(0)
		apitest.NoError(t, g.Send(true))

		apitest.WantEqual(t, "error of the last enqueue", body(), "<nil>")
		g.wantLogAtExit(`step build.*never run on workers.*"tasks":\["sweep"\].*step setup.*step request.*step close`)
		apitest.NoError(t, g.Err())
	}
}

func TestLongBuild_FailuresEndProgram(t *testing.T) {
	for step, want := range map[string]string{
		"build": "step build\nError: injected",
		"setup": "step setup\nstep close\nError: injected",
		"add":   "step close\nError: .*App.Build",
	} {
		g := startGreeter(t, "--mode worker --nodes "+harness.FreeAddress()+" --fail "+step)
		g.wantLogAtExit(want)
		apitest.WantEqual(t, step, fmt.Sprint(g.Err()), "exit status 1")
	}

	g := startGreeter(t, "--fail close")
	g.awaitReadiness(http.StatusOK)
	g.Signal(syscall.SIGTERM)
	g.wantLogAtExit("step close\nError: injected")
	apitest.WantEqual(t, "close", fmt.Sprint(g.Err()), "exit status 1")
}

func TestLongRecordExit_ReachesNextStart(t *testing.T) {
	dir := "--data-dir " + t.TempDir()
	killed := startGreeter(t, dir)
	killed.awaitReadiness(http.StatusOK)
	killed.Kill()

	t.Setenv("EXIT_STATUS", "KILL")
	t.Setenv("SERVICE_RESULT", "oom-kill")
	startGreeter(t, dir+" --record-exit").wantLogAtExit("^$")

	next := startGreeter(t, dir)
	next.awaitReadiness(http.StatusOK)
	next.Signal(syscall.SIGTERM)
	next.wantLogAtExit("previous process ran out of memory")
}
