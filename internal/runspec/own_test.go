package runspec_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

func parseOwn(t *testing.T, fields []byte) runspec.OptionValues {
	t.Helper()
	parsed, err := schedfile.ParseFields("fields", fields)
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Options
}

// The state machine completes a schedule's options with its own rules. For every pair of an
// option of the schedule and one of its task, they must agree with those of all interfaces.
func TestOwnForm_CompletesLikeApply(t *testing.T) {
	texts := []string{`{}`, `{"exclusive": false}`, `{"total_timeout": "none"}`, `{"uses": {"gpu": 0, "cpu": 1}}`, `{"max_backoff": "5s"}`, `{"backoff": "2h"}`, `{"attempts": 25}`}
	for _, f := range runspec.Fields {
		value, _ := json.Marshal(f.Example)
		texts = append(texts, fmt.Sprintf("{%q: %s}", f.Name, value))
	}
	var all []runspec.OptionValues
	for _, text := range texts {
		all = append(all, parseOwn(t, []byte(text)))
	}

	for i, ofSchedule := range all {
		own := ofSchedule.ApplyOwn(runspec.NoOptions("job"))
		text, err := own.MarshalOwn()
		if again := parseOwn(t, text).ApplyOwn(runspec.NoOptions("job")); err != nil || string(again.Encode()) != string(own.Encode()) {
			t.Errorf("%s is rendered as %s, %v, which differs", texts[i], text, err)
		}

		for j, ofTask := range all {
			task, _, _ := ofTask.Apply(nil, runspec.TemplateOf(&store.TaskDefaults{Task: "job"}))
			want, _, err := ofSchedule.Apply(nil, task)
			if err != nil || ofTask["broadcast"] != nil { // a conflict, or not an option of tasks
				continue
			}
			defaults := &store.TaskDefaults{Spec: task.Spec, Meta: task.Meta}
			if j == 0 {
				defaults = nil
			}
			var got runspec.RunTemplate
			got.Spec, got.Meta = defaults.Complete(own.Spec, own.Meta)
			if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(store.Spec{})); diff != "" {
				t.Errorf("schedule %s of task %s (-want +got):\n%s", texts[i], texts[j], diff)
			}
		}
	}
}
