package schedulertest_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	record = flag.String("record", "", "save this build's recording to the given new file")
	day    = flag.Bool("day", false, "measure the replay of a full day")
)

var (
	charge = scheduler.NewTask[string, string]("charge", scheduler.InQueue("payments"))
	order  = scheduler.NewTask[string, string]("order", scheduler.Requires("region", "eu"), scheduler.Uses("printer", 1))
)

// work sleeps for d or until ctx is done.
func work(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// shop returns an application with failing payments and an overrunning schedule.
func shop() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithHandler(charge, func(ctx context.Context, in string) (string, error) {
			if err := work(ctx, 700*time.Millisecond); err != nil {
				return "", err
			}
			if strings.HasPrefix(in, "declined") && scheduler.Current(ctx).Attempt() < 3 {
				return "", errors.New("the card of ann@example.com was declined")
			}
			return "paid by ann@example.com", nil
		}),
		scheduler.WithHandler(order, func(ctx context.Context, in string) (string, error) {
			paid, err := charge.Step(ctx, "charge", in).Wait(ctx)
			if err != nil {
				return "", err
			}
			return charge.Step(ctx, "tip", paid).Wait(ctx)
		}),
		scheduler.WithQueue("payments", scheduler.Queue{Limit: 2}),
		scheduler.WithLabel("region", "eu"), scheduler.WithResource("printer", 2),
		scheduler.WithCron("invoices", "*/10 * * * *", func(ctx context.Context) error {
			return work(ctx, 3*time.Minute)
		}),
		scheduler.WithCron("digest", "*/2 * * * *", func(ctx context.Context) error {
			return work(ctx, 5*time.Minute) // some ticks are skipped
		}),
	}
}

// night records a few hours of shop, including an outage, and returns the file.
func night(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "night.log")
	backups := t.TempDir()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Minute + 3*time.Second) // avoid simultaneous events
		from := time.Now()
		for i := range 12 {
			for j, in := range []string{"fine", "declined", "fine"} {
				number := fmt.Sprintf("order %d of ann@example.com", 3*i+j)
				_, err := charge.Enqueue(t.Context(), s, in+" ann@example.com", scheduler.Unique(number), scheduler.Key("ann@example.com"), scheduler.Meta("who", "ann@example.com"))
				if err != nil {
					t.Fatal(err)
				}
			}
			if _, err := order.Enqueue(t.Context(), s, "order of ann@example.com"); err != nil {
				t.Fatal(err)
			}
			s.Advance(10 * time.Minute)
			if i == 6 {
				s.Outage(25*time.Minute + 7*time.Second)
			}
		}
		f, err := os.Create(file)
		if err == nil {
			err = errors.Join(s.Export(t.Context(), f, from, time.Time{}), f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}, append(shop(), scheduler.WithDataDir("data"), scheduler.WithBackups(backups, 24*time.Hour, 1))...)
	return file
}

func wantNoDifference(t *testing.T, file string) {
	t.Helper()
	then, changed := schedulertest.Replay(t, file, shop()...)
	for _, d := range changed {
		t.Error(d)
	}
	ran := 0
	for tick, err := range then.Ticks(t.Context(), "invoices", time.Time{}, time.Time{}) {
		if err != nil {
			t.Fatal(err)
		}
		if tick.Outcome == scheduler.TickRan {
			ran++
		}
	}
	if ran < 10 {
		t.Errorf("invoices ran %d ticks, want at least 10", ran)
	}
}

// golden is the oldest recording of night.
const golden = "testdata/night.log"

// recordings holds a recording of night by each release. They never change.
var recordings = map[string]string{
	"d5bda56b": golden,
	"a098e0ee": "testdata/night-a098e0ee.log",
	"ce73d4f1": "testdata/night-ce73d4f1.log",
	"9bc8fd90": "testdata/night-9bc8fd90.log",
	"3dd86e94": "testdata/night-3dd86e94.log",
	"73b42ea4": "testdata/night-73b42ea4.log",
	"4001e350": "testdata/night-4001e350.log",
	"ccd718cc": "testdata/night-ccd718cc.log",
	"d1b01c80": "testdata/night-d1b01c80.log",
}

func TestLongReplay_CurrentBuild(t *testing.T) {
	file := night(t)
	wantNoDifference(t, file)

	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if *record != "" {
		f, err := os.OpenFile(*record, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_, err = f.Write(data)
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"ann", "example.com", "declined", "paid by"} {
		if bytes.Contains(plain, []byte(secret)) {
			t.Errorf("recording leaks %q", secret)
		}
	}
	if !bytes.Contains(plain, []byte("invoices")) {
		t.Error("recording lacks schedule names")
	}
}

func TestLongReplay_OlderBuild(t *testing.T) {
	prereq.Fixtures(t)
	for release, file := range recordings {
		t.Run(release, func(t *testing.T) { wantNoDifference(t, file) })
	}
}

// Measures the replay of 20 schedules that fire every minute for a day.
func TestReplay_FullDay(t *testing.T) {
	if !*day {
		t.Skip("benchmark: go test ./schedulertest -run FullDay -day -v")
	}
	opts := []scheduler.Option{scheduler.WithLogger(slog.New(slog.DiscardHandler))}
	for i := range 20 {
		opts = append(opts, scheduler.WithCron(fmt.Sprint("poll ", i), "* * * * *", func(ctx context.Context) error { return work(ctx, 5*time.Second) }))
	}
	file := filepath.Join(t.TempDir(), "day.log")
	backups := t.TempDir()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(30 * time.Second)
		from := time.Now()
		s.Advance(24 * time.Hour)
		f, err := os.Create(file)
		if err == nil {
			err = errors.Join(s.Export(t.Context(), f, from, time.Time{}), f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}, append(slices.Clone(opts), scheduler.WithDataDir("data"), scheduler.WithBackups(backups, 24*time.Hour, 2))...)

	began := time.Now()
	then, changed := schedulertest.Replay(t, file, opts...)
	took := time.Since(began)
	stats, err := then.Stats(t.Context())
	if err != nil || stats.History < 28_000 || len(changed) > 0 {
		t.Errorf("%d runs and %d differences, %v", stats.History, len(changed), err)
	}
	t.Logf("%d runs in %v", stats.History, took)
}

func BenchmarkReplay(b *testing.B) {
	runs := int64(0)
	for b.Loop() {
		then, _ := schedulertest.Replay(b, golden, shop()...)
		stats, err := then.Stats(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		runs += stats.History
	}
	b.ReportMetric(float64(runs)/b.Elapsed().Seconds(), "runs/s")
}

func TestLongReplay_ReportsChangedDecisions(t *testing.T) {
	prereq.Fixtures(t)
	changes := append(shop(), scheduler.WithSchedule("monthly", scheduler.Cron("@monthly"), charge.With("x")))
	if _, changed := schedulertest.Replay(t, golden, changes...); len(changed) > 0 {
		t.Errorf("a schedule without a tick changes %v", changed)
	}

	changes = append(changes, scheduler.WithSchedule("new", scheduler.Cron("15 * * * *"), charge.With("x")))
	_, changed := schedulertest.Replay(t, golden, changes...)
	var got []string
	for _, d := range changed {
		if d.Schedule == "new" {
			got = append(got, d.String())
		}
	}
	want := []string{
		"schedule new at 2000-01-01 00:15:00: no tick, now ran", "schedule new at 2000-01-01 01:15:00: no tick, now ran",
		"schedule new at 2000-01-01 02:15:00: no tick, now ran",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
