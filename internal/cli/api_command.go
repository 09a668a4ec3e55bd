package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

// An apiCommand describes a CLI command that calls one HTTP route. Positional
// arguments fill the route's path wildcards first, and then the fields named in
// argFields. The other query parameters and body fields become flags.
type apiCommand struct {
	use, route string
	short      string // default: the route's summary
	example    string
	argFields  []string
	hidden     []string      // fields that get no flag
	required   []string      // flags that must be given
	runIDFlag  string        // field whose values are run IDs, which may be abbreviated
	idempotent bool          // adds --idempotency-key
	blocks     bool          // the command waits or streams, so it has no --watch
	confirm    string        // confirmation prompt; a format string for the first argument
	renderer   tableRenderer // default: all fields

	// run, if set, replaces sending the request and printing the response. It
	// receives the arguments that remain.
	run func(ctx context.Context, r *apiRequest, args []string) error
}

func (a *app) buildCommand(c apiCommand) *cobra.Command {
	method, path, _ := strings.Cut(c.route, " ")
	summary, flags := a.spec.operation(method, path)
	header := http.Header{}
	if c.renderer == nil {
		c.renderer = details()
	}

	cmd := cmdline.NewCommand(c.use, cmp.Or(c.short, summary), func(ctx context.Context, args []string) error {
		r := &apiRequest{method: method, path: path, query: url.Values{}, header: header.Clone()}
		rest, err := a.fillPath(ctx, r, args)
		if err != nil {
			return err
		}
		if err := a.resolveRunIDFlag(ctx, flags, c.runIDFlag, r.method != http.MethodGet); err != nil {
			return err
		}
		if err := a.fillFields(r, flags, c.argFields, rest); err != nil {
			return err
		}
		if c.route == enqueueRoute {
			a.warnOfFalseSwitches(r, flags)
		}
		if c.confirm != "" {
			if err := a.confirm(ctx, fmt.Sprintf(c.confirm, args[0])); err != nil {
				return err
			}
		}
		if c.run != nil {
			return c.run(ctx, r, rest)
		}
		return a.callAndPrint(ctx, r, c.renderer)
	})
	cmd.Example = c.example

	for _, f := range flags {
		if !slices.Contains(c.argFields, f.field) && !slices.Contains(c.hidden, f.field) {
			f.register(cmd)
		}
	}
	for _, name := range c.required {
		_ = cmd.MarkFlagRequired(name) // the flag exists
	}
	if c.idempotent {
		cmd.Flags().Func("idempotency-key", "unique `string` that makes the command safe to repeat", func(key string) error {
			if key == "" {
				return errors.New("must not be empty")
			}
			header.Set("Idempotency-Key", key)
			return nil
		})
	}
	if method == http.MethodGet && !c.blocks {
		a.addWatchFlag(cmd)
	}
	cmd.ValidArgsFunction = a.completeName
	return cmd
}

// fillPath fills r's path wildcards from the leading arguments and returns the rest.
func (a *app) fillPath(ctx context.Context, r *apiRequest, args []string) (rest []string, err error) {
	segments := strings.Split(r.path, "/")
	for i, segment := range segments {
		if !strings.HasPrefix(segment, "{") {
			continue
		}
		name := args[0]
		if segments[i-1] == "runs" {
			if name, err = a.resolveRunID(ctx, name, r.method != http.MethodGet); err != nil {
				return nil, err
			}
		}
		segments[i], args = escapeSegment(name), args[1:]
	}
	r.path = strings.Join(segments, "/")
	return args, nil
}

// escapeSegment escapes dots too, because the name ".." would address another route.
func escapeSegment(name string) string { return strings.ReplaceAll(url.PathEscape(name), ".", "%2E") }

// resolveRunIDFlag expands abbreviated run IDs in the flag that sets the named request
// field. Empty values and JSON arrays are left for fillFields to reject or parse.
func (a *app) resolveRunIDFlag(ctx context.Context, flags []*apiFlag, field string, forWrite bool) (err error) {
	for _, f := range flags {
		for i, text := range f.rawValues {
			if f.field != field || text == "" || strings.HasPrefix(text, "[") {
				continue
			}
			if f.rawValues[i], err = a.resolveRunID(ctx, text, forWrite); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *app) fillFields(r *apiRequest, flags []*apiFlag, argFields, args []string) error {
	body := make(map[string]any)
	for _, f := range flags {
		if i := slices.Index(argFields, f.field); i >= 0 && i < len(args) {
			f.rawValues = args[i : i+1]
		}
		if len(f.rawValues) == 0 {
			continue
		}
		if err := f.apply(r, body, a.Stdin); err != nil {
			return err
		}
	}
	if r.method != http.MethodGet {
		r.body = body
	}
	return nil
}

// fields returns the JSON body of a write request, as created by fillFields.
func (r *apiRequest) fields() map[string]any { return r.body.(map[string]any) }

func (a *app) callAndPrint(ctx context.Context, r *apiRequest, renderer tableRenderer) error {
	doc := json.RawMessage("{}")
	if err := a.client.call(ctx, r, &doc); err != nil {
		return err
	}
	if more := jsonField(doc, "more"); more != nil {
		defer a.notef("The list is truncated. Continue with --from %s", more)
	}
	return a.print(doc, renderer)
}

// completionSources maps an argument's name to the route that lists its values and
// the field that holds them.
var completionSources = map[string]struct{ route, field string }{
	"RUN": {"runs", "id"}, "TASK": {"tasks", "task"}, "SCHEDULE": {"schedules", "id"}, "QUEUE": {"queues", "name"}, "NODE": {"nodes", "id"},
	"SITE": {"sites", "node"},
}

// completeName completes an argument with names from the server. It omits names
// that a completion script could expand as shell code.
func (a *app) completeName(cmd *cobra.Command, args []string, prefix string) (names []string, _ cobra.ShellCompDirective) {
	params := append(strings.Fields(cmd.Use)[1:], "")
	source, ok := completionSources[strings.Trim(params[min(len(args), len(params)-1)], "[].")]

	ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
	defer cancel()
	var query url.Values
	if source.route == "schedules" {
		query = url.Values{"prefix": {prefix}, "limit": {"500"}, "last": {"1"}}
	}
	var doc json.RawMessage
	if ok && a.client.call(ctx, newGetRequest(source.route, query), &doc) == nil {
		for _, item := range jsonElements(jsonField(doc, source.route)) {
			if name := formatCell(jsonField(item, source.field)); strings.HasPrefix(name, prefix) && !strings.ContainsAny(name, "$`()") {
				names = append(names, cmdline.EscapeControls(name))
			}
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
