package commandfile_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse_EmptyKeysAndLimits(t *testing.T) {
	const command, valid = "commands:\n  - task: a\n    shell: id\n", "<nil>"
	for text, want := range map[string]string{
		"commands:\n# - task: a\n":                                  valid,
		"variables:\nqueues:\ntenants:\n" + command:                 valid,
		"tenants:\n  free:\n    # limit: 1\n  acme: {like: free}\n": valid,
		"tenants:\n  free:\n    max_uses:\n      # gpu: 1\n":        valid,
		"queues:\n  a: &base {limit: '5'}\n  b: {<<: *base}\n":      valid,
		command + "    env:\n      # A: b\n":                        valid,
		command + "    uses:\n      # gpu: 1\n":                     valid,
		command + "    timeout:\n      # 1m\n":                      "line 4: missing value",
		command + "    user:\n      # nobody\n":                     "line 4: missing value",
		command + "    env:\n    dir: /\n":                          "line 4: missing value",
		"queues:\n  a:\n    limit:\n    # 5\n":                      "line 3: missing value",
		"---\n# nothing\n":                                          `"commands: []"`,
		"prune: true\n":                                             `"commands: []"`,
		"prune: true\ncommands: []\n":                               valid,
		"prune: true\ncommands:\n# - task: a\n":                     valid,
		"prune: true\ntenants: []\n":                                valid,
		"prune: true\ntenants:\n# free: {}\n":                       valid,
		"# nothing\n":                                               `"commands: []"`,
		"commands:\n":                                               `"commands: []"`,
		command + "queues:":                                         `line 4: the file ends at "queues:"`,
		"queues:\n  a: {limt: 1}\n":                                 `line 2: queue "a": unknown field "limt"; did you mean "limit"?`,
		"queues:\n  a: {limit: 1.5}\n":                              "limit: want a whole number",
		"queues:\n  a: {rate: 5}\n":                                 "rate: want the fields burst, n, per",
		"queues:\n  a: {rate: {n: 1, per: 5}}\n":                    `line 2: queue "a": rate: per`,
		"queues:\n  - name: a\n":                                    "line 2: unexpected seq",
	} {
		if _, err := load(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
