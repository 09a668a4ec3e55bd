package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/escapement-go/scheduler"
)

// An inputValidator is a decoded API request that needs further validation. Its
// validate method rejects values that the handler would otherwise silently ignore.
type inputValidator interface{ validate() error }

func (in *enqueueInput) validate() error { return in.Body.validate("") }

func (in *enqueueManyInput) validate() error {
	for i := range in.Body.Runs {
		if err := in.Body.Runs[i].validate(fmt.Sprintf("runs[%d].", i)); err != nil {
			return err
		}
	}
	return nil
}

// validate checks one enqueue request. prefix is its path in the request body.
func (req *enqueueRequest) validate(prefix string) error {
	switch {
	case req.Task != "" && req.Name != "":
		return invalidField(prefix+"name", "is an alias of task; set only one")
	case req.Input != nil && req.Payload != nil:
		return invalidField(prefix+"payload", "is an alias of input; set only one")
	case !req.At.IsZero() && req.In != "":
		return invalidField(prefix+"in", "cannot be combined with at")
	case req.Debounce == "" && req.DebounceDelay != "":
		return invalidField(prefix+"debounce_delay", "requires debounce")
	}
	_, err := req.parseOptions(prefix)
	return cmp.Or(err, checkUnmasked(prefix+"input", req.Input), checkUnmasked(prefix+"payload", req.Payload))
}

func (in *signalInput) validate() error { return checkUnmasked("value", in.Value) }

// checkNewNames applies checkNewName to the name of a queue or tenant
// that the request would create. Existing names stay valid.
func (req *enqueueRequest) checkNewNames(ctx context.Context, sched *scheduler.Scheduler, prefix string) error {
	queue, tenant := checkNewName(prefix+"queue", req.Queue), checkNewName(prefix+"tenant", req.Tenant)
	if queue == nil && tenant == nil {
		return nil
	}

	stats, err := sched.Stats(scheduler.Linearizable(ctx))
	if err != nil {
		return err
	}
	defaults := enqueueRequest{Task: req.Task, Name: req.Name}
	if err := defaults.applyDefaults(ctx, sched); err != nil {
		return err
	}
	if req.Queue == defaults.Queue || slices.ContainsFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == req.Queue }) {
		queue = nil
	}
	if req.Tenant == defaults.Tenant || slices.ContainsFunc(stats.Tenants, func(t scheduler.TenantStats) bool { return t.Name == req.Tenant }) {
		tenant = nil
	}
	return cmp.Or(queue, tenant)
}

func (in *bulkActionInput) validate() error {
	b := &in.Body
	return cmp.Or(checkNonNegative("first", b.First), checkNonNegative("rate", b.Rate), checkNonNegative("count", b.Count))
}

func (in *runsQuery) validate() error {
	if len(in.ID) > 0 && !in.isEmpty() {
		return invalid("parameter \"id\" cannot be combined with other filters")
	}
	return nil
}

func (in *runCountsQuery) validate() error {
	for _, field := range in.By {
		if !slices.Contains(groupByFields, field) {
			return invalid("parameter \"by\" must be one of %s, got %q", strings.Join(groupByFields, ", "), field)
		}
	}
	return nil
}

func (in *triggerPreviewInput) validate() error {
	t := &in.Body
	if countTrue(t.Cron != "", t.Every != "", t.After != "", len(t.Times) > 0) > 1 {
		return invalid("set only one of the trigger fields cron, every, after and times")
	}
	return checkNonNegative("ticks", t.N)
}

func (in *setCalendarInput) validate() error {
	for i, p := range in.Body.Except {
		if countTrue(len(p.Days) > 0, p.ICS != "", p.Window != "" || p.Length != "", !p.From.IsZero() || !p.To.IsZero()) > 1 {
			return invalidField(fmt.Sprintf("except[%d]", i), "a calendar entry must set only one of: days, ics, window and length, or from and to")
		}
	}
	return nil
}

// checkNewNames applies checkNewName to the names that a schedule change
// introduces. Existing names stay valid.
func checkNewNames(before, after Target) error {
	for _, name := range []struct{ field, before, after string }{
		{"id", before.Schedule, after.Schedule}, {"queue", before.Queue, after.Queue}, {"tenant", before.Tenant, after.Tenant},
	} {
		if err := checkNewName(name.field, name.after); err != nil && name.after != name.before {
			return err
		}
	}
	return nil
}

// checkNewName rejects a name with surrounding whitespace. "default " would create
// a look-alike queue without the original's limits. It also rejects the names that
// browsers and proxies remove from a URL's path, even if they are escaped.
func checkNewName(field, name string) error {
	if name != strings.TrimSpace(name) {
		return invalidField(field, "must not start or end with whitespace, got %.80q", name)
	}
	if name == "/" || name == "." || name == ".." {
		return invalidField(field, "must not be %q, which no link can address", name)
	}
	return nil
}

func checkNonNegative(field string, n int) error {
	if n < 0 {
		return invalidField(field, "must not be negative, got %d", n)
	}
	return nil
}

func countTrue(conditions ...bool) (n int) {
	for _, c := range conditions {
		if c {
			n++
		}
	}
	return n
}

// An ifMatchChecker is a decoded API request that can check the If-Match header
// against the current version of the resource it changes.
type ifMatchChecker interface {
	checkVersion(*apiHandlers, *apiRequest) error
}

// checkPreconditions evaluates the conditional headers of a write. A condition
// that the route cannot evaluate is an error: the client relies on it to prevent
// a lost update.
func checkPreconditions(q *apiRequest, v *apiHandlers, in any) error {
	if q.route.method == http.MethodGet {
		return nil
	}
	_, upsert := in.(*upsertScheduleInput) // its handler evaluates both headers
	if tag := q.http.Header.Get("If-None-Match"); tag != "" && (!upsert || tag != "*") {
		return invalid("header If-None-Match is supported only on GET requests, or with the value * when creating a schedule with POST")
	}
	if tag := q.http.Header.Get("If-Match"); tag == "" || tag == "*" || upsert {
		return nil
	}
	if resource, ok := in.(ifMatchChecker); ok {
		return resource.checkVersion(v, q)
	}
	return invalid("header If-Match is not supported by %s %s", q.route.method, q.route.path)
}

// isValidName reports whether the scheduler can store text as a name.
func isValidName(text string) bool {
	return len(text) <= 255 && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}
