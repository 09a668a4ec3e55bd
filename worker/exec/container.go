package exec

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/worker"
)

// A Container isolates a program from the worker's machine.
//
// It has no network by default. Its root file system is read-only except for /tmp,
// and its processes have no capabilities and cannot gain privileges.
//
// A stop that does not come from the scheduler, such as "docker stop" or an engine
// shutdown, kills the program with exit code 137, so that interrupted work cannot
// be mistaken for success.
type Container struct {
	Image   string   // such as registry.internal/render@sha256:…; pulled if missing
	Socket  string   // Docker or Podman socket; default: /var/run/docker.sock
	Network string   // network name; default: none
	Volumes []string // bind mounts or named volumes, such as "/srv/in:/in:ro"

	// NoInit runs the program as PID 1, for images that bring their own init. By
	// default the engine's init, if it has one, forwards signals and reaps zombies.
	NoInit bool
}

// WithContainer registers a handler that runs p in a new container for each
// attempt. Callers use the task as with [WithCommand]. Path, Dir, User and PATH
// default to the image's. $ESCAPEMENT_RESULT is unavailable; return data on
// standard output instead.
func WithContainer(task scheduler.Task[Args, Exit], in Container, p Program) scheduler.Option {
	declared, err := p.compile()
	errs := []error{err}
	in.Socket = cmp.Or(in.Socket, "/var/run/docker.sock")
	if in.Image == "" || !filepath.IsAbs(in.Socket) {
		errs = append(errs, fmt.Errorf("container requires an Image and an absolute Socket path: %w", scheduler.ErrInvalid))
	}
	if err := invalid(task.Name(), errs...); err != nil {
		return root.InvalidOption(err)
	}
	c := &containerRunner{Program: declared, container: in}
	return scheduler.WithHandler(task, c.run)
}

// A containerRunner runs a program in a container.
type containerRunner struct {
	Program
	container Container
	orphans   orphanSweeper

	initMissing atomic.Bool // the engine has no init binary
}

// Container labels.
const (
	labelRun = "escapement.run"
	labelTag = "escapement.mark" // see attemptTag
)

// run is the task handler. It runs the program in a new container.
func (c *containerRunner) run(ctx context.Context, in Args) (Exit, error) {
	args, secrets, err := c.prepare(ctx, in)
	if err != nil {
		return Exit{}, err
	}

	e := newEngineClient(c.container.Socket)
	if err := e.negotiateVersion(ctx); err != nil {
		return Exit{}, err
	}
	if err := c.orphans.clear(ctx, func(ctx context.Context) error { return clearContainers(ctx, e) }); err != nil {
		return Exit{}, err
	}

	// PID 1 ignores SIGTERM unless it installs a handler, so prefer an init.
	if !c.container.NoInit && !c.initMissing.Load() {
		exit, err := c.runContainer(ctx, e, c.spec(ctx, in, args, secrets, true), in.Stdin, secrets)
		if !isInitMissing(err) {
			return exit, err
		}
		c.initMissing.Store(true)
		logger(ctx).Warn("container engine has no init; programs without a signal handler cannot be stopped gracefully", keyError, err)
	}
	return c.runContainer(ctx, e, c.spec(ctx, in, args, secrets, false), in.Stdin, secrets)
}

// runContainer creates, runs and removes one container.
func (c *containerRunner) runContainer(ctx context.Context, e *engineClient, spec map[string]any, stdin string, secrets map[string]string) (Exit, error) {
	// Choosing the name lets us remove the container even if the create response is
	// lost. It must not outlive the attempt, so removal ignores cancellation.
	x := scheduler.Current(ctx)
	name := fmt.Sprintf("escapement-%v-%d", x.ID(), x.Fence())
	defer func() {
		if err := remove(context.WithoutCancel(ctx), e, name); err != nil {
			logger(ctx).Warn(msgRemoveFailed, keyContainer, name, keyError, err)
		}
	}()
	if err := c.create(ctx, e, name, spec); err != nil {
		return Exit{}, err
	}

	out, errs := newOutputWriters(ctx, secrets)
	code, end, err := c.execute(ctx, e, name, stdin, out, errs)
	out.close()
	errs.close()
	if err != nil {
		return Exit{}, err
	}
	exit := Exit{Code: code, Output: out.last()}
	return exit, exitError(ctx, &c.Program, exit, end, errs)
}

// execute starts a container and waits for its exit and remaining output.
func (c *containerRunner) execute(ctx context.Context, e *engineClient, name, stdin string, out, errs io.Writer) (code int, end terminationCause, err error) {
	streams, err := e.attach(ctx, name, c.Stdin)
	if err != nil {
		return 0, end, err
	}
	defer streams.Close() //nolint:errcheck // already drained

	// Engines report exit code 0 for a container that never started, so await alone
	// would miss this error.
	if err := e.call(ctx, http.MethodPost, "/containers/"+name+"/start", nil, nil); err != nil {
		return 0, end, err
	}

	// Both goroutines exit with the container, or at the deadline below.
	var pipes sync.WaitGroup
	var copyErr error
	pipes.Go(func() { copyErr = streams.copyTo(out, errs) })
	if c.Stdin {
		pipes.Go(func() { streams.writeStdin(stdin) })
	}
	code, end, err = c.await(ctx, e, name)
	_ = streams.SetDeadline(time.Now().Add(pipeDrainTimeout)) // fails only if already closed
	pipes.Wait()
	if copyErr != nil && err == nil {
		logger(ctx).Warn("container output is incomplete", keyError, copyErr)
	}
	return code, end, err
}

const msgRemoveFailed = "cannot remove container"

// Log attribute keys.
const (
	keyContainer = "container"
	keyError     = "error"
)

