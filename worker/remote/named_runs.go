package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/telemetry"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// enqueueNamed serves an enqueue request from a client without Go's task definitions.
func (r runsServer) enqueueNamed(ctx context.Context, q *pb.EnqueueRequest) (*pb.EnqueueResponse, error) {
	if len(q.Calls) > 0 {
		return nil, fmt.Errorf("an enqueue request must not have both calls and runs: %w", scheduler.ErrInvalid)
	}
	var tasks []string
	for _, run := range q.Runs {
		tasks = append(tasks, run.Task)
	}
	if err := r.admit(ctx, "", slices.Compact(slices.Sorted(slices.Values(tasks)))...); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	calls := make([]scheduler.Call, len(q.Runs))
	for i, run := range q.Runs {
		var err error
		if calls[i], err = r.callOf(ctx, run, q.HandlerTenant); err != nil {
			return nil, fmt.Errorf("enqueue %q: %w", run.Task, err)
		}
	}
	results, err := r.s.EnqueueEach(telemetry.WithCaller(ctx, q.Traceparent, q.TraceContext), calls)
	if err != nil {
		return nil, err
	}

	out := &pb.EnqueueResponse{ReadHandlerTenant: q.HandlerTenant != ""}
	for i, res := range results {
		out.Runs = append(out.Runs, res.ID[:])
		if res.Outcome != scheduler.EnqueueCreated {
			out.Existing = append(out.Existing, &pb.ExistingRun{Call: uint32(i), Run: res.ID[:], Merged: res.Outcome == scheduler.EnqueueMerged})
		}
	}
	return out, nil
}

func (r runsServer) callOf(ctx context.Context, run *pb.NamedRun, handlerTenant string) (scheduler.Call, error) {
	opts, err := parseRunOptions(run.Options, runspec.OnRun)
	switch {
	case err != nil:
		return scheduler.Call{}, err
	case run.Task == scheduler.StepsTask: // its steps would escape authorization
		return scheduler.Call{}, fmt.Errorf("the task is reserved for schedules: %w", scheduler.ErrInvalid)
	case len(run.Id) != 0 && len(run.Id) != len(scheduler.RunID{}):
		return scheduler.Call{}, fmt.Errorf("run ID has %d bytes, want 16: %w", len(run.Id), scheduler.ErrInvalid)
	case run.At != 0 && run.Delay != 0:
		return scheduler.Call{}, fmt.Errorf("only one of delay and at may be set: %w", scheduler.ErrInvalid)
	}

	add := func(isSet bool, o scheduler.RunOption) {
		if isSet {
			opts = append(opts, o)
		}
	}
	add(len(run.Id) > 0, scheduler.WithID(scheduler.RunID(runID(run.Id))))
	add(run.Delay != 0, scheduler.In(time.Duration(run.Delay)))
	add(run.At != 0, scheduler.At(time.Unix(0, run.At)))
	add(run.Unique != "", scheduler.Unique(run.Unique))

	defaults, err := r.node.Replica.CurrentTaskDefaults(ctx, run.Task)
	if err != nil {
		return scheduler.Call{}, err
	}
	call := root.Task(run.Task, defaults).(scheduler.Task[json.RawMessage, json.RawMessage]).With(nil, opts...)
	if len(run.Input) > 0 {
		call = root.WithRawInput(call, run.Input)
	}
	return root.WithHandlerTenant(call, handlerTenant), nil
}

// parseRunOptions parses a JSON object of run options; see OpenRequest.defaults.
func parseRunOptions(text string, place runspec.Place) (opts []scheduler.RunOption, err error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(cmp.Or(text, "{}")), &fields); err != nil {
		return nil, fmt.Errorf("options must be a JSON object: %v: %w", err, scheduler.ErrInvalid)
	}

	values := make(runspec.OptionValues)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		f, known := runspec.Lookup(name)
		switch {
		case string(fields[name]) == "null":
		case known:
			values[name], err = schedfile.ParseOption(f, fields[name])
			err = cmp.Or(f.Check(place), err)
		default:
			err = errors.New("unknown option")
		}
		if err != nil {
			return nil, fmt.Errorf("option %.64q: %v: %w", name, err, scheduler.ErrInvalid)
		}
	}

	if len(values) > 0 {
		opts = append(opts, root.RunOption(values).(scheduler.RunOption))
	}
	return opts, nil
}
