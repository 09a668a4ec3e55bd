package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

func ExampleScheduler_FindSchedules() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	for _, tenant := range []string{"acme", "globex"} {
		call := SendEmail.With(Email{To: "team@example.com"}, scheduler.ForTenant(tenant))
		if err := s.Schedule(ctx, "digest/"+tenant, scheduler.Cron("@yearly"), call); err != nil {
			log.Fatal(err)
		}
	}

	page := scheduler.ScheduleFilter{Tenants: []string{"acme"}, Limit: 100}
	for sc, err := range s.FindSchedules(ctx, page) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(sc.ID)
		page.After = sc.ID // the next page continues here
	}

	counts, err := s.PauseSchedules(ctx, scheduler.ScheduleFilter{Prefix: "digest/"})
	fmt.Println(counts.Changed, err)
	// Output:
	// digest/acme
	// 2 <nil>
}
