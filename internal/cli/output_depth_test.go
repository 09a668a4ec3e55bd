package cli_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
)

func TestJSON_DeepInputIsNotIndented(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("runs show --json "+sh.run("runs enqueue any [[1]]", 0), 0, `\n  "input": \[\n    \[\n`)

		deep := strings.Repeat("[", 1000) + strings.Repeat("]", 1000)
		out := sh.run("runs show --json "+sh.run("runs enqueue any "+deep, 0), 0)
		if !json.Valid([]byte(out)) || !strings.Contains(out, deep) {
			t.Errorf("got %d bytes, want valid JSON with the input on one line", len(out))
		}
	}, scheduler.WithTasks("any"))
}
