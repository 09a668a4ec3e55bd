package console

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/secret"
)

// filterTerm matches one name=value pair in the run filter recorded with an audit
// event. Either side may be quoted, and a truncated value may lack its closing quote.
var filterTerm = regexp.MustCompile(`("(?:\\.|[^"\\])*"|[^\s="]+)=("(?:\\.|[^"\\])*"?|\S*)`)

// redactEvent returns an event without the parts that the caller may not see.
func redactEvent(q *apiRequest, e scheduler.Event) scheduler.Event {
	// The "text" filter may quote the input of any task, so it requires ReadInput.
	e.Filter = filterTerm.ReplaceAllStringFunc(e.Filter, func(term string) string {
		name := filterTerm.FindStringSubmatch(term)[1]
		if secret.IsField(strings.TrimPrefix(strings.Trim(name, `"`), "meta.")) || name == "text" && q.authorize(ReadInput, Target{}) != nil {
			return name + "=" + masked
		}
		return maskText(term)
	})

	// Redact a signal's value under two task names: the receiving run's, and the
	// signal's own (e.Detail), which is the task of the step that returns the value.
	value := json.RawMessage(e.Value)
	for _, task := range []string{e.Task, e.Detail} {
		if len(value) > 0 {
			_, value = q.payloads(&scheduler.Run{Task: task, Queue: e.Queue, Tenant: e.Tenant, Schedule: e.Schedule, Result: value})
		}
	}
	if e.Value = ""; json.Valid(value) {
		e.Value = string(value)
	}
	e.Detail = maskText(e.Detail)
	return e
}
