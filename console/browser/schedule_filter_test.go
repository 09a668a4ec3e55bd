package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestSchedules_PageFilterAndPause(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("remind"))
	for i := range 130 {
		call := scheduler.NewJob[int]("remind").With(i, scheduler.ForTenant(fmt.Sprint("shop", i/10)))
		if err := s.Schedule(t.Context(), fmt.Sprintf("reminder-%03d", i), scheduler.Cron("@yearly"), call); err != nil {
			t.Fatal(err)
		}
	}
	p := open(t, address)
	p.visit("schedules")
	p.waitForText("130 schedules. 100 on this page.")
	p.press("Next page")
	p.waitForText("Tenant · shop12")

	eval[any](p, `document.querySelector('[aria-label=Tenant]').focus()`)
	p.typeKeys("shop3")
	p.waitForText("10 schedules.")
	p.press("Pause all …")
	p.press("Pause 10 schedules")
	p.waitForText("10 schedules paused")

	eval[any](p, `document.body.dispatchEvent(new KeyboardEvent('keydown', {key: 'k', ctrlKey: true, bubbles: true}))`)
	p.waitFor(`document.activeElement.role === 'combobox'`, "the palette")
	p.typeKeys("der-125")
	p.waitForText("Run reminder-125 now")

	unlimited := eval[[]string](p, `performance.getEntriesByType('resource').map(r => r.name).filter(url => /v1\/schedules($|\?(?!.*limit=))/.test(url))`)
	if len(unlimited) > 0 {
		t.Errorf("the console requested all schedules: %q", unlimited)
	}
}

func TestSchedules_ShowSharedFindingOnce(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("remind"))
	for i := range 11 {
		expr := []string{"* 9 1 1 *", "0 9 31 * *"}[i/6]
		if err := s.Schedule(t.Context(), fmt.Sprintf("reminder-%02d", i), scheduler.Cron(expr), scheduler.NewJob[int]("remind").With(i)); err != nil {
			t.Fatal(err)
		}
	}
	p := open(t, address)
	p.visit("schedules")
	p.waitForText("Shared by 6 schedules on this page.")
	p.waitForText("Shared by 5 schedules on this page.")
	if n := strings.Count(p.text(), "set the minute to 0"); n != 1 {
		t.Errorf("the finding appears %d times, want once", n)
	}
}
