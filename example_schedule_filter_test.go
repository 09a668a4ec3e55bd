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

func ExampleScheduler_UndoSchedules() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	call := SendEmail.With(Email{To: "team@example.com"})
	if err := s.Schedule(ctx, "digest/acme", scheduler.Cron("@yearly"), call); err != nil {
		log.Fatal(err)
	}
	if err := s.Schedule(ctx, "digest/globex", scheduler.Cron("@yearly"), call, scheduler.Paused()); err != nil {
		log.Fatal(err)
	}

	incident := scheduler.NewRunID()
	_, err := s.PauseSchedules(scheduler.AsOperation(ctx, incident), scheduler.ScheduleFilter{Prefix: "digest/"})
	if err != nil {
		log.Fatal(err)
	}
	counts, err := s.UndoSchedules(ctx, incident) // a customer who had opted out stays paused
	fmt.Println(counts.Changed, err)
	// Output: 1 <nil>
}
