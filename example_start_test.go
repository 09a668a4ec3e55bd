package scheduler_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleWithCron() {
	ctx := context.Background()
	cleaned := make(chan bool)
	s := begin(
		scheduler.WithCron("clean-up", "0 3 * * *", func(context.Context) error {
			close(cleaned)
			return nil
		}, scheduler.Timeout(time.Minute)),
	)
	defer s.Shutdown(ctx)
	_, err := s.RunNow(ctx, "clean-up") // instead of waiting until 03:00
	<-cleaned
	fmt.Println("cleaned,", err)
	// Output: cleaned, <nil>
}

func ExampleWithBackups() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	s := begin(
		scheduler.WithDataDir(filepath.Join(dir, "data")),
		scheduler.WithBackups(filepath.Join(dir, "backups"), time.Hour, 48), // retain two days; use a separate disk in production
	)
	backup := s.Health(ctx).Backup
	for ; backup.File == ""; backup = s.Health(ctx).Backup { // the first backup starts immediately
		time.Sleep(time.Millisecond)
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}

	// Restore into a new directory. The zero time selects the latest state.
	err = scheduler.RestoreAt(filepath.Join(dir, "restored"), filepath.Join(dir, "backups"), time.Time{}, "")
	fmt.Println("restored,", err)
	// Output: restored, <nil>
}

func ExampleScheduler_Export() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	s := begin(
		scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithBackups(filepath.Join(dir, "backups"), time.Hour, 48),
		scheduler.WithHandler(SendEmail, send),
	)
	defer s.Shutdown(ctx)
	for s.Health(ctx).Backup.Since.IsZero() { // wait for archiving to begin
		time.Sleep(time.Millisecond)
	}

	incident := time.Now()
	run, err := SendEmail.Enqueue(ctx, s, Email{To: "ann@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := run.Wait(ctx); err != nil {
		log.Fatal(err)
	}
	var file bytes.Buffer // input for schedulertest.Replay
	err = s.Export(ctx, &file, incident, time.Time{})
	fmt.Println(file.Len() > 0, err)
	// Output: true <nil>
}

func ExampleScheduler_At() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	s := begin(
		scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithBackups(filepath.Join(dir, "backups"), time.Hour, 48),
		scheduler.WithHandler(SendEmail, send),
	)
	defer s.Shutdown(ctx)
	for s.Health(ctx).Backup.Since.IsZero() { // wait for archiving to begin
		time.Sleep(time.Millisecond)
	}
	if err := s.Schedule(ctx, "digest", scheduler.Cron("0 9 * * MON-FRI"), SendEmail.With(Email{To: "team@example.com"})); err != nil {
		log.Fatal(err)
	}

	time.Sleep(100 * time.Millisecond) // some clocks cannot tell closer events apart
	before := time.Now().Add(-50 * time.Millisecond)
	if err := s.DeleteSchedule(ctx, "digest"); err != nil { // an accidental deletion
		log.Fatal(err)
	}
	then, err := s.At(ctx, before)
	if err != nil {
		log.Fatal(err)
	}
	for sc, err := range then.Schedules(ctx, "digest") {
		if err != nil {
			log.Fatal(err)
		}
		err = s.DefineSchedule(ctx, sc.ID, 0, sc.Definition())
		fmt.Println(sc.ID, "restored,", err)
	}
	// Output: digest restored, <nil>
}

func ExampleWithZone() {
	ctx := context.Background()
	s := begin(
		scheduler.WithZone("Europe/Berlin"),
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * *"), SendEmail.With(Email{To: "team@example.com"})),
		scheduler.WithSchedule("london", scheduler.Cron("0 9 * * *", scheduler.Zone("Europe/London")), SendEmail.With(Email{To: "uk@example.com"})),
	)
	defer s.Shutdown(ctx)
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(sc.ID, sc.Trigger.Describe(), err)
	}
	// Output:
	// digest at 09:00 every day (Europe/Berlin) <nil>
	// london at 09:00 every day (Europe/London) <nil>
}

func ExampleOverlapQueue() {
	_, err := scheduler.New(
		scheduler.WithHandler(SendEmail, send),
		// Queue up to two ticks behind the active run, and skip any more.
		scheduler.WithSchedule("digest", scheduler.Cron("*/5 * * * *"), SendEmail.With(Email{To: "team@example.com"}),
			scheduler.Overlap(scheduler.OverlapQueue(2))),
	)
	fmt.Println(scheduler.OverlapQueue(2), err)
	// Output: queue(2) <nil>
}

func ExampleCatchUp() {
	_, err := scheduler.New(
		scheduler.WithHandler(SendEmail, send),
		// After an outage, send up to 24 hours of missed reports, one per minute.
		scheduler.WithSchedule("report", scheduler.Cron("@hourly"), SendEmail.With(Email{To: "team@example.com"}),
			scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxAge: 24 * time.Hour, Pace: time.Minute}),
	)
	fmt.Println(err)
	// Output: <nil>
}

