// Package from_test compiles and runs the snippets in the migration guides.
package from_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// done counts handler calls.
var done = make(map[string]int)

func sendDigest(context.Context) error { done["digest"]++; return nil }

func poll(context.Context) error { done["poll"]++; return nil }

func crons(release uint64) []scheduler.Option {
	opts := append(RobfigOptions("shop", release),
		scheduler.WithEdition(2027),
		scheduler.WithDataDir("data"),
		scheduler.WithCron("digest", "0 9 * * MON-FRI", sendDigest, RobfigSchedule...),
		scheduler.WithCron("poll", "@every 90s", poll, RobfigSchedule...),
	)
	return opts
}

func TestCrons(t *testing.T) {
	setLocalZone(t, "Asia/Shanghai")
	runGuide(t, crons(1), func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(10 * time.Minute)
		s.WantRuns(t, "poll", 6)
	})
}

func optionalCrons(digest bool, release uint64) []scheduler.Option {
	opts := RobfigOptions("shop", release)
	if digest {
		opts = append(opts, scheduler.WithCron("digest", "0 9 * * *", sendDigest, RobfigSchedule...))
	}
	return opts
}

func TestOptionalCrons(t *testing.T) {
	setLocalZone(t, "UTC")
	dir := scheduler.WithDataDir(t.TempDir())
	for _, digest := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s, err := scheduler.New(append(optionalCrons(digest, 1), dir)...)
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			defer s.Shutdown(t.Context())
			time.Sleep(time.Minute)
			stored := false
			for _, err := range s.Schedules(t.Context()) {
				stored = err == nil
			}
			if stored != digest {
				t.Errorf("schedule exists = %t, want %t", stored, digest)
			}
		})
	}
}

var Refresh = scheduler.NewJob[scheduler.None]("totals.refresh", scheduler.Timeout(time.Minute))

func refreshAtStart(ctx context.Context, s *scheduler.Scheduler) error {
	_, err := s.EnqueueEach(ctx, []scheduler.Call{Refresh.With(scheduler.None{}, scheduler.Unique("startup"))})
	return err
}

func TestRefreshAtStart_RunsOncePerStart(t *testing.T) {
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		for start := range 2 {
			apitest.NoError(t, refreshAtStart(t.Context(), s.Scheduler))
			apitest.NoError(t, refreshAtStart(t.Context(), s.Scheduler)) // another node
			s.Advance(2 * time.Second)
			s.WantRuns(t, "totals.refresh", start+1)
			s.Outage(time.Minute)
		}
	}, scheduler.WithEdition(2027), scheduler.WithDataDir("data"),
		scheduler.WithFunc(Refresh, func(context.Context, scheduler.None) error { time.Sleep(time.Second); return nil }))
}

var Backup = exec.Command("backup", scheduler.Timeout(scheduler.NoTimeout))

func sendReports(context.Context) error { done["reports"]++; return nil }

func crontab() []scheduler.Option {
	return []scheduler.Option{
		exec.WithCommand(Backup, exec.Program{Path: "/usr/local/bin/backup.sh", User: "backup"}),
		scheduler.WithSchedule("backup", scheduler.Cron("0 3 * * *"), Backup.With(exec.Args{}), CrontabSchedule...),
		scheduler.WithCron("reports", "*/10 * * * *", sendReports, CrontabSchedule...),
	}
}

func TestCrontab(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		s.WantRuns(t, "backup", 1)
		s.WantRuns(t, "reports", 144)
	}, append(crontab()[1:], scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(Backup, // replaces the script, which does not exist in tests
		func(context.Context, exec.Args) (exec.Exit, error) { return exec.Exit{}, nil }))...)
}

type Report struct{ Team string }

var SendReport = scheduler.NewJob[Report]("report.send", scheduler.Timeout(time.Minute))

func sendReport(_ context.Context, r Report) error { done[r.Team]++; return nil }

func reports() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(SendReport, sendReport),
		scheduler.WithSchedule("report", scheduler.Every(10*time.Minute), SendReport.With(Report{Team: "sales"}),
			append(GocronSchedule, scheduler.Overlap(scheduler.OverlapSkip))...),
	}
}

func TestReports(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Hour)
		s.WantRuns(t, "report.send", 6)
	}, append(reports(), scheduler.WithEdition(2027), apitest.ProductionRetention)...)
}

type Email struct {
	User     int
	Template string
}

var SendEmail = scheduler.NewJob[Email]("email.send", AsynqTask(5)...)

func sendEmail(ctx context.Context, e Email) error {
	if e.User == 0 {
		return scheduler.Permanent(errors.New("no such user")) // no retry
	}
	return deliver(ctx, e)
}

func deliver(context.Context, Email) error { return nil }

func welcome(ctx context.Context, s scheduler.Client) error {
	_, err := AsynqEnqueue(ctx, s, SendEmail.With(Email{User: 42, Template: "welcome"},
		scheduler.In(time.Hour), scheduler.InQueue("critical"), scheduler.Unique("welcome 42"), scheduler.Timeout(time.Minute)))
	return err
}

func TestWelcome(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if err := welcome(t.Context(), s.Scheduler); err != nil {
			t.Fatal(err)
		}
		if err := welcome(t.Context(), s.Scheduler); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("duplicate Enqueue() = %v, want ErrConflict", err)
		}
		s.Advance(time.Hour)
		s.WantRuns(t, "email.send", 1)
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(SendEmail, sendEmail), scheduler.WithQueue("critical", scheduler.Queue{Limit: 20}))
}

type Order struct{ Card, Address string }

var (
	Fulfill = scheduler.NewTask[Order, string]("order.fulfill", TemporalWorkflow("orders", true)...)
	Charge  = scheduler.NewTask[string, string]("card.charge", TemporalActivity("billing", time.Minute)...)
	Refund  = scheduler.NewJob[string]("card.refund", TemporalActivity("billing", time.Minute)...)
	Ship    = scheduler.NewTask[string, string]("parcel.ship", TemporalActivity("orders", time.Minute)...)
)

var Approve = scheduler.NewSignal[scheduler.Approval]("approve")

func fulfill(ctx context.Context, o Order) (string, error) {
	payment := Charge.Step(ctx, "charge", o.Card)
	Refund.From(ctx, "refund", payment, scheduler.Undo()) // only if the order fails
	if _, err := payment.Wait(ctx); err != nil {
		return "", err
	}
	answer, err := Approve.Receive(ctx, "approval").Wait(ctx) // may take days
	if err != nil {
		return "", err
	}
	if !answer.Approved {
		return "", scheduler.Permanent(errors.New("not approved: " + answer.Note)) // a plain error would be retried
	}
	return Ship.Step(ctx, "ship", o.Address).Wait(ctx)
}

func TestFulfill(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		order, err := Fulfill.Enqueue(t.Context(), s, Order{Card: "4711", Address: "Main Street"})
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(72 * time.Hour)
		if err := Approve.Send(t.Context(), s, order.ID(), scheduler.Approval{Approved: true}); err != nil {
			t.Fatal(err)
		}
		if parcel, err := order.Wait(t.Context()); parcel != "to Main Street" || err != nil {
			t.Errorf("got %q, %v; want %q", parcel, err, "to Main Street")
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention,
		scheduler.WithHandler(Fulfill, fulfill),
		scheduler.WithHandler(Charge, func(_ context.Context, card string) (string, error) { return "paid by " + card, nil }),
		scheduler.WithFunc(Refund, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(Ship, func(_ context.Context, address string) (string, error) { return "to " + address, nil }),
	)
}
