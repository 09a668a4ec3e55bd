package store_test

import (
	"os"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/store"
)

// Each paragraph of testdata/causes.txt is errors that have one cause, and no two paragraphs have the same one. A cause
// is kept in filters, records and on disk: if the line above a paragraph changes, it means another failure from then on.
func TestCauseOf_is_the_same_for_failures_that_are_alike(t *testing.T) {
	const file = "testdata/causes.txt"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	seen := make(map[store.Cause]string)
	var got []string
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		cause := store.CauseOf("billing.charge", lines[1])
		got = append(got, strings.Join(append([]string{"# " + cause.String()}, lines[1:]...), "\n"))
		for _, line := range lines[1:] {
			if c := store.CauseOf("billing.charge", line); c != cause {
				t.Errorf("%q has another cause than %q", line, lines[1])
			}
		}
		if other, taken := seen[cause]; taken {
			t.Errorf("%q has the cause of %q", lines[1], other)
		}
		seen[cause] = lines[1]
	}
	golden.Check(t, file, strings.Join(got, "\n\n")+"\n")
}

func TestCauseOf_tells_tasks_apart_and_reads_the_first_line_alone(t *testing.T) {
	a, b := store.CauseOf("a", "broken"), store.CauseOf("b", "broken")
	if a == b {
		t.Error("two tasks have one cause")
	}
	if c := store.CauseOf("a", "broken\ngoroutine 7 [running]:"); c != a {
		t.Error("a stack changes the cause")
	}
	if c := store.CauseOf("a", ""); c != 0 || c.String() != "" {
		t.Errorf("no error has cause %v", c)
	}
}

func TestParseCause_reads_what_String_wrote(t *testing.T) {
	for _, c := range []store.Cause{0, 1, store.CauseOf("a", "broken")} {
		if got, err := store.ParseCause(c.String()); got != c || err != nil {
			t.Errorf("ParseCause(%q) = %v, %v", c, got, err)
		}
	}
	for _, text := range []string{"x", "12", "00112233445566778899", "001122334455667x"} {
		if c, err := store.ParseCause(text); err == nil {
			t.Errorf("ParseCause(%q) = %v, want an error", text, c)
		}
	}
}
