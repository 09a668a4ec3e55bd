// Tutorial is the service built in [docs/tutorial.md].
//
// [docs/tutorial.md]: https://github.com/escapement-go/scheduler/blob/main/docs/tutorial.md
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// Email is the input of SendEmail.
type Email struct{ To, Subject string }

// SendEmail sends one email, in up to five attempts.
var SendEmail = scheduler.NewJob[Email]("email.send", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 5}))

func sendEmail(ctx context.Context, e Email) error {
	if scheduler.Current(ctx).Attempt() == 1 {
		return errors.New("mail server unavailable") // simulate a transient failure
	}
	fmt.Printf("sent %q to %s\n", e.Subject, e.To)
	return nil
}

// Onboard is a workflow that sends two emails, 30 seconds apart.
var Onboard = scheduler.NewJob[string]("user.onboard", scheduler.Timeout(time.Minute))

func onboard(ctx context.Context, to string) error {
	if _, err := SendEmail.Step(ctx, "welcome", Email{to, "Welcome"}).Wait(ctx); err != nil {
		return err
	}
	if err := scheduler.Sleep(ctx, "pause", 30*time.Second); err != nil {
		return err
	}
	_, err := SendEmail.Step(ctx, "tips", Email{to, "Tips"}).Wait(ctx)
	return err
}

func report(ctx context.Context) error {
	run := scheduler.Current(ctx)
	fmt.Println("report for the last", run.ScheduledAt().Sub(run.Since()))
	return nil
}

func options() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithEdition(2027), // the recommended defaults
		scheduler.WithDataDir("data"),
		scheduler.WithFunc(SendEmail, sendEmail),
		scheduler.WithFunc(Onboard, onboard),
		scheduler.WithCron("report", "* * * * *", report),
	}
}

func signUp(s *scheduler.Scheduler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		to := r.PathValue("email")
		run, err := Onboard.Enqueue(r.Context(), s, to, scheduler.Unique(to))
		switch {
		case errors.Is(err, scheduler.ErrConflict):
			http.Error(w, "already onboarding", http.StatusConflict)
		case errors.Is(err, scheduler.ErrInvalid):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			_, _ = fmt.Fprintln(w, run.ID())
		}
	}
}

func main() {
	addr := flag.String("listen", "localhost:8080", "HTTP address")
	flag.Parse()

	s, err := scheduler.New(options()...)
	if err != nil {
		log.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.Handle("POST /signup/{email}", signUp(s))
	mux.Handle("/jobs/", console.New(s, console.Config{Password: os.Getenv("CONSOLE_PASSWORD")}))
	server := &http.Server{Addr: *addr, Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		<-s.Ready() // until then, enqueues would fail
		log.Fatal(server.ListenAndServe())
	}()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := s.Run(ctx); err != nil {
		log.Fatal(err)
	}
}
