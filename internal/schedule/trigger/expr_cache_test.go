package trigger_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

func TestExprCache_ChangesNoResult(t *testing.T) {
	start := time.Date(2026, 3, 28, 0, 0, 0, 0, time.UTC) // the day before clocks change in Berlin
	var triggers []*store.Trigger
	for _, expr := range []string{"30 2 * * *", "0 9 * * THU", "H 2 * * THU", "H(0-29) H * * *", "@every 90m", "@daily", "TZ=Asia/Hong_Kong 0 9 * * *", "0 0 30 2 *"} {
		for _, change := range []func(*store.Trigger){
			func(*store.Trigger) {},
			func(t *store.Trigger) { t.Zone = "Asia/Tokyo" },
			func(t *store.Trigger) { t.DST = 1 },
			func(t *store.Trigger) { t.DST = 2 },
			func(t *store.Trigger) { t.HashKey = "one" },
			func(t *store.Trigger) { t.HashKey = "another" },
			func(t *store.Trigger) { t.From = start.Add(30 * time.Hour).UnixNano() },
			func(t *store.Trigger) { t.Until = start.Add(30 * time.Hour).UnixNano() },
			func(t *store.Trigger) { t.Except = []store.Exclusion{{Days: []int32{trigger.DayOf(start) + 1}}} },
		} {
			def := cronTrigger(expr, "Europe/Berlin")
			change(def)
			triggers = append(triggers, def)
		}
	}

	check := func(t *testing.T) {
		t.Helper()
		var cache trigger.ExprCache
		for after := start; after.Before(start.Add(72 * time.Hour)); after = after.Add(5*time.Hour + 30*time.Minute) {
			for _, def := range triggers {
				for _, id := range []string{"a", "b"} {
					cached := compile(t, def, trigger.CompileDependencies{ID: id, Exprs: &cache})
					alone := compile(t, def, trigger.CompileDependencies{ID: id})
					for _, at := range []int64{after.UnixNano() - 1, after.UnixNano(), after.UnixNano() + 1} {
						if got, want := cached.Next(at), alone.Next(at); got != want {
							t.Fatalf("schedule %s with %+v: Next(%d) = %d, want %d", id, def, at, got, want)
						}
					}
				}
			}
		}
	}
	t.Run("all fit", check)
	t.Run("evictions", func(t *testing.T) {
		t.Cleanup(threshold.Shrink(func(int) int { return 1 }))
		check(t)
	})
}

func TestExprCache_ParsesOnce(t *testing.T) {
	var cache trigger.ExprCache
	for expr, want := range map[string]bool{"0 9 * * THU": true, "@hourly": true, "H 9 * * THU": false} {
		a := compile(t, cronTrigger(expr, ""), trigger.CompileDependencies{ID: "a", Exprs: &cache})
		b := compile(t, cronTrigger(expr, ""), trigger.CompileDependencies{ID: "b", Exprs: &cache})
		if got := a.Cron() == b.Cron(); got != want {
			t.Errorf("%q is shared: %t, want %t", expr, got, want)
		}
	}
}
