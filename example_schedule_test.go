package scheduler_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
)

// show prints a trigger's next n ticks after 2025-12-31 18:00 UTC.
func show(t scheduler.Trigger, n int) {
	ticks, err := t.Next(time.Date(2025, 12, 31, 18, 0, 0, 0, time.UTC), n)
	if err != nil {
		fmt.Println(err)
	}
	for _, tick := range ticks {
		fmt.Println(tick.Format("Mon Jan _2 15:04:05 MST 2006"))
	}
}

func ExampleCron() {
	show(scheduler.Cron("0 9 * * MON-FRI"), 3)
	show(scheduler.Cron("*/20 * * * * *"), 2) // six fields: seconds first
	show(scheduler.Cron("@monthly"), 1)
	show(scheduler.Cron("0 0 L * *"), 2) // the last day of the month
	// Output:
	// Thu Jan  1 09:00:00 UTC 2026
	// Fri Jan  2 09:00:00 UTC 2026
	// Mon Jan  5 09:00:00 UTC 2026
	// Wed Dec 31 18:00:20 UTC 2025
	// Wed Dec 31 18:00:40 UTC 2025
	// Thu Jan  1 00:00:00 UTC 2026
	// Sat Jan 31 00:00:00 UTC 2026
	// Sat Feb 28 00:00:00 UTC 2026
}

func ExampleDialect() {
	show(scheduler.Cron("0 15 10 ? * 6L 2026-2027", scheduler.Dialect(cron.Quartz)), 2)                       // the last Friday of the month
	show(scheduler.Cron("0 0 13 * FRI 2026", scheduler.Dialect(cron.Standard|cron.OptionalYear|cron.And)), 2) // Friday the 13th
	// Output:
	// Fri Jan 30 10:15:00 UTC 2026
	// Fri Feb 27 10:15:00 UTC 2026
	// Fri Feb 13 00:00:00 UTC 2026
	// Fri Mar 13 00:00:00 UTC 2026
}

// tides fires every 12 hours and 25 minutes.
type tides struct{ first time.Time }

func (t tides) Next(after time.Time) time.Time {
	const apart = 12*time.Hour + 25*time.Minute
	if after.Before(t.first) {
		return t.first
	}
	return t.first.Add((after.Sub(t.first)/apart + 1) * apart)
}

// A custom trigger is Go code that at least one node registers.
func ExampleCustom() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithTrigger("tides", func(params json.RawMessage) (cron.Schedule, error) {
			var t tides
			err := json.Unmarshal(params, &t.first)
			return t, err
		}),
	)
	defer s.Shutdown(ctx)
	tide := scheduler.Custom("tides", time.Date(2100, 1, 1, 10, 35, 0, 0, time.UTC))
	if err := s.Schedule(ctx, "tide", tide, SendEmail.With(Email{To: "harbour@example.com", Subject: "high tide"})); err != nil {
		log.Fatal(err)
	}
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(sc.ID, sc.Trigger.Describe(), "at", sc.Next.Format("15:04"), err)
	}
	// Output: tide on custom trigger tides at 10:35 <nil>
}

func ExampleTrigger_DescribeIn() {
	t := scheduler.Cron("0 9 * * MON-FRI", scheduler.Zone("Asia/Shanghai"))
	fmt.Println(t.Describe())
	fmt.Println(t.DescribeIn(cron.Chinese))
	// Output:
	// at 09:00 on weekdays (Asia/Shanghai)
	// 工作日 09:00（Asia/Shanghai）
}

func ExampleCron_error() {
	_, err := scheduler.Cron("0 25 * * *").Next(time.Now(), 1)
	if syntax, ok := errors.AsType[*cron.SyntaxError](err); ok {
		fmt.Println(syntax.Expr, syntax.Pos, syntax.Field)
	}
	// Output: 0 25 * * * 2 hour
}

func ExampleZone() {
	show(scheduler.Cron("0 9 * * *", scheduler.Zone("Asia/Shanghai")), 1)
	show(scheduler.Cron("0 9 * * *", scheduler.Zone("America/New_York")), 1)
	// Output:
	// Thu Jan  1 09:00:00 CST 2026
	// Thu Jan  1 09:00:00 EST 2026
}

func ExampleDST() {
	night := time.Date(2026, 3, 28, 12, 0, 0, 0, time.UTC) // Paris skips 02:30 the next morning
	for _, policy := range []cron.DSTPolicy{scheduler.DSTRunOnce, scheduler.DSTSkip, scheduler.DSTShift} {
		ticks, err := scheduler.Cron("30 2 * * *", scheduler.Zone("Europe/Paris"), scheduler.DST(policy)).Next(night, 1)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(ticks[0].Format(time.DateTime))
	}
	// Output:
	// 2026-03-29 03:00:00
	// 2026-03-30 02:30:00
	// 2026-03-29 03:30:00
}

func ExampleEvery() {
	show(scheduler.Every(90*time.Minute), 2)
	// Output:
	// Wed Dec 31 19:30:00 UTC 2025
	// Wed Dec 31 21:00:00 UTC 2025
}

