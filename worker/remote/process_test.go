package remote_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/remote"
)

// role is the environment variable that runs the test binary as a node or worker.
const role = "ESCAPEMENT_REMOTE_ROLE"

func TestMain(m *testing.M) {
	if os.Getenv(role) == "" {
		testmain.Run(m)
	}
	if err := runRole(os.Getenv(role), os.Getenv(role+"_ADDRESS"), os.Getenv(role+"_DIR")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runRole(as, address, dir string) error {
	ctx, stop := context.WithCancel(context.Background())
	go func() { // exits with the parent
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	switch as {
	case "reporting":
		return runReportingProcess(ctx, address, dir)
	case "crashing", "frozen", "dies before", "dies after":
		return runFaultyWorker(ctx, as, address)
	}
	if as == "worker" {
		w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "press"},
			scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
				fmt.Println("handler started")
				<-ctx.Done()
				return 0, ctx.Err()
			}))
		if err != nil {
			return err
		}
		return w.Run(ctx)
	}

	s, err := scheduler.New(scheduler.WithDataDir(dir), scheduler.WithTasks(block.Name()))
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	fmt.Println("listening")
	return server.Serve(listener)
}

// spawn calls startProcess and returns a function that kills the process.
func spawn(t *testing.T, as, address, dir string) (kill func()) {
	t.Helper()
	cmd := startProcess(t, as, address, dir)
	return func() {
		_ = cmd.Process.Kill() // may have exited
		_ = cmd.Wait()
	}
}

// startProcess starts a subprocess and waits for its first line of output.
func startProcess(t *testing.T, as, address, dir string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), role+"="+as, role+"_ADDRESS="+address, role+"_DIR="+dir)
	cmd.Stderr = os.Stderr
	if _, err := cmd.StdinPipe(); err != nil { // closed when this process exits
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // may have exited
		_ = cmd.Wait()
	})
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("read output of %s: %v", as, err)
	}
	return cmd
}

// The worker and then the node are killed in the middle of a run.
func TestLongProcesses(t *testing.T) {
	t.Parallel()
	ctx := apitest.Context(t)
	address, dir := harness.FreeAddress(), t.TempDir()
	killNode := spawn(t, "node", address, dir)
	c, err := remote.NewClient(remote.Config{Addresses: []string{address}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	run, err := block.Enqueue(ctx, c, 7, apitest.ExactBackoff(0, 5))
	if err != nil {
		t.Fatal(err)
	}
	spawn(t, "worker", address, "")()

	// Reusing the name releases the old leases. MaxPatience outlasts any node restart.
	started, finish := make(chan int), make(chan struct{})
	w := runWorker(t, remote.Config{Addresses: []string{address}, Name: "press", Patience: remote.MaxPatience},
		scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			started <- scheduler.Current(ctx).Attempt()
			<-finish
			return n, nil
		}))
	if got := <-started; got != 2 {
		t.Errorf("attempt %d, want 2 after the worker was killed", got)
	}

	killNode()
	close(finish)
	spawn(t, "node", address, dir)
	if got, err := run.Wait(ctx); got != 7 || err != nil {
		t.Errorf("result: got %d, %v; want 7", got, err)
	}
	if got, err := c.Get(ctx, run.ID()); err != nil || got.Attempt != 2 || got.Crashes != 1 {
		t.Errorf("run: got %+v, %v; want 2 attempts and 1 crash", got, err)
	}
	if err := w.stop(); err != nil {
		t.Errorf("worker: %v", err)
	}
}