// clearContainers removes containers left by this run's earlier attempts and by
// crashed schedulers on this machine.
func clearContainers(ctx context.Context, e *engineClient) error {
	x := scheduler.Current(ctx)
	var containers []struct {
		ID     string
		Labels map[string]string
	}
	filter := url.QueryEscape(`{"label":["` + labelRun + `"]}`)
	if err := e.call(ctx, http.MethodGet, "/containers/json?all=1&filters="+filter, nil, &containers); err != nil {
		return err
	}
	for _, container := range containers {
		own := container.Labels[labelRun] == x.ID().String()
		if !own && !attemptTag(container.Labels[labelTag]).orphaned() {
			continue
		}
		switch err := remove(ctx, e, container.ID); {
		case err != nil && own:
			return err
		case err != nil: // another run's orphan must not fail this run
			logger(ctx).Warn(msgRemoveFailed, keyContainer, container.ID, keyError, err)
		}
	}
	return nil
}

// remove force-removes a container and waits until it is gone.
func remove(ctx context.Context, e *engineClient, name string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for {
		err := e.call(ctx, http.MethodDelete, "/containers/"+name+"?force=1&v=1", nil, nil)
		if hasStatus(err, http.StatusNotFound) {
			return nil
		}
		if !hasStatus(err, http.StatusConflict) || ctx.Err() != nil {
			return err
		}
		clock.Sleep(ctx, 100*time.Millisecond) // a concurrent removal is in progress
	}
}

// create creates the container, pulling the image if necessary.
func (c *containerRunner) create(ctx context.Context, e *engineClient, name string, spec map[string]any) error {
	path := "/containers/create?name=" + name
	err := e.call(ctx, http.MethodPost, path, spec, nil)
	if !hasStatus(err, http.StatusNotFound) {
		return err
	}

	if err := e.pull(ctx, c.container.Image); err != nil {
		return err
	}
	return e.call(ctx, http.MethodPost, path, spec, nil)
}

// spec returns the body of the engine's create-container request.
func (c *containerRunner) spec(ctx context.Context, in Args, args []string, secrets map[string]string, withInit bool) map[string]any {
	spec := map[string]any{
		"Image": c.container.Image, "Cmd": args, "Env": c.environment(ctx, in, secrets), "User": c.User, "WorkingDir": c.Dir,
		"Labels":       map[string]string{labelRun: scheduler.Current(ctx).ID().String(), labelTag: string(newAttemptTag())},
		"AttachStdout": true, "AttachStderr": true, "AttachStdin": c.Stdin, "OpenStdin": c.Stdin, "StdinOnce": c.Stdin,

		// Many programs exit with 0 on SIGTERM, and engines do not reliably report
		// that they sent it: Podman 4 often omits the stop event, and Docker loses
		// its events on restart. SIGKILL makes an external stop visible in the exit
		// code. The scheduler's own stop is still graceful; see terminate.
		"StopSignal": "SIGKILL",

		"HostConfig": map[string]any{
			"Init":        withInit,
			"Tmpfs":       map[string]string{"/tmp": "exec"}, // Docker defaults to noexec
			"NetworkMode": cmp.Or(c.container.Network, "none"), "Binds": c.container.Volumes, "ReadonlyRootfs": true,
			"CapDrop": []string{"ALL"}, "SecurityOpt": []string{"no-new-privileges"},
			"LogConfig": map[string]any{"Type": "none"}, // output goes to the run log
			"Memory":    c.Limits.Memory, "MemorySwap": c.Limits.Memory, "NanoCpus": int64(c.Limits.CPU * 1e9), "PidsLimit": c.Limits.Processes,
		},
	}
	if c.Path != "" {
		spec["Entrypoint"] = []string{c.Path}
	}
	return spec
}

// await waits for the container to exit, stopping it when ctx is done.
func (c *containerRunner) await(ctx context.Context, e *engineClient, name string) (code int, end terminationCause, err error) {
	code, err = e.wait(ctx, name)
	if err != nil && ctx.Err() != nil {
		code, end.stopped, err = c.terminate(ctx, e, name)
	}
	if err != nil || end.stopped || c.Limits.Memory == 0 {
		return code, end, err
	}

	// The program has finished, so a failed inspection must not cause a retry.
	var seen struct{ State struct{ OOMKilled bool } }
	if err := e.call(context.WithoutCancel(ctx), http.MethodGet, "/containers/"+name+"/json", nil, &seen); err != nil {
		logger(ctx).Warn("cannot check whether the container ran out of memory", keyError, err)
	}
	end.oomKilled = seen.State.OOMKilled
	return code, end, nil
}

// terminate sends the image's stop signal, then SIGKILL once the grace period
// elapses or the lease is lost. stopped is false if the container had already exited.
func (c *containerRunner) terminate(ctx context.Context, e *engineClient, name string) (code int, stopped bool, err error) {
	grace, lost := stopGrace(ctx, c.Grace), worker.Current(ctx).Lost()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace+callTimeout)
	defer cancel()

	if grace > 0 {
		graceCtx, endGrace := context.WithTimeout(ctx, grace)
		defer endGrace()
		go func() { // exits when terminate returns
			select {
			case <-lost:
				endGrace() // another worker may start the run
			case <-graceCtx.Done():
			}
		}()
		if stopped, err = e.kill(graceCtx, name, e.stopSignal(graceCtx, c.container.Image)); err == nil {
			if code, err = e.wait(graceCtx, name); err == nil {
				return code, stopped, nil
			}
		}
	}

	killed, err := e.kill(ctx, name, "SIGKILL")
	if err == nil {
		code, err = e.wait(ctx, name)
	}
	return code, stopped || killed, err
}
