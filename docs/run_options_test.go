package docs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// With -update, this test regenerates the page's first table.
func TestRunOptions_MatchTable(t *testing.T) {
	const page, rule = "reference/run-options.md", "| --- | --- | --- |"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(text), rule)
	_, after, _ := strings.Cut(rest, "\n\n")

	var rows strings.Builder
	for _, f := range runspec.AllFields {
		example, err := json.Marshal(f.Example)
		if err != nil {
			t.Fatal(err)
		}
		meaning := f.Description
		if len(f.Choices) > 0 {
			meaning += " One of `" + strings.Join(f.Choices, "`, `") + "`."
		}
		if f.Check(runspec.OnTask) != nil {
			meaning += " Not for tasks."
		}
		if f.Check(runspec.OnRun) != nil {
			meaning += " Only for tasks."
		} else if f.Check(runspec.OnSchedule) != nil {
			meaning += " Not for schedules."
		}
		fmt.Fprintf(&rows, "\n| `%s` | `%s` | %s |", f.Name, strings.Trim(string(example), `"`), meaning)
	}
	golden.Check(t, page, before+rule+rows.String()+"\n\n"+after)
}
