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

// A Container is where a program runs that is not to see the worker's machine.
//
// It has no network, its files can be read and not written, except in /tmp, and its processes have no capabilities and get none.
type Container struct {
	Image   string   // such as registry.internal/render@sha256:…; it is pulled if the engine does not have it
	Socket  string   // of the engine, Docker or Podman; default: /var/run/docker.sock
	Network string   // a network of the engine; default: none
	Volumes []string // folders of the machine or volumes of the engine that it sees, such as "/srv/in:/in:ro"
}

// WithContainer makes this scheduler execute a program in a new container for each run of the task. Callers see no difference
// to [WithCommand]. Where p has no Path, Dir, User or PATH, those of the image count. There is no $ESCAPEMENT_RESULT: what the
// program answers is its output.
func WithContainer(task scheduler.Task[Args, Exit], in Container, p Program) scheduler.Option {
	declared, err := p.compile()
	faults := []error{err}
	in.Socket = cmp.Or(in.Socket, "/var/run/docker.sock")
	if in.Image == "" || !filepath.IsAbs(in.Socket) {
		faults = append(faults, fmt.Errorf("a container needs an Image, and a Socket with its whole path: %w", scheduler.ErrInvalid))
	}
	if err := invalid(task.Name(), faults...); err != nil {
		return root.InvalidOption(err)
	}
	c := &contained{Program: declared, in: in}
	return scheduler.WithHandler(task, c.run)
}

// A contained executes a program in containers.
type contained struct {
	Program
	in   Container
	left leftovers
}

// Labels of containers.
const (
	labelRun  = "escapement.run"
	labelMark = "escapement.mark" // see mark
)

// run is the handler.
func (c *contained) run(ctx context.Context, in Args) (Exit, error) {
	args, secrets, err := c.prepare(ctx, in)
	if err != nil {
		return Exit{}, err
	}

	e := newEngine(c.in.Socket)
	if err := e.greet(ctx); err != nil {
		return Exit{}, err
	}
	if err := c.left.clear(ctx, func(ctx context.Context) error { return clearContainers(ctx, e) }); err != nil {
		return Exit{}, err
	}

	// The name is ours, so the container is found and removed even if the engine's answer is lost. It must not outlive
	// the attempt: its end is awaited also when the attempt's time is over.
	x := scheduler.Current(ctx)
	name := fmt.Sprintf("escapement-%v-%d", x.ID(), x.Fence())
	defer func() {
		if err := remove(context.WithoutCancel(ctx), e, name); err != nil {
			logger(ctx).Warn(notRemoved, keyContainer, name, keyError, err)
		}
	}()
	if err := c.create(ctx, e, name, c.spec(ctx, in, args, secrets)); err != nil {
		return Exit{}, err
	}

	out, errs := newStreams(ctx, secrets)
	code, end, err := c.execute(ctx, e, name, in.Stdin, out, errs)
	if err != nil {
		return Exit{}, err
	}
	out.close()
	errs.close()
	exit := Exit{Code: code, Output: out.last()}
	return exit, conclude(ctx, &c.Program, exit, end, errs)
}

// execute starts a container, and returns once it has ended and all that it has written is there.
func (c *contained) execute(ctx context.Context, e *engine, name, stdin string, out, errs io.Writer) (code int, end ending, err error) {
	streams, err := e.attach(ctx, name, c.Stdin)
	if err != nil {
		return 0, end, err
	}
	defer streams.Close() //nolint:errcheck // its end was read

	// Engines say of a container that has never run that it ended well. So this answer counts, and not only that of await.
	if err := e.call(ctx, http.MethodPost, "/containers/"+name+"/start", nil, nil); err != nil {
		return 0, end, err
	}

	// Both end with the container or, at the latest, with the deadline below.
	var pipes sync.WaitGroup
	var cut error
	pipes.Go(func() { cut = streams.copyTo(out, errs) })
	if c.Stdin {
		pipes.Go(func() { streams.feed(stdin) })
	}
	code, end, err = c.await(ctx, e, name)
	_ = streams.SetDeadline(time.Now().Add(pipesDelay)) // a connection that cannot have one is closed already
	pipes.Wait()
	if cut != nil && err == nil {
		logger(ctx).Warn("the container's output is not complete", keyError, cut)
	}
	return code, end, err
}

const notRemoved = "a container cannot be removed"

// Keys of a log line.
const (
	keyContainer = "container"
	keyError     = "error"
)