func ExampleScheduler_RunNow() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("digest", scheduler.Cron("@yearly"), SendEmail.With(Email{To: "team@example.com"})),
	)
	defer s.Shutdown(ctx)
	id, err := s.RunNow(ctx, "digest")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, run.Schedule, err)
	// Output: succeeded digest <nil>
}

func ExampleScheduler_Backfill() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("report", scheduler.Cron("0 0 1 1 *"), SendEmail.With(Email{To: "team@example.com"})),
	)
	defer s.Shutdown(ctx)
	n, err := s.Backfill(ctx, "report", time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC), 0)
	fmt.Println(n, "ticks,", err)
	// Output: 3 ticks, <nil>
}

func ExampleScheduler_ExplainTick() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("report", scheduler.Cron("0 2 * * *", scheduler.Except(scheduler.Days("2099-12-25"))),
			SendEmail.With(Email{To: "team@example.com"})),
	)
	defer s.Shutdown(ctx)
	e, err := s.ExplainTick(ctx, "report", time.Date(2099, 12, 25, 2, 0, 0, 0, time.UTC))
	reason, _, _ := strings.Cut(e.Reason, ";") // the rest names who added the exclusion, and when
	fmt.Println(reason, err)
	// Output: this time is excluded by a calendar until 2099-12-26 00:00:00 UTC <nil>
}

func ExampleExcept() {
	show(scheduler.Cron("0 9 * * *", scheduler.Except(
		scheduler.Days("2026-01-02"), scheduler.BlackoutWindow("0 0 * * SAT", 48*time.Hour))), 3)
	// Output:
	// Thu Jan  1 09:00:00 UTC 2026
	// Mon Jan  5 09:00:00 UTC 2026
	// Tue Jan  6 09:00:00 UTC 2026
}

func ExampleScheduler_SetCalendar() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	if err := s.SetCalendar(ctx, "holidays", scheduler.Days("2099-12-25", "2099-12-26")); err != nil {
		log.Fatal(err)
	}
	err := s.Schedule(ctx, "report", scheduler.Cron("0 9 25 12 *", scheduler.Except(scheduler.NamedCalendar("holidays"))),
		SendEmail.With(Email{To: "team@example.com"}))
	names, _ := s.Calendars(ctx)
	fmt.Println(names, err)
	// Output: [holidays] <nil>
}

func ExampleScheduler_Calendar() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	if err := s.SetCalendar(ctx, "holidays", scheduler.Days("2099-12-25", "2099-12-26")); err != nil {
		log.Fatal(err)
	}
	holidays, err := s.Calendar(ctx, "holidays")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.SetCalendar(ctx, "days off", scheduler.Calendars(holidays, scheduler.Days("2099-12-31"))))
	// Output: <nil>
}

func ExampleAfter() {
	fmt.Println(scheduler.After(10 * time.Minute).Describe())
	// Output: 10m after the previous run finishes
}

func ExampleScheduler_RollbackSchedule() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	ann, bob := scheduler.By(ctx, "ann", ""), scheduler.By(ctx, "bob", "too many")
	for _, expr := range []string{"0 9 * * *", "* 9 * * *"} {
		err := s.Schedule(ann, "digest", scheduler.Cron(expr), SendEmail.With(Email{To: "team@example.com"}))
		if err != nil {
			log.Fatal(err)
		}
	}
	if err := s.RollbackSchedule(bob, "digest", 1); err != nil {
		log.Fatal(err)
	}
	for v, err := range s.ScheduleVersions(ctx, "digest") {
		fmt.Println(v.Version, v.Author, v.Trigger.Describe(), v.Note, err)
	}
	// Output:
	// 1 ann at 09:00 every day  <nil>
	// 2 ann every minute from 09:00 to 09:59  <nil>
	// 3 bob at 09:00 every day too many <nil>
}

func ExampleWithBackground() {
	ctx := context.Background()
	found := make(chan string)
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			for {
				select {
				case to := <-found: // from a message broker, for example
					// Finish enqueueing even if shutdown has begun.
					if _, err := SendEmail.Enqueue(context.WithoutCancel(ctx), s, Email{To: to}); err != nil {
						return err
					}
				case <-ctx.Done():
					fmt.Println(context.Cause(ctx))
					return nil
				}
			}
		}),
	)
	found <- "a@example.com"
	fmt.Println(s.Shutdown(ctx))
	// Output:
	// shutting down
	// <nil>
}

func ExampleCanary() {
	ctx := context.Background()
	daily := scheduler.Cron("@daily")
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("digest", daily, SendEmail.With(Email{To: "team@example.com"})),
	)
	defer s.Shutdown(ctx)
	// Run the new version on 10% of ticks. Promote it after 20 runs, or revert it
	// at the second failure.
	err := s.Schedule(ctx, "digest", daily, SendEmail.With(Email{To: "all@example.com"}),
		scheduler.Canary{Share: 0.1, Failures: 1, Runs: 20})
	if err != nil {
		log.Fatal(err)
	}
	for sc, err := range s.Schedules(ctx) {
		fmt.Println("version", sc.Version, "is active; the canary is version", sc.Trial, err)
	}
	// Output: version 1 is active; the canary is version 2 <nil>
}

