// Package golden compares test output with files in testdata. The -update flag
// rewrites them; review the diff before committing.
package golden

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Update reports whether golden files should be rewritten.
var Update = flag.Bool("update", false, "write the golden files")

// FrozenLevel is the newest format level that a release has written. See "Freezing a
// format level" in [docs/releasing.md].
//
// [docs/releasing.md]: https://github.com/escapement-go/scheduler/blob/main/docs/releasing.md
const FrozenLevel = 9

// UpdatesLevel reports whether the golden files of a format level should be rewritten.
// Those of a frozen level never are.
func UpdatesLevel(level int) bool { return *Update && level > FrozenLevel }

// Check compares got with the contents of file.
func Check(tb testing.TB, file, got string) {
	tb.Helper()
	if *Update {
		if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
			tb.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); diff != "" {
		tb.Errorf("%s (-want +got):\n%s", file, diff)
	}
}

// Play runs each golden script file that matches pattern. A line starting with "> "
// is a command, followed by its expected output. "#" starts a comment.
//
// Play calls begin once per script to get a function that executes a command. That
// function must write the command's output to out.
func Play(t *testing.T, pattern string, begin func(t *testing.T, out *strings.Builder) (do func(words []string) error)) {
	t.Helper()
	files, err := filepath.Glob(pattern) //nolint:forbidigo // the whole path is a pattern
	if err != nil || len(files) == 0 {
		t.Fatalf("no script files match the pattern (error: %v)", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			out := new(strings.Builder)
			do := begin(t, out)
			for line := range strings.Lines(string(script)) {
				command, isCommand := strings.CutPrefix(line, "> ")
				if isCommand || strings.HasPrefix(line, "#") || strings.TrimSpace(line) == "" {
					out.WriteString(line)
				}
				if !isCommand {
					continue
				}
				if err := do(strings.Fields(command)); err != nil {
					t.Fatalf("script command %s failed: %v; output so far:\n%s", strings.TrimSpace(line), err, out)
				}
			}

			Check(t, file, out.String())
		})
	}
}
