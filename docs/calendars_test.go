package docs_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
)

func Example_workingDays() {
	feed := []byte(`BEGIN:VCALENDAR
BEGIN:VEVENT
SUMMARY:假期
DTSTART;VALUE=DATE:20310502
END:VEVENT
BEGIN:VEVENT
SUMMARY:补班
DTSTART;VALUE=DATE:20310504
END:VEVENT
END:VCALENDAR`)

	holidays := scheduler.ICSEvents(feed, scheduler.ICSFilter{Skip: []string{"补班"}})
	workdays := scheduler.ICSEvents(feed, scheduler.ICSFilter{Match: []string{"补班"}})
	trigger := scheduler.Cron("0 9 * * MON-FRI", scheduler.Zone("Asia/Shanghai"),
		scheduler.Except(holidays), scheduler.WorkingDays(workdays))

	ticks, err := trigger.Next(time.Date(2031, 5, 1, 0, 0, 0, 0, time.UTC), 3)
	if err != nil {
		log.Fatal(err)
	}
	for _, tick := range ticks {
		fmt.Println(tick.Format("Mon Jan 2"))
	}
	// Output:
	// Thu May 1
	// Sun May 4
	// Mon May 5
}

func Example_strictScheduleFiles() {
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithScheduleFile("testdata/schedules.yaml"),
		scheduler.WithStrictScheduleFiles(), // fail Start if the file is rejected
	)
	if err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(context.Background())
	fmt.Println(s.Start(context.Background()))
	// Output: <nil>
}

func Example_calendarInCode() {
	ctx := context.Background()
	cleanUp := func(context.Context) error { return nil }
	dir, err := os.MkdirTemp("", "calendars")
	if err != nil {
		log.Fatal(err)
	}

	holidays := scheduler.Days("2031-12-25", "2031-12-26")
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithCalendar("holidays", holidays),
		scheduler.WithCron("clean-up", "0 3 * * *", cleanUp, scheduler.Except(scheduler.NamedCalendar("holidays"))),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	defer s.Shutdown(ctx)

	fmt.Println(s.Calendars(ctx))
	// Output: [holidays] <nil>
}
