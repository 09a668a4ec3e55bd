package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"

	"github.com/escapement-go/scheduler"
)

func ExampleSchedulesOf() {
	ctx := context.Background()
	reminder := scheduler.NewJob[string]("reminder")
	s, err := scheduler.New(scheduler.WithTasks(reminder.Name()), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
	if err == nil {
		err = s.Start(ctx)
	}
	if err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	schedules := scheduler.SchedulesOf(s) // or a remote client
	for _, zone := range []string{"Asia/Tokyo", "Asia/Tokyo", "Europe/Paris", "Mars/Base"} {
		spec := scheduler.ScheduleSpec{ID: "reminder-42", When: scheduler.Cron("0 8 * * *", scheduler.Zone(zone)), Call: reminder.With("42")}
		results, err := schedules.SetEach(ctx, []scheduler.ScheduleSpec{spec})
		if err != nil {
			log.Print(err)
			return
		}
		fmt.Println(zone, results[0].Outcome)
	}
	// Output:
	// Asia/Tokyo created
	// Asia/Tokyo unchanged
	// Europe/Paris updated
	// Mars/Base failed
}
