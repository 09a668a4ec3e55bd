package console

import (
	"cmp"
	"context"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// taskCommand describes a command of "escapement serve". It is empty for other tasks.
type taskCommand struct {
	Command     string `json:"command,omitempty"` // with secrets masked
	Description string `json:"description,omitempty"`
}

type taskPathParams struct {
	Name string `path:"name"`
}

func (p *taskPathParams) target(*apiHandlers, *apiRequest) (Target, error) {
	return Target{Task: p.Name}, nil
}

func (h *runHTTPHandler) command(q *apiRequest, in runPathParams) (taskCommand, error) {
	return commandOfRun(q.ctx(), h.sched, &in.run)
}

// taskCommand returns the command that this node or the leader has for a task, or else the
// one that a worker used for a recent run.
func (h *runHTTPHandler) taskCommand(q *apiRequest, in taskPathParams) (taskCommand, error) {
	if !q.scope.unrestricted() { // a task belongs to no tenant or queue
		return taskCommand{}, scheduler.ErrNotFound
	}
	if c := localCommand(h.sched, in.Name); c.Command != "" {
		return c, nil
	}
	report := internals.Node(h.sched).QueryLeader(q.ctx(), node.TaskQuery{Task: in.Name})
	if report != nil && report.CommandLine != "" {
		return taskCommand{report.CommandLine, report.Description}, nil
	}

	c, err := h.commandOfRecentRun(q, in.Name)
	if d := internals.Node(h.sched).Replica.TaskDefaults(in.Name); d != nil && d.Command != nil {
		c.Description = cmp.Or(d.Command.Description, c.Description) // it is newer, and needs no run
	}
	return c, err
}

func (h *runHTTPHandler) commandOfRecentRun(q *apiRequest, task string) (taskCommand, error) {
	f := scheduler.RunFilter{Tasks: []string{task}, States: []scheduler.RunState{scheduler.Running, scheduler.Succeeded, scheduler.Failed}, Limit: 1}
	for r, err := range h.sched.Runs(q.ctx(), f) {
		if err != nil || q.authorize(ReadInput, runTarget(&r)) != nil {
			return taskCommand{}, err
		}
		return commandOfRun(q.ctx(), h.sched, &r)
	}
	return taskCommand{}, nil
}

func localCommand(s *scheduler.Scheduler, task string) taskCommand {
	c := internals.Node(s).Commands().All()[task]
	return taskCommand{c.CommandLine, c.Description}
}

// commandOfRun returns the command that r's latest attempt recorded in its log. If r has
// not started, it returns the command that this node would execute.
func commandOfRun(ctx context.Context, s *scheduler.Scheduler, r *scheduler.Run) (c taskCommand, _ error) {
	if r.Attempt == 0 {
		return localCommand(s, r.Task), nil
	}
	for line, err := range s.Logs(ctx, r.ID, scheduler.LogFilter{Attempt: r.Attempt}) {
		switch {
		case err != nil:
			return taskCommand{}, err
		case line.Source == taskinfo.SourceCommand: // a long one takes several lines
			c.Command += line.Text
		case line.Source == taskinfo.SourceDescription:
			c.Description += line.Text
		default:
			return c, nil
		}
	}
	return c, nil
}