func ExampleTimes() {
	show(scheduler.Times(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)), 5)
	// Output:
	// Thu Jan  1 00:00:00 UTC 2026
	// Mon Jun  1 00:00:00 UTC 2026
}

func ExampleBetween() {
	from := time.Date(2026, 1, 10, 0, 0, 0, 0, time.UTC)
	show(scheduler.Cron("@daily", scheduler.Between(from, from.AddDate(0, 0, 2))), 5)
	// Output:
	// Sat Jan 10 00:00:00 UTC 2026
	// Sun Jan 11 00:00:00 UTC 2026
}

func ExampleOncePerMonth() {
	// A customer who moves on the 15th is neither billed twice nor skipped.
	bill := scheduler.Cron("0 9 15 * *", scheduler.Zone("Asia/Tokyo"), scheduler.OncePerMonth())
	show(bill, 1)

	_, err := scheduler.Cron("0 9 1,15 * *", scheduler.OncePerMonth()).Next(time.Now(), 1)
	fmt.Println(errors.Is(err, scheduler.ErrInvalid))
	// Output:
	// Thu Jan 15 09:00:00 JST 2026
	// true
}

func ExampleHashKey() {
	// H picks a stable minute for each key, which spreads out the load.
	a, err := scheduler.Cron("H * * * *", scheduler.HashKey("report/a")).Next(time.Now(), 1)
	if err != nil {
		log.Fatal(err)
	}
	again, err := scheduler.Cron("H * * * *", scheduler.HashKey("report/a")).Next(time.Now(), 1)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(a[0].Minute() == again[0].Minute())
	// Output: true
}

func ExampleScheduler_Schedule() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	set := func(expr string) {
		err := s.Schedule(ctx, "digest", scheduler.Cron(expr), SendEmail.With(Email{To: "team@example.com"}))
		if err != nil {
			log.Fatal(err)
		}
		for sc, err := range s.Schedules(ctx) {
			fmt.Println(sc.ID, "version", sc.Version, sc.Next.Format("15:04"), err)
		}
	}
	set("0 9 * * *")
	set("0 9 * * *") // unchanged: nothing happens
	set("0 8 * * *")
	// Output:
	// digest version 1 09:00 <nil>
	// digest version 1 09:00 <nil>
	// digest version 2 08:00 <nil>
}

func ExampleWithSchedule() {
	ctx := context.Background()
	ran := make(chan time.Time, 2)
	s := begin(
		scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
			select {
			case ran <- scheduler.Current(ctx).ScheduledAt():
			default: // two runs are enough
			}
			return "", nil
		}),
		scheduler.WithApp("mailer", 12), // release 12
		scheduler.WithSchedule("digest", scheduler.Every(10*time.Millisecond), SendEmail.With(Email{To: "team@example.com"})),
	)
	defer s.Shutdown(ctx)
	first, second := <-ran, <-ran // on a busy machine, late ticks may be merged
	fmt.Println(second.After(first), second.Sub(first)%(10*time.Millisecond))
	// Output: true 0s
}

func ExampleOverlap() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	err := s.Schedule(ctx, "digest", scheduler.Cron("@hourly"), SendEmail.With(Email{}),
		scheduler.Overlap(scheduler.OverlapAllow), // start even if an earlier run is unfinished
		scheduler.CatchUp{Policy: scheduler.CatchUpLatest, MaxAge: 15 * time.Minute},
		scheduler.Paused(), // until ResumeSchedule
	)
	fmt.Println(err)
	// Output: <nil>
}

func ExampleScheduler_PauseSchedule() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	if err := s.Schedule(ctx, "digest", scheduler.Every(time.Hour), SendEmail.With(Email{})); err != nil {
		log.Fatal(err)
	}
	show := func(err error) {
		for sc, fault := range s.Schedules(ctx) {
			fmt.Println(sc.Paused, sc.Next.IsZero(), err, fault)
		}
	}
	show(s.PauseSchedule(ctx, "digest"))
	show(s.ResumeSchedule(ctx, "digest"))
	fmt.Println(s.DeleteSchedule(ctx, "digest"))
	fmt.Println(errors.Is(s.PauseSchedule(ctx, "digest"), scheduler.ErrNotFound))
	// Output:
	// true true <nil> <nil>
	// false false <nil> <nil>
	// <nil>
	// true
}

func ExampleScheduler_Ticks() {
	ctx := context.Background()
	started := make(chan scheduler.RunID, 1)
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, _ Email) (string, error) {
		select {
		case started <- scheduler.Current(ctx).ID():
		default: // one run is enough
		}
		return "", nil
	}))
	defer s.Shutdown(ctx)
	began := time.Now()
	if err := s.Schedule(ctx, "digest", scheduler.Every(20*time.Millisecond), SendEmail.With(Email{})); err != nil {
		log.Fatal(err)
	}
	run := <-started
	for tick, err := range s.Ticks(ctx, "digest", began, began.Add(time.Hour)) {
		if err != nil {
			log.Fatal(err)
		}
		if tick.Run == run {
			fmt.Println(tick.Outcome) // other outcomes come with a Reason
			break
		}
	}
	// Output: ran
}

