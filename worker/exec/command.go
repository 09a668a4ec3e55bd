package exec

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
)

type commandRunner struct {
	Program
	sandbox sandbox
}

// ownPrefix starts the names of an attempt's directory and cgroup. An attemptProcessTag
// follows it, so that leftovers of a crashed scheduler can be identified.
const ownPrefix = "escapement-"

func (c *commandRunner) run(ctx context.Context, in Args) (Exit, error) {
	args, secrets, err := c.prepare(ctx, in)
	if err != nil {
		return Exit{}, err
	}

	// Holds the result file and serves as the default working directory.
	dir, err := os.MkdirTemp("", ownPrefix+string(processTag())+"*")
	if err != nil {
		return Exit{}, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // best effort; it is a temporary directory
	if err := c.sandbox.chown(dir); err != nil {
		return Exit{}, err
	}
	result := filepath.Join(dir, ".escapement-result")

	// execute handles cancellation, because os/exec would not kill descendants.
	out, errs := c.newOutputWriters(ctx, secrets)
	cmd := osexec.CommandContext(context.WithoutCancel(ctx), c.Path, args...)
	cmd.Dir = cmp.Or(c.Dir, dir)
	cmd.Env = append(append(inheritedEnv(), c.environment(ctx, in, secrets)...), "ESCAPEMENT_RESULT="+result)
	cmd.Stdin = strings.NewReader(in.Stdin)
	cmd.Stdout, cmd.Stderr = out, errs
	cmd.WaitDelay = pipeDrainTimeout

	end, err := c.execute(ctx, cmd)
	out.close()
	errs.close()
	if err != nil {
		return Exit{}, errors.New(out.secrets.redact(err.Error()))
	}

	exit := out.exit(exitCode(cmd.ProcessState))
	var checkErr error // ignored unless the program succeeded
	exit.Result, checkErr = readResult(result)
	if err := exitError(ctx, &c.Program, exit, end, errs); err != nil {
		return Exit{}, err
	}
	return exit, checkErr
}

// pipeDrainTimeout limits the wait for output when a surviving process keeps the
// pipes open.
const pipeDrainTimeout = 10 * time.Second

type terminationCause struct {
	stopped   bool // its attempt was canceled
	oomKilled bool // it exceeded its memory limit
}

func exitError(ctx context.Context, p *Program, exit Exit, end terminationCause, errs *outputWriter) error {
	var err error
	switch {
	case end.stopped:
		// Many programs exit with 0 on SIGTERM even if their work is unfinished.
		err = fmt.Errorf("%w: stopped with exit code %d", context.Cause(ctx), exit.Code)
	case end.oomKilled:
		err = fmt.Errorf("exit code %d: memory limit of %d MiB exceeded", exit.Code, p.Limits.Memory>>20)
	default:
		err = p.Judge(exit)
	}
	if err != nil {
		return &programError{err, errs.last()}
	}
	return nil
}

// exitCode follows the shell convention of 128+n for signal n.
func exitCode(s *os.ProcessState) int {
	if status, ok := s.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return s.ExitCode()
}

// maxResult is the result size limit in bytes; see [scheduler.WithMaxPayload].
const maxResult = 1 << 20

// readResult returns the JSON in the result file, or nil if there is none. It
// rejects symlinks, which could expose this process's files to a program running as
// another user.
func readResult(path string) (json.RawMessage, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, permanentf("result: $ESCAPEMENT_RESULT is not a regular file")
	}

	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read-only
	data, err := io.ReadAll(io.LimitReader(f, maxResult+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxResult {
		return nil, permanentf("result: $ESCAPEMENT_RESULT exceeds 1 MiB: %w", scheduler.ErrPayloadTooLarge)
	}
	if data = bytes.TrimSpace(data); len(data) == 0 {
		return nil, nil
	}
	if !json.Valid(data) {
		return nil, permanentf("result: $ESCAPEMENT_RESULT is not JSON")
	}
	return data, nil
}

// passTrace calls set with each W3C header of the span in ctx, if there is one.
func passTrace(ctx context.Context, set func(name, value string)) {
	span := trace.SpanContextFromContext(ctx)
	if !span.IsValid() {
		return
	}
	set("TRACEPARENT", fmt.Sprintf("00-%s-%s-%s", span.TraceID(), span.SpanID(), span.TraceFlags()))
	if state := span.TraceState().String(); state != "" {
		set("TRACESTATE", state)
	}
}

// stopGrace returns the delay between SIGTERM and SIGKILL.
func stopGrace(ctx context.Context, grace time.Duration) time.Duration {
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, scheduler.ErrLeaseLost):
		return 0 // another worker may start the run at any moment
	case errors.Is(cause, scheduler.ErrShutdown):
		return min(grace, time.Second) // shutdown waits only two seconds
	}
	return grace
}
