package ai

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/ai/internal/secret"
)

// A Right is a caller's permission level. Each level includes the lower ones.
type Right uint8

// Permission levels, in increasing order.
const (
	Read    Right = iota // use read-only tools
	Propose              // create proposals for review, and withdraw them
	Act                  // retry, cancel, pause, resume, run and backfill without review, except by filter
	Decide               // approve, reject and revert through [Advisor.Handler]; no tool does this
)

// A Caller is a user or agent that calls tools.
type Caller struct {
	Name   string // the author of proposals
	Right  Right
	Tenant string // if set, hides all other tenants
}

// A Tool is a function that agents and models call with a JSON object.
type Tool struct {
	Name  string          `json:"name"`
	About string          `json:"description"`
	Right Right           `json:"-"`
	Input json.RawMessage `json:"inputSchema"` // a JSON Schema

	allTenants bool // exposes data of all tenants
	aboutJob   bool // see [aboutJob]
	call       func(ctx context.Context, ts *toolset, c Caller, input json.RawMessage) (any, error)
}

func toolsFor(c Caller) []Tool {
	return slices.DeleteFunc(slices.Clone(allTools), func(t Tool) bool { return t.Right > c.Right || t.allTenants && c.Tenant != "" })
}

type toolset struct {
	sched     *scheduler.Scheduler
	cfg       *Config
	log       *slog.Logger
	budget    *cpubudget.Budget
	redact    *redactor
	console   *consoleReader
	history   *statsHistory
	proposals *proposalStore
	analyzer  *ruleBasedAnalyzer
	planner   *proposalPlanner
	reviewer  *proposalReviewer
}

func (ts *toolset) call(ctx context.Context, c Caller, name string, input json.RawMessage) (result json.RawMessage, err error) {
	defer func() {
		switch cause := recover(); cause {
		case nil:
		case http.ErrAbortHandler: // from a download of the console
			result, err = nil, fmt.Errorf("%s: the response was cut off; call again", name)
		default:
			ts.log.ErrorContext(ctx, "advisor tool panicked", slog.String(keyTool, name), slog.Any(keyError, cause))
			result, err = nil, fmt.Errorf("%s: internal error; see the server log", name)
		}
	}()

	all := toolsFor(c)
	i := slices.IndexFunc(all, func(t Tool) bool { return t.Name == name })
	if i < 0 {
		var names []string
		for _, t := range all {
			names = append(names, t.Name)
		}
		return nil, fmt.Errorf("unknown tool %.40q; available tools are %s: %w", name, strings.Join(names, ", "), scheduler.ErrNotFound)
	}

	if all[i].Right >= Propose {
		if err := ts.awaitLeader(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}

	ctx = throttle(ctx, ts.budget)
	out, err := all[i].call(ctx, ts, c, input)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	note, siteOnly, noteErr := ts.siteNote(ctx, c, jobOf(all[i], input))
	if siteOnly {
		out, err = withoutCounts(out), nil
	}
	if err := cmp.Or(err, noteErr); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	data, err := json.Marshal(out)
	if err != nil {
		return nil, fmt.Errorf("format result of tool %s: %w", name, err)
	}
	var tree any
	dec := json.NewDecoder(bytes.NewReader(secret.MaskOutputs(data)))
	dec.UseNumber()
	if err := dec.Decode(&tree); err != nil {
		return nil, fmt.Errorf("format result of tool %s: %w", name, err)
	}
	if note != "" {
		tree = addSiteNote(tree, note)
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err = enc.Encode(ts.redact.cleanAll(tree))
	return bytes.TrimSpace(b.Bytes()), err
}

// awaitLeader outlasts an election but not an outage, during which a write would block
// until the agent gives up.
func (ts *toolset) awaitLeader(ctx context.Context) error {
	const limit = 20 * time.Second
	probe, cancel := context.WithTimeout(forWrite(ctx), limit)
	defer cancel()
	_, err := ts.sched.StatsFor(probe)
	if err != nil && probe.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("nothing was proposed; overview shows the cause: %w", scheduler.ErrNoLeader)
	}
	return err
}

// tool creates a Tool whose input schema is derived from In. The "about" tag
// describes a field, and fields without omitzero are required.
func tool[In any](name string, right Right, about string, call func(ts *toolset, ctx context.Context, c Caller, in In) (any, error)) Tool {
	return Tool{
		Name: name, Right: right, About: about, Input: schemaOf(reflect.TypeFor[In]()),
		call: func(ctx context.Context, ts *toolset, c Caller, input json.RawMessage) (any, error) {
			var in In
			if len(input) == 0 {
				input = json.RawMessage("{}")
			}
			dec := json.NewDecoder(bytes.NewReader(input))
			dec.DisallowUnknownFields()
			if err := dec.Decode(&in); err != nil {
				return nil, fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
			}
			return call(ts, ctx, c, in)
		},
	}
}

func schemaOf(t reflect.Type) json.RawMessage {
	properties, required := make(map[string]any), []string{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if options == "" {
			required = append(required, name)
		}
		p := map[string]any{"type": "string"}
		switch f.Type {
		case reflect.TypeFor[int]():
			p["type"] = "integer"
		case reflect.TypeFor[bool](), reflect.TypeFor[*bool]():
			p["type"] = "boolean"
		case reflect.TypeFor[json.RawMessage](), reflect.TypeFor[map[string]string]():
			p["type"] = "object"
		case reflect.TypeFor[[]string](), reflect.TypeFor[[]scheduler.RunID]():
			p = map[string]any{"type": "array", "items": p}
		case reflect.TypeFor[time.Time]():
			p["format"] = "date-time"
		}
		if about := f.Tag.Get("about"); about != "" {
			p["description"] = about
		}
		properties[name] = p
	}

	schema := map[string]any{"type": "object", "properties": properties, "additionalProperties": false}
	if len(required) > 0 {
		schema["required"] = required
	}
	data, err := json.Marshal(schema)
	if err != nil {
		panic(fmt.Sprintf("ai: encode JSON schema of %v: %v", t, err)) // unreachable: the schema holds only basic types
	}
	return data
}

// allTools lists every tool. It is sent with model requests, so a test limits its size.
var allTools = slices.Concat(readTools, proposalTools)