func ExampleExecution_Since() {
	ctx := context.Background()
	s := begin(scheduler.WithCron("export", "0 3 * * *", func(ctx context.Context) error {
		x := scheduler.Current(ctx)
		fmt.Println("exporting orders since", x.Since().Format("15:04")) // and up to x.ScheduledAt()
		return nil
	}))
	id, err := s.RunNow(ctx, "export")
	if err != nil {
		log.Fatal(err)
	}
	if _, err := s.Await(ctx, id); err != nil {
		log.Fatal(err)
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: exporting orders since 03:00
}

func ExampleWithPrune() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	bill := func(context.Context) error { return nil }
	for release, name := range []string{"daily-invoices", "invoices-daily"} { // the second release renames the schedule
		s := begin(
			scheduler.WithDataDir(dir), scheduler.WithApp("shop", uint64(release)), scheduler.WithPrune(),
			scheduler.WithCron(name, "0 3 * * *", bill),
		)
		for sc, err := range s.Schedules(ctx) {
			fmt.Println("release", release, "has", sc.ID, err)
		}
		if err := s.Shutdown(ctx); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// release 0 has daily-invoices <nil>
	// release 1 has invoices-daily <nil>
}

// Passing the version that was read protects against concurrent updates.
func ExampleScheduler_DefineSchedule() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	fields := json.RawMessage(`{"cron": "0 9 * * MON-FRI", "task": "email.send", "input": {"To": "team@example.com"}}`)
	if err := s.DefineSchedule(ctx, "digest", 0, fields); err != nil {
		log.Fatal(err)
	}

	for sc, err := range s.Schedules(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(s.DefineSchedule(ctx, sc.ID, sc.Version, json.RawMessage(`{"cron": "0 10 * * MON-FRI"}`)))
		err = s.DefineSchedule(ctx, sc.ID, sc.Version, json.RawMessage(`{"timeout": "5m"}`))
		fmt.Println(errors.Is(err, scheduler.ErrConflict))
	}
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(string(sc.Definition()), err)
	}
	// Output:
	// <nil>
	// true
	// {"id":"digest","cron":"0 10 * * MON-FRI","zone":"UTC","task":"email.send","input":{"To":"team@example.com"}} <nil>
}

// Preview a change before applying it.
func ExampleScheduler_PreviewSchedule() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"), SendEmail.With(Email{})))
	defer s.Shutdown(ctx)

	meant, findings, err := s.PreviewSchedule(ctx, "digest", 1, json.RawMessage(`{"cron": "* 9 * * MON-FRI"}`))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(meant.Trigger.Describe())
	for _, f := range findings {
		fmt.Println(f.Rule)
	}
	// Output:
	// every minute from 09:00 to 09:59 on weekdays
	// star-minute
}

func ExampleExecution_TickTime() {
	bill := scheduler.NewJob[string]("bill", scheduler.Timeout(time.Minute))
	zones := make(chan string, 1)
	s := begin(
		scheduler.WithSchedule("bill-c42", scheduler.Cron("0 9 1 * *", scheduler.Zone("Australia/Sydney")), bill.With("c42")),
		scheduler.WithFunc(bill, func(ctx context.Context, _ string) error {
			if tick, ok := scheduler.Current(ctx).TickTime(); ok {
				zones <- tick.Location().String() // tick.Month() is the month to bill
			}
			return nil
		}),
	)
	ctx := context.Background()
	defer s.Shutdown(ctx)

	if _, err := s.RunNow(ctx, "bill-c42"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(<-zones)
	// Output: Australia/Sydney
}

// A step has the period of the scheduled run that it belongs to.
func ExampleExecution_Period() {
	report := scheduler.NewJob[string]("report", scheduler.Timeout(time.Minute))
	export := scheduler.NewJob[string]("export", scheduler.Timeout(time.Minute))
	s := begin(
		scheduler.WithSchedule("nightly", scheduler.Cron("0 3 * * *"), report.With("orders")),
		scheduler.WithFunc(report, func(ctx context.Context, table string) error {
			_, err := export.Step(ctx, "export", table).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(export, func(ctx context.Context, table string) error {
			if start, end, ok := scheduler.Current(ctx).Period(); ok && start.Before(end) {
				fmt.Println("exporting", table, "since", start.Format("15:04"))
			}
			return nil
		}),
	)
	ctx := context.Background()
	defer s.Shutdown(ctx)

	id, err := s.RunNow(ctx, "nightly")
	if err == nil {
		_, err = s.Await(ctx, id)
	}
	if err != nil {
		log.Fatal(err)
	}
	// Output: exporting orders since 03:00
}

func ExampleSchedulesOf() {
	ctx := context.Background()
	reminder := scheduler.NewJob[string]("reminder", scheduler.Timeout(time.Minute))
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithTasks(reminder.Name()), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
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
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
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
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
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