// clearContainers removes containers of this run's earlier attempts, and those of schedulers of this machine that were killed.
func clearContainers(ctx context.Context, e *engine) error {
	x := scheduler.Current(ctx)
	var there []struct {
		ID     string
		Labels map[string]string
	}
	filter := url.QueryEscape(`{"label":["` + labelRun + `"]}`)
	if err := e.call(ctx, http.MethodGet, "/containers/json?all=1&filters="+filter, nil, &there); err != nil {
		return err
	}
	for _, one := range there {
		own := one.Labels[labelRun] == x.ID().String()
		if !own && !mark(one.Labels[labelMark]).orphaned() {
			continue
		}
		switch err := remove(ctx, e, one.ID); {
		case err != nil && own:
			return err
		case err != nil: // that is no reason for this run to fail
			logger(ctx).Warn(notRemoved, keyContainer, one.ID, keyError, err)
		}
	}
	return nil
}

// remove ends a container, if it runs, and waits until it is gone.
func remove(ctx context.Context, e *engine, name string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for {
		err := e.call(ctx, http.MethodDelete, "/containers/"+name+"?force=1&v=1", nil, nil)
		if refused(err, http.StatusNotFound) {
			return nil
		}
		if !refused(err, http.StatusConflict) || ctx.Err() != nil {
			return err
		}
		clock.Sleep(ctx, 100*time.Millisecond) // somebody else removes it, as when two tasks begin at once
	}
}

// create makes the container, with an image that is there or can be had.
func (c *contained) create(ctx context.Context, e *engine, name string, spec map[string]any) error {
	path := "/containers/create?name=" + name
	err := e.call(ctx, http.MethodPost, path, spec, nil)
	if !refused(err, http.StatusNotFound) {
		return err
	}

	if err := e.pull(ctx, c.in.Image); err != nil {
		return err
	}
	return e.call(ctx, http.MethodPost, path, spec, nil)
}

// spec describes the container as the engine wants it.
func (c *contained) spec(ctx context.Context, in Args, args []string, secrets map[string]string) map[string]any {
	spec := map[string]any{
		"Image": c.in.Image, "Cmd": args, "Env": c.environment(ctx, in, secrets), "User": c.User, "WorkingDir": c.Dir,
		"Labels":       map[string]string{labelRun: scheduler.Current(ctx).ID().String(), labelMark: string(newMark())},
		"AttachStdout": true, "AttachStderr": true, "AttachStdin": c.Stdin, "OpenStdin": c.Stdin, "StdinOnce": c.Stdin,
		"HostConfig": map[string]any{
			"NetworkMode": cmp.Or(c.in.Network, "none"), "Binds": c.in.Volumes, "Tmpfs": map[string]string{"/tmp": ""}, "ReadonlyRootfs": true,
			"CapDrop": []string{"ALL"}, "SecurityOpt": []string{"no-new-privileges"},
			"LogConfig": map[string]any{"Type": "none"}, // it has gone to the run's
			"Memory":    c.Limits.Memory, "MemorySwap": c.Limits.Memory, "NanoCpus": int64(c.Limits.CPU * 1e9), "PidsLimit": c.Limits.Processes,
		},
	}
	if c.Path != "" {
		spec["Entrypoint"] = []string{c.Path}
	}
	return spec
}

// await returns the exit code of a container once it has ended, and ends it when its attempt has to stop.
func (c *contained) await(ctx context.Context, e *engine, name string) (code int, end ending, err error) {
	var ended struct{ StatusCode int }
	err = e.wait(ctx, name, &ended)
	if err != nil && ctx.Err() != nil {
		grace := stopGrace(ctx, c.Grace)
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace+callTimeout)
		defer cancel()
		go func() { // ends with last
			select {
			case <-worker.Current(ctx).Lost():
				cancel() // the container is removed at once, for another worker may begin
			case <-last.Done():
			}
		}()
		seconds := int((grace + time.Second - 1) / time.Second)
		if end.told, err = e.stop(last, name, seconds); err == nil {
			err = e.wait(last, name, &ended)
		}
	}
	if err != nil || end.told || c.Limits.Memory == 0 {
		return ended.StatusCode, end, err
	}

	// The program has ended, and its work is not done again because this question has no answer.
	var seen struct{ State struct{ OOMKilled bool } }
	if err := e.call(context.WithoutCancel(ctx), http.MethodGet, "/containers/"+name+"/json", nil, &seen); err != nil {
		logger(ctx).Warn("it is not known whether the container has used up its memory", keyError, err)
	}
	end.noMemory = seen.State.OOMKilled
	return ended.StatusCode, end, nil
}

// patience is how long an engine may be away while a container runs.
const patience = time.Minute

// wait returns once the container has ended, or the context.
func (e *engine) wait(ctx context.Context, name string, ended any) error {
	for until := time.Now().Add(patience); ; {
		asked := time.Now()
		err := e.ask(ctx, http.MethodPost, "/containers/"+name+"/wait", nil, ended)
		if _, answered := errors.AsType[*refusal](err); err == nil || answered || ctx.Err() != nil || asked.After(until) {
			return err
		}

		const again = time.Second
		if time.Since(asked) > again { // it was there until now
			until = time.Now().Add(patience)
		}
		clock.Sleep(ctx, again)
	}
}
