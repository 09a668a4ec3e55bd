package console_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLint_GroupsSharedFindings(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for i := range 7 {
			trigger := scheduler.Cron(fmt.Sprintf("%d 2 * 3 *", i), scheduler.Zone("Europe/Berlin"))
			apitest.NoError(w.T, w.s.Schedule(w.Context(), fmt.Sprint("s", i), trigger, greet.With("", scheduler.ForTenant([]string{"acme", "zeta"}[i/5]))))
		}
		for i := range 5 { // these warnings differ
			apitest.NoError(w.T, w.s.Schedule(w.Context(), fmt.Sprint("t", i), scheduler.AfterAll(fmt.Sprint("missing", i)), greet.With("")))
		}
		lint := func(path string) (got []string) {
			var out console.Findings
			w.mustDo(&out, "GET "+path, "")
			for _, f := range out.Findings {
				got = append(got, fmt.Sprint(f.Schedule, " ", f.Schedules, *cmp.Or(f.Examples, new([]string))))
			}
			return got
		}

		apitest.WantEqual(w.T, "ungrouped findings", len(lint("lint")), 12)
		apitest.WantEqual(w.T, "grouped", lint("lint?group=true"), []string{"t0 0 []", "t1 0 []", "t2 0 []", "t3 0 []", "t4 0 []", "s0 7 [s0 s1 s2 s3 s4]"})

		for limit, want := range map[int]int{4: 0, 6: 1} {
			var page console.Schedules
			w.mustDo(&page, fmt.Sprint("GET schedules?limit=", limit), "")
			apitest.WantEqual(w.T, "shared findings", len(page.SharedFindings), want)
			apitest.WantEqual(w.T, "marked in the row", page.Schedules[0].Findings[0].Shared, want > 0)
		}

		w.h = console.New(w.s, console.Config{Scope: acmeScope})
		apitest.WantEqual(w.T, "in scope", lint("lint?group=true"), []string{"s0 5 [s0 s1 s2 s3 s4]"})
	})
}