func ExampleWithScheduleFile() {
	dir, err := os.MkdirTemp("", "schedules")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "schedules.yaml")
	const text = `
owner: mailer
prune: true # delete schedules removed from this file
schedules:
  - id: digest
    cron: "0 9 * * MON-FRI"
    zone: Asia/Shanghai
    task: email.send
    input: {To: team@example.com, Subject: digest}
    overlap: queue(1)
    except: [{from: 2026-12-24T00:00:00Z, to: 2027-01-02T00:00:00Z}] # or days, window, calendar, ics: holidays.ics
    canary: {share: 0.1, runs: 20} # roll out changes gradually
`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithScheduleFile(file))
	defer s.Shutdown(ctx)
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(sc.ID, sc.Trigger.Describe(), err)
	}
	// Output: digest at 09:00 on weekdays (Asia/Shanghai), exclusions: 1 <nil>
}

func ExampleWithScheduleSource() {
	type digest struct {
		ID    string `json:"id"`
		Cron  string `json:"cron"`
		Task  string `json:"task"`
		Input Email  `json:"input"`
	}
	customers := []string{"ann", "bob"} // typically from your database

	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send),
		scheduler.WithScheduleSource("customers", func(context.Context) ([]byte, error) {
			var all []digest
			for _, name := range customers {
				all = append(all, digest{"digest-" + name, "0 9 * * MON-FRI", SendEmail.Name(), Email{To: name + "@example.com"}})
			}
			return json.Marshal(map[string]any{"schedules": all, "prune": true})
		}))
	defer s.Shutdown(ctx)
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(sc.ID, sc.Trigger.Describe(), err)
	}
	// Output:
	// digest-ann at 09:00 on weekdays <nil>
	// digest-bob at 09:00 on weekdays <nil>
}

func ExampleScheduler_Forecast() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("a", scheduler.Cron("0 0 1 1 *"), SendEmail.With(Email{To: "a@example.com"})),
		scheduler.WithSchedule("b", scheduler.Cron("*/30 0 1 1 *"), SendEmail.With(Email{To: "b@example.com"})),
	)
	defer s.Shutdown(ctx)
	year := time.Date(time.Now().Year()+2, 1, 1, 0, 0, 0, 0, time.UTC)
	loads, err := s.Forecast(ctx, year, year.AddDate(0, 0, 1))
	for _, l := range loads {
		fmt.Println(l.Time.Format("15:04"), l.N, l.Schedules)
	}
	fmt.Println(err)
	// Output:
	// 00:00 2 2
	// 00:30 1 1
	// <nil>
}

func ExampleScheduler_Lint_file() {
	// Lint works without starting the scheduler, so it can run in a unit test.
	s, err := scheduler.New(scheduler.WithHandler(SendEmail, send))
	if err != nil {
		log.Fatal(err)
	}
	found, err := s.Lint(context.Background(), scheduler.WithScheduleFile("testdata/schedules.yaml"))
	if err != nil {
		log.Fatal(err) // includes line and column
	}
	for _, f := range found {
		fmt.Println(f)
	}
	// Output:
	// testdata/schedules.yaml:7:9: report: fault: never: never fires: the date does not exist
	// testdata/schedules.yaml:2:9: digest: warning: either-day: fires on the 1st of the month and also on Mondays because the day fields are ORed; use +MON to require both
}

func ExampleScheduler_Lint() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("unlucky", scheduler.Cron("0 0 13 * FRI"), SendEmail.With(Email{To: "a@example.com"})),
	)
	defer s.Shutdown(ctx)
	found, err := s.Lint(ctx)
	for _, f := range found {
		fmt.Println(f.Schedule, f.Rule)
	}
	fmt.Println(err)
	// Output:
	// unlucky either-day
	// <nil>
}

func ExampleWithBatch() {
	ctx := context.Background()
	index := scheduler.NewJob[string]("search.index")
	s := begin(scheduler.WithBatch(index, 3, time.Minute, func(_ context.Context, pages []string) ([]scheduler.None, error) {
		fmt.Println(len(pages), "pages in one call")
		failed := make(scheduler.BatchError, len(pages)) // a plain error would fail every run
		for i, page := range pages {
			if page == "" {
				failed[i] = scheduler.Permanent(errors.New("a page needs a name"))
			}
		}
		return nil, failed
	}))
	runs, err := index.EnqueueMany(ctx, s, []string{"home", "", "news"})
	if err != nil {
		log.Fatal(err)
	}
	for _, run := range runs {
		_, err := run.Wait(ctx)
		fmt.Println(errors.Unwrap(err))
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// 3 pages in one call
	// <nil>
	// a page needs a name
	// <nil>
}
