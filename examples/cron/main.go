// Command cron demonstrates schedules: previewing a trigger, pausing, overlap,
// backfill and the tick ledger. It exits after a few seconds.
//
//	go run ./examples/cron
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
)

// Report is a task without a result.
var Report = scheduler.NewJob[string]("report", scheduler.Timeout(time.Minute))

func main() {
	flag.Bool("once", false, "ignored: this example always exits")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	payroll := scheduler.Cron("0 2 L * *", scheduler.Zone("America/New_York"))
	next, err := payroll.Next(time.Now(), 3)
	if err != nil {
		return err
	}
	fmt.Println("payroll, at 02:00 New York time on the last day of each month:")
	for _, t := range next {
		fmt.Println("  ", t.Format("Mon 2 Jan 2006 15:04 MST"))
	}

	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithFunc(Report, func(ctx context.Context, name string) error {
			x := scheduler.Current(ctx)
			fmt.Printf("%s  %s for %s\n", time.Now().Format("15:04:05.000"), name, x.ScheduledAt().Local().Format("15:04:05"))
			if name == "slow" {
				select {
				case <-time.After(1500 * time.Millisecond):
				case <-ctx.Done():
					return context.Cause(ctx)
				}
			}
			return nil
		}),
		scheduler.WithSchedule("payroll", payroll, Report.With("payroll")),
		scheduler.WithSchedule("fast", scheduler.Every(time.Second), Report.With("fast")),
		scheduler.WithSchedule("slow", scheduler.Cron("* * * * * *"), Report.With("slow"),
			scheduler.Overlap(scheduler.OverlapSkip)),
	)
	if err != nil {
		return err
	}

	began := time.Now()
	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second) // drain timeout
		defer cancel()
		_ = s.Shutdown(end)
	}()

	pause(ctx, 3*time.Second)
	if err := s.PauseSchedule(ctx, "fast"); err != nil {
		return err
	}
	fmt.Println(`paused schedule "fast"`)
	pause(ctx, 2*time.Second)
	if err := s.ResumeSchedule(ctx, "fast"); err != nil {
		return err
	}
	fmt.Println(`resumed schedule "fast"`)
	pause(ctx, 2*time.Second)

	n, err := s.Backfill(ctx, "payroll", time.Now().AddDate(0, -6, 0), time.Now(), 0)
	if err != nil {
		return err
	}
	fmt.Printf("backfilling %d months of payroll\n", n)
	pause(ctx, time.Second)

	var skipped time.Time
	for _, id := range []string{"fast", "slow"} {
		fmt.Printf("ledger of %s:\n", id)
		for tick, err := range s.Ticks(ctx, id, began, time.Now()) {
			if err != nil {
				return err
			}
			fmt.Printf("   %s  %-8v %s\n", tick.Nominal.Local().Format("15:04:05"), tick.Outcome, tick.Reason)
			if tick.Outcome == scheduler.TickSkipped {
				skipped = tick.Nominal
			}
		}
	}

	e, err := s.ExplainTick(ctx, "slow", skipped)
	if err != nil {
		return err
	}
	fmt.Printf("why did schedule \"slow\" not run at %s? %s\n", skipped.Local().Format("15:04:05"), e.Reason)
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
