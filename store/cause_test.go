package store_test

import (
	"os"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
)

// Each paragraph of testdata/causes.txt lists errors with one distinct cause.
// Causes are persisted, so the hashes in that file must never change.
func TestCauseOf_GroupsSimilarErrors(t *testing.T) {
	prereq.Fixtures(t)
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
				t.Errorf("%q and %q have different causes", line, lines[1])
			}
		}
		if other, taken := seen[cause]; taken {
			t.Errorf("%q and %q have the same cause", lines[1], other)
		}
		seen[cause] = lines[1]
	}
	golden.Check(t, file, strings.Join(got, "\n\n")+"\n")
}

func TestCauseOf_UsesTaskAndFirstLine(t *testing.T) {
	a, b := store.CauseOf("a", "broken"), store.CauseOf("b", "broken")
	if a == b {
		t.Error("different tasks have the same cause")
	}
	if c := store.CauseOf("a", "broken\ngoroutine 7 [running]:"); c != a {
		t.Error("a stack trace changed the cause")
	}
	if c := store.CauseOf("a", ""); c != 0 || c.String() != "" {
		t.Errorf("cause of an empty error = %v, want 0", c)
	}
}

func TestParseCause_RoundTrips(t *testing.T) {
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
