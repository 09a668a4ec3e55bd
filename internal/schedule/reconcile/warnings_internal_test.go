package reconcile

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
)

func TestCronCheck_IsTheSameForEveryHashKey(t *testing.T) {
	now := time.Date(2031, time.March, 1, 0, 0, 0, 0, time.UTC)
	for text, want := range map[string]int{"H 9 31 * *": 1, "0 9 H(27-31) * *": 0, "0 9 31 H *": 0, "0 H(1-3) * * *": 0, "H 2 * * *": 1} {
		for _, key := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
			expr, err := cron.Parse(text, cron.WithZone("Europe/Berlin"), cron.WithDST(cron.Skip), cron.WithHashKey(key))
			if err != nil {
				t.Fatal(err)
			}
			if expr.Next(now).IsZero() { // such a schedule is rejected
				continue
			}
			if got := newCronCheck(expr, now).warnings; len(got) != want {
				t.Errorf("%s with key %s: got %v, want %d warnings", text, key, got, want)
			}
		}
	}
}

// BenchmarkCronCheck measures what warnings add to setting one schedule.
func BenchmarkCronCheck(b *testing.B) {
	now := time.Date(2031, time.March, 1, 0, 0, 0, 0, time.UTC)
	b.Run("cached", func(b *testing.B) {
		var checks cronChecks
		key := cronCheckKey{expr: "0 9 * * *", zone: "Europe/Berlin"}
		checks.put(key, 1, cronCheck{})
		for b.Loop() {
			if _, ok := checks.get(key, 1); !ok {
				b.Fatal("not cached")
			}
		}
	})
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			expr, err := cron.Parse("H 9 * * *", cron.WithZone("Europe/Berlin"), cron.WithHashKey("id"))
			if err != nil {
				b.Fatal(err)
			}
			newCronCheck(expr, now)
		}
	})
}
