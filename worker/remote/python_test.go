package remote_test

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// withGRPC returns a Python that has gRPC. The one that is found first may be another than Debian's, which has Debian's packages.
func withGRPC(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("protoc"); err != nil {
		t.Skip("there is no protoc")
	}
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		if exec.CommandContext(t.Context(), python, "-c", "import grpc, google.protobuf").Run() == nil {
			return python
		}
	}
	t.Skip("Python has no gRPC")
	return ""
}

// The example in another language keeps to the protocol as it is published.
func TestPython(t *testing.T) {
	t.Parallel()
	python, ctx := withGRPC(t), apitest.Within(t)
	resize := scheduler.NewTask[string, string]("image.resize")
	s, address := serveHere(t, resize.Name())

	cmd := exec.CommandContext(ctx, python, "../../examples/remote/worker.py", address)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	run, err := resize.Enqueue(ctx, s, "cat.png")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := run.Wait(ctx); got != "small cat.png, by python" || err != nil {
		t.Errorf("result: got %q, %v", got, err)
	}

	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("it does not stop in good order: %v", err)
	}
	if all, err := s.Workers(ctx); err != nil || len(all) != 0 {
		t.Errorf("workers that are left: %+v, %v", all, err)
	}
}
