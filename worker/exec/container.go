package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"sync"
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
// An external stop, such as "docker stop" or an engine shutdown, fails the attempt
// even if the program exits with 0, provided that the engine reports the stop.
type Container struct {
	Image   string   // such as registry.internal/render@sha256:…; pulled if missing
	Socket  string   // Docker or Podman socket; default: /var/run/docker.sock
	Network string   // network name; default: none
	Volumes []string // bind mounts or named volumes, such as "/srv/in:/in:ro"

	// Init runs the program under the engine's init, like "docker run --init", which
	// forwards signals and reaps zombies. By default the program is PID 1.
	Init bool

	// KillOnExternalStop makes an external stop send SIGKILL without a grace period.
	// Set it if the program exits with 0 on SIGTERM and the engine, like Podman 4.3,
	// does not report stops. Stops by the scheduler remain graceful.
	KillOnExternalStop bool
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
	return c.Params.register(task.Name(), scheduler.WithHandler(task, c.run))
}

type containerRunner struct {
	Program
	container Container
	orphans   orphanSweeper
}

const (
	labelRun = "escapement.run"
	labelTag = "escapement.mark" // see attemptProcessTag
)

func (c *containerRunner) run(ctx context.Context, in Args) (Exit, error) {
	args, secrets, err := c.prepare(ctx, in)
	if err != nil {
		return Exit{}, err
	}

	e := newDockerClient(c.container.Socket)
	if err := e.negotiateVersion(ctx); err != nil {
		return Exit{}, err
	}
	if err := c.orphans.clear(ctx, func(ctx context.Context) error { return clearContainers(ctx, e) }); err != nil {
		return Exit{}, err
	}

	// Choosing the name lets us remove the container even if the create response is
	// lost. It must not outlive the attempt, so removal ignores cancellation.
	x := scheduler.Current(ctx)
	name := fmt.Sprintf("escapement-%v-%d", x.ID(), x.Fence())
	defer func() {
		if err := remove(context.WithoutCancel(ctx), e, name); err != nil {
			logger(ctx).Warn(msgRemoveFailed, keyContainer, name, keyError, err)
		}
	}()
	if err := c.create(ctx, e, name, c.spec(ctx, in, args, secrets)); err != nil {
		return Exit{}, err
	}

	stops := watchStops(ctx, e, name, c.container.Image)
	defer stops.close()

	out, errs := c.newOutputWriters(ctx, secrets)
	code, end, err := c.execute(ctx, e, name, in.Stdin, out, errs)
	out.close()
	errs.close()
	if err != nil {
		return Exit{}, err
	}
	exit := out.exit(code)
	if err = exitError(ctx, &c.Program, exit, end, errs); err == nil && stops.stopped(ctx) {
		err = &programError{errStoppedExternally, errs.last()}
	}
	return exit, err
}

var errStoppedExternally = errors.New("container was stopped externally")

// execute starts a container and waits for its exit and remaining output.
func (c *containerRunner) execute(ctx context.Context, e *dockerClient, name, stdin string, out, errs io.Writer) (code int, end terminationCause, err error) {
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

const (
	keyContainer = "container"
	keyError     = "error"
)

// clearContainers removes containers left by this run's earlier attempts and by
// crashed schedulers on this machine.
func clearContainers(ctx context.Context, e *dockerClient) error {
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
		if !own && !attemptProcessTag(container.Labels[labelTag]).orphaned() {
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
func remove(ctx context.Context, e *dockerClient, name string) error {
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

func (c *containerRunner) create(ctx context.Context, e *dockerClient, name string, spec map[string]any) error {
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
func (c *containerRunner) spec(ctx context.Context, in Args, args []string, secrets map[string]string) map[string]any {
	spec := map[string]any{
		"Image": c.container.Image, "Cmd": args, "Env": c.environment(ctx, in, secrets), "User": c.User, "WorkingDir": c.Dir,
		"Labels":       map[string]string{labelRun: scheduler.Current(ctx).ID().String(), labelTag: string(newAttemptProcessTag())},
		"AttachStdout": true, "AttachStderr": true, "AttachStdin": c.Stdin, "OpenStdin": c.Stdin, "StdinOnce": c.Stdin,
		"HostConfig": map[string]any{
			"Tmpfs":       map[string]string{"/tmp": "exec"}, // Docker defaults to noexec
			"NetworkMode": cmp.Or(c.container.Network, "none"), "Binds": c.container.Volumes, "ReadonlyRootfs": true,
			"CapDrop": []string{"ALL"}, "SecurityOpt": []string{"no-new-privileges"},
			"LogConfig": map[string]any{"Type": "none"}, // output goes to the run log
			"Memory":    c.Limits.Memory, "MemorySwap": c.Limits.Memory, "NanoCpus": int64(c.Limits.CPU * 1e9), "PidsLimit": c.Limits.Processes,
		},
	}
	if c.container.Init { // false would override the engine's default
		spec["HostConfig"].(map[string]any)["Init"] = true
	}
	if c.container.KillOnExternalStop {
		spec["StopSignal"] = "SIGKILL" // terminate sends the image's signal instead
	}
	if c.Path != "" {
		spec["Entrypoint"] = []string{c.Path}
	}
	return spec
}

// await waits for the container to exit, stopping it when ctx is done.
func (c *containerRunner) await(ctx context.Context, e *dockerClient, name string) (code int, end terminationCause, err error) {
	code, err = e.wait(ctx, name)
	if err != nil && ctx.Err() != nil {
		code, end.stopped, err = c.terminate(ctx, e, name)
	}
	if err != nil || end.stopped || c.Limits.Memory == 0 {
		return code, end, err
	}

	// The program has finished, so a failed inspection must not cause a retry.
	seen, err := e.inspect(context.WithoutCancel(ctx), name)
	if err != nil {
		logger(ctx).Warn("cannot check whether the container ran out of memory", keyError, err)
	}
	end.oomKilled = seen.State.OOMKilled
	return code, end, nil
}

// terminate sends the image's stop signal, then SIGKILL once the grace period
// elapses or the lease is lost. stopped is false if the container had already exited.
func (c *containerRunner) terminate(ctx context.Context, e *dockerClient, name string) (code int, stopped bool, err error) {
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
		signal := e.stopSignal(graceCtx, c.container.Image)
		if discardsSignal(graceCtx, e, name, signal, grace/2) {
			signal = "SIGKILL" // outside a container, the signal would have killed it too
		}
		if stopped, err = e.kill(graceCtx, name, signal); err == nil {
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
