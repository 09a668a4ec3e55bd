// Command webapp is a sign-up service with a database, the outbox, a workflow that sends
// mail over HTTP, a daily schedule and the console. See README.md.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/escapement-go/scheduler"
)

var (
	addr       = flag.String("addr", "localhost:8080", "address to listen on")
	dataDir    = flag.String("data", "data", "directory for the scheduler and SQLite")
	generation = flag.Uint64("generation", 1, "number of this deploy; raise it for a rollback too")
	once       = flag.Bool("once", false, "exit as soon as the scheduler is ready")
)

var errNoPassword = errors.New("set CONSOLE_PASSWORD to protect the console")

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	password := os.Getenv("CONSOLE_PASSWORD")
	if password == "" && !*once {
		return errNoPassword
	}

	db, box, err := openDatabase(ctx, os.Getenv("DATABASE_URL"), *dataDir)
	if err != nil {
		return fmt.Errorf("open database: %w", err)
	}
	defer db.Close()

	app := &App{
		db: db, box: box, mailURL: os.Getenv("MAIL_URL"), now: time.Now,

		jobsDir:    filepath.Join(*dataDir, "jobs"),
		backupDir:  cmp.Or(os.Getenv("BACKUP_DIR"), filepath.Join(*dataDir, "backups")),
		alertURL:   os.Getenv("WEBHOOK_URL"),
		generation: *generation,
	}
	s, err := scheduler.New(app.Options()...)
	if err != nil {
		return err
	}
	if err := app.AddJobs(s); err != nil {
		return err
	}

	// The scheduler starts before the first request, and stops after the last.
	group, ctx := errgroup.WithContext(ctx)
	jobs, stopJobs := context.WithCancel(context.WithoutCancel(ctx))
	group.Go(func() error { return s.Run(jobs) })
	group.Go(func() error {
		defer stopJobs()
		select {
		case <-s.Ready():
			if *once {
				return nil
			}
			return serve(ctx, app.Routes(s, password))
		case <-ctx.Done():
			return nil
		}
	})
	return group.Wait()
}

// serve handles requests until ctx is done, and then lets those in flight finish.
func serve(ctx context.Context, handler http.Handler) error {
	listener, err := net.Listen("tcp", *addr)
	if err != nil {
		return err
	}
	log.Printf("the console is at http://%s/admin/jobs/", listener.Addr())

	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err = <-failed:
	case <-ctx.Done():
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return errors.Join(err, server.Shutdown(ctx))
}
