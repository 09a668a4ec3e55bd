//go:build unix

package crashtest_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A disk is a directory on a device that the test can fill.
type disk struct {
	dir  string
	full syscall.Errno // the write error when full
	fill func()
	free func()
}

func TestLongFullDisk_RejectsCallsAndRecovers(t *testing.T) {
	t.Parallel()
	for name, newDisk := range disks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if os.Getenv(dedicatedEnv) != "" {
				fullDisk(t, newDisk(t))
				return
			}
			// The file size limit is per process, so rerun the test in a child. The
			// child times out first and prints its stacks.
			c := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$", "-test.v", "-test.timeout=9m")
			c.Env = append(os.Environ(), dedicatedEnv+"=1")
			out, err := c.CombinedOutput()
			switch {
			case err != nil:
				t.Errorf("%v\n%s", err, out)
			case bytes.Contains(out, []byte("--- SKIP")):
				t.Skipf("%s", out)
			}
		})
	}
}

// dedicatedEnv marks a process that runs only this test.
const dedicatedEnv = "ESCAPEMENT_CRASH_OWN"

func fullDisk(t *testing.T, d *disk) {
	t.Helper()
	ctx := apitest.Context(t)
	args := loadArgs{Dir: filepath.Join(d.dir, "data"), EventLog: filepath.Join(t.TempDir(), "events"), Generation: 1}
	l := startLoad(ctx, t, args)
	h := &crashtest.History{Limits: map[string]int{narrowQueue: narrowLimit}}
	enqueue := func(ctx context.Context, w crashtest.HandlerInput, meta string) (scheduler.RunID, error) {
		f, err := job.Enqueue(ctx, l.s, w, scheduler.Meta("ballast", meta))
		if err == nil {
			h.Acks = append(h.Acks, crashtest.SuccessfulAPICall{Op: crashtest.OpEnqueue, Round: 1, Run: f.ID(), Work: w})
		}
		return f.ID(), err
	}
	held, err := enqueue(ctx, crashtest.HandlerInput{Kind: crashtest.Held}, "")
	if err != nil {
		t.Fatal(err)
	}
	<-l.held
	for n := range 50 {
		if _, err := enqueue(ctx, crashtest.HandlerInput{Kind: crashtest.Plain, N: n}, ""); err != nil {
			t.Fatal(err)
		}
	}
	if got := l.s.Health(ctx); !got.OK {
		t.Fatalf("unhealthy before the disk is full: %v", got.Reasons)
	}

	// A call in flight when the disk fills has an unknown outcome, so wait at most
	// a second.
	attempt := func(w crashtest.HandlerInput, meta string) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err := enqueue(ctx, w, meta)
		if err != nil && !errors.Is(err, scheduler.ErrStorage) && !errors.Is(err, scheduler.ErrOutcomeUnknown) && !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("call on a disk that is or was full: got %v, want %v", err, scheduler.ErrStorage)
		}
		return err
	}

	d.fill()
	ballast := strings.Repeat("x", 16<<10)
	for n := 0; !errors.Is(err, scheduler.ErrStorage); n++ {
		err = attempt(crashtest.HandlerInput{Kind: crashtest.Plain, N: n}, ballast)
		if n > 10_000 {
			t.Fatal("disk never filled up")
		}
	}
	t.Logf("%d calls acknowledged before: %v", len(h.Acks), err)
	calls := thorough.Rounds(t, 10, 50)
	for n := range calls { // small writes may still fit and briefly restore health
		if got := l.s.Health(ctx); !got.OK && !strings.Contains(strings.Join(got.Reasons, "; "), d.full.Error()) {
			t.Fatalf("health on a full disk: got %+v, want the reason %q", got, d.full)
		}
		_ = attempt(crashtest.HandlerInput{Kind: crashtest.Plain, N: n}, ballast[:n*len(ballast)/calls])
		if err := harness.Sleep(ctx, 20*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := l.s.Get(ctx, held); err != nil || r.State != scheduler.Running {
		t.Errorf("get on a full disk: got %v, %v, want %v", r.State, err, scheduler.Running)
	}
	close(l.release)
	eventually(t, "the running handler finishes", func(context.Context) bool { // even if its result cannot be stored
		return slices.ContainsFunc(readEvents(t, args.EventLog), func(e crashtest.HandlerEvent) bool { return e.Run == held && e.Kind == crashtest.Ended })
	})

	d.free()
	for attempt(crashtest.HandlerInput{Kind: crashtest.Plain, N: 1}, "") != nil {
		if harness.Sleep(ctx, 20*time.Millisecond) != nil {
			t.Fatalf("node did not recover: %+v", l.s.Health(t.Context()))
		}
	}
	for !l.s.Health(ctx).OK {
		if harness.Sleep(ctx, 20*time.Millisecond) != nil {
			t.Fatalf("health did not recover: %v", l.s.Health(t.Context()).Reasons)
		}
	}
	if r, err := l.s.Await(ctx, held); err != nil || r.State != scheduler.Succeeded || r.Attempt != 1 {
		t.Errorf("held run: got %v on attempt %d, %v, want %v on attempt 1", r.State, r.Attempt, err, scheduler.Succeeded)
	}
	for _, a := range h.Acks {
		if r, err := l.s.Await(ctx, a.Run); err != nil || r.State != scheduler.Succeeded {
			t.Errorf("run %v: got %v, %v, want %v", a.Run, r.State, err, scheduler.Succeeded)
		}
	}
	shutdown(ctx, t, l)

	args.Generation++
	recoverAndCollect(t, args, h)
	h.Events = readEvents(t, args.EventLog)
	report(t, h)
	args.Generation++
	checkCleanRestart(t, args, h)
}
