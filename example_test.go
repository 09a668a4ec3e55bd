package scheduler_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// Email is the input of SendEmail.
type Email struct{ To, Subject string }

// SendEmail is declared once and shared by producers and workers.
var SendEmail = scheduler.NewTask[Email, string]("email.send",
	scheduler.Timeout(30*time.Second),
	scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Minute, Attempts: 5}),
)

// send is the handler of SendEmail.
func send(_ context.Context, e Email) (string, error) { return "sent to " + e.To, nil }

// begin creates and starts a scheduler, which is in memory unless opts name a data directory.
func begin(opts ...scheduler.Option) *scheduler.Scheduler {
	defaults := []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithoutDataDir()}
	s, err := scheduler.New(slices.Concat(defaults, opts, extraOptions)...)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(context.Background()); err != nil {
		log.Fatal(err)
	}
	return s
}

func Example() {
	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(), // use WithDataDir("data") to persist state
		scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
			return "sent to " + e.To, nil
		}),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI", scheduler.Zone("Asia/Shanghai")),
			SendEmail.With(Email{To: "team@example.com", Subject: "digest"})),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	now, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	later, err := SendEmail.Enqueue(ctx, s, Email{To: "b@example.com"}, scheduler.In(5*time.Minute))
	if err != nil {
		log.Fatal(err)
	}
	out, err := now.Wait(ctx)
	fmt.Println(out, err)
	fmt.Println(later.Cancel(ctx))
	// Output:
	// sent to a@example.com <nil>
	// <nil>
}

func ExampleNew_invalidOptions() {
	_, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithConcurrency(-1),
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithHandler(SendEmail, send),
	)
	fmt.Println(err)
	fmt.Println(errors.Is(err, scheduler.ErrDuplicate))
	// Output:
	// scheduler: concurrency -1 must not be negative: invalid
	// scheduler: task "email.send": declared twice
	// true
}

func ExampleScheduler_Run() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithHandler(SendEmail, send), scheduler.WithDrainTimeout(10*time.Second))
	if err != nil {
		log.Fatal(err)
	}
	// A real program would use signal.NotifyContext.
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		<-s.Ready()
		fmt.Println("ready")
		stop()
	}()
	fmt.Println(s.Run(ctx))
	// Output:
	// ready
	// <nil>
}

func ExampleScheduler_Shutdown() {
	var s *scheduler.Scheduler
	started := make(chan struct{})
	s = begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		close(started)
		<-ctx.Done() // canceled at the drain deadline
		fmt.Println(errors.Is(context.Cause(ctx), scheduler.ErrShutdown))
		return "", ctx.Err() // the run is requeued without using a retry
	}))
	if _, err := SendEmail.Enqueue(context.Background(), s, Email{}); err != nil {
		log.Fatal(err)
	}
	<-started
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
	defer cancel()
	fmt.Println(s.Shutdown(ctx))

	_, err := SendEmail.Enqueue(context.Background(), s, Email{})
	fmt.Println(errors.Is(err, scheduler.ErrClosed))
	// Output:
	// true
	// <nil>
	// true
}

func ExampleScheduler_Health() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithNodeID("node-1"))
	if err != nil {
		log.Fatal(err)
	}
	h := s.Health(ctx)
	fmt.Println(h.OK, h.Role, h.Reasons)
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	h = s.Health(ctx)
	fmt.Println(h.OK, h.Role, h.Leader, h.Volatile)
	// Output:
	// false stopped [node has not been started]
	// true leader node-1 true
}

func ExampleWithDataDir() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "scheduler-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	s := begin(scheduler.WithDataDir(dir), scheduler.WithTasks(SendEmail.Name()))
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Shutdown(ctx); err != nil { // the run would also survive kill -9
		log.Fatal(err)
	}

	s = begin(scheduler.WithDataDir(dir), scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	fmt.Println(SendEmail.Future(s, f.ID()).Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleWithFunc() {
	ctx := context.Background()
	purge := scheduler.NewJob[int]("cache.purge", scheduler.Timeout(time.Minute)) // no result
	s := begin(scheduler.WithFunc(purge, func(_ context.Context, days int) error {
		fmt.Println("purging entries older than", days, "days")
		return nil
	}))
	defer s.Shutdown(ctx)
	f, err := purge.Enqueue(ctx, s, 30)
	if err != nil {
		log.Fatal(err)
	}
	_, err = f.Wait(ctx)
	fmt.Println(err)
	// Output:
	// purging entries older than 30 days
	// <nil>
}

func ExampleWithTasks() {
	ctx := context.Background()
	// This process enqueues emails, and another sends them.
	s := begin(scheduler.WithTasks(SendEmail.Name()), scheduler.WithConcurrency(scheduler.NoWorkers))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{})
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, f.ID())
	fmt.Println(why.Reason, err)

	_, err = scheduler.NewTask[int, int]("email.sned").Enqueue(ctx, s, 1)
	fmt.Println(errors.Is(err, scheduler.ErrUnknownTask))
	// Output:
	// no live worker has a handler for task "email.send" <nil>
	// true
}

func ExampleWithMaxPayload() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithMaxPayload(1000))
	defer s.Shutdown(ctx)
	_, err := SendEmail.Enqueue(ctx, s, Email{Subject: strings.Repeat("x", 2000)})
	fmt.Println(errors.Is(err, scheduler.ErrPayloadTooLarge))
	// Output: true
}

func ExampleWithRunCache() {
	dir, _ := os.MkdirTemp("", "example")
	defer os.RemoveAll(dir)

	// Hold up to 256 MiB of pending runs in memory, to spare a slow disk.
	s := begin(scheduler.WithDataDir(dir), scheduler.WithRunCache(256<<20))
	defer s.Shutdown(context.Background())
	// Output:
}

func ExampleWithRetention() {
	s := begin(scheduler.WithRetention(scheduler.Retention{MaxAge: 30 * 24 * time.Hour, MaxRuns: 1_000_000, MaxBytes: 8 << 30}))
	defer s.Shutdown(context.Background())
	// Output:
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
