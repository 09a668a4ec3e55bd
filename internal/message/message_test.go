package message

import (
	"strings"
	"testing"
)

func TestDisplay_RewordsPersistedStrings(t *testing.T) {
	for stored, want := range map[string]string{
		"it was made up":              "catch-up for a missed tick",
		"canceled: its run has ended": "canceled: the parent run finished",
		`skipped: step "ok" expired: signal "ok" did not come in time`:                    `skipped: step "ok" expired: timed out waiting for signal "ok"`,
		`no stock; step "refund" failed: the time for all its attempts and steps is over`: `no stock; step "refund" failed: total timeout exceeded`,
		"it was backfilled; it was skipped before: an earlier run has not ended":          "backfilled, originally skipped: an earlier run had not finished",
	} {
		if got := Display(stored); got != want {
			t.Errorf("Display(%q) = %q, want %q", stored, got, want)
		}
	}
}

func TestDisplay_LeavesOtherTextUnchanged(t *testing.T) {
	for _, text := range []string{
		"",
		"invoice rejected because it was made up",
		"canceled: 100%d off",
		"step without a colon",
		"signal did not come in time",
		strings.Repeat("canceled: ", 10000),
	} {
		if got := Display(text); got != text {
			t.Errorf("Display(%q) = %q, want it unchanged", text, got)
		}
	}
}

func TestDisplay_ReachesEveryForm(t *testing.T) {
	fill := strings.NewReplacer("%s", "x", "%v", "x").Replace
	for _, form := range displayForms {
		if got, want := Display(fill(form.stored)), fill(form.display); got != want {
			t.Errorf("Display(%q) = %q, want %q", fill(form.stored), got, want)
		}
	}
}

func TestRejection_RewordsEveryFormAndPreservesValues(t *testing.T) {
	fill := strings.NewReplacer("%s", `"100%s"`).Replace
	for _, form := range rejectionForms {
		if got, want := Rejection(fill(form.stored)), fill(form.display); got != want {
			t.Errorf("Rejection(%q) = %q, want %q", fill(form.stored), got, want)
		}
	}
	const other = "queue name is empty"
	if got := Rejection(other); got != other {
		t.Errorf("Rejection(%q) = %q, want it unchanged", other, got)
	}
}
