package remote_test

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// findPython returns an interpreter with gRPC. The first on PATH may lack the
// system packages.
func findPython(t *testing.T) string {
	t.Helper()
	prereq.Program(t, "protoc")
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		if exec.CommandContext(t.Context(), python, "-c", "import grpc, google.protobuf").Run() == nil {
			return python
		}
	}
	prereq.Missing(t, "Python with gRPC")
	return ""
}

// TestPython runs the Python example against the published protocol.
func TestPython(t *testing.T) {
	t.Parallel()
	python, ctx := findPython(t), apitest.Context(t)
	resize := scheduler.NewTask[string, string]("image.resize")
	s, address := serveTCP(t, resize.Name())

	cmd := exec.CommandContext(ctx, python, "../../examples/remote/worker.py", address)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	run := apitest.Enqueue(t, s, resize, "cat.png")
	if got, err := run.Wait(ctx); got != "small cat.png, by python" || err != nil {
		t.Errorf("result: got %q, %v", got, err)
	}

	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("graceful stop: %v", err)
	}
	if all, err := s.Workers(ctx); err != nil || len(all) != 0 {
		t.Errorf("workers = %+v, %v; want none", all, err)
	}
}
