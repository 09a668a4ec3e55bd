package offsite_test

import (
	"context"
	"log"
	"os"
	"os/signal"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/offsite"
)

// This node streams its data to a bucket, and restores it after losing its disk.
// The credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
func ExampleWithBackups() { //nolint:testableexamples // needs an object store
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir("data"),
		offsite.WithBackups(offsite.Config{
			URL:       "s3://backups/payroll?endpoint=https://s3.example.com",
			Retention: 30 * 24 * time.Hour,
		}),
		scheduler.WithAutoRestore(),
	)
	if err != nil {
		log.Fatal(err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := s.Run(ctx); err != nil { // uploads the last changes before it returns
		log.Print(err)
	}
}
