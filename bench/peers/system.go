package main

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"time"
)

// A systemUnderTest is a job queue or workflow engine to benchmark. Its withQueue
// and withEngine functions start the library, pass it to the "use" callback, and
// shut it down. dir holds the library's data or its server's socket. The library
// calls the "handle" callback for each job or workflow step.
type systemUnderTest struct {
	name        string
	startServer func(ctx context.Context, dir string) (*databaseServer, error) // nil if embedded
	withQueue   func(ctx context.Context, c queueConfig, use func(jobQueue) error) error
	withEngine  func(ctx context.Context, dir string, handle func(), use func(workflowFunc) error) error
	withMailer  mailerFunc
}

var (
	escapementSystem = &systemUnderTest{name: "Escapement", withQueue: withEscapementQueue, withEngine: withEscapementEngine, withMailer: withEscapementMailer}
	riverSystem      = riverOn(startPostgres, riverCooldown)
	sqliteSystem     = &systemUnderTest{name: "River on SQLite", withQueue: withRiverOnSQLite}
	asynqSystem      = &systemUnderTest{name: "asynq", startServer: startRedis, withQueue: withAsynq, withMailer: withAsynqMailer}
	dbosSystem       = &systemUnderTest{name: "DBOS", startServer: startPostgres, withEngine: withDBOS}

	systems = []*systemUnderTest{escapementSystem, riverSystem, sqliteSystem, asynqSystem, dbosSystem}
	queues  = []*systemUnderTest{escapementSystem, riverSystem, sqliteSystem, asynqSystem}
	engines = []*systemUnderTest{escapementSystem, dbosSystem}
)

// A queueConfig holds the settings of a jobQueue.
type queueConfig struct {
	dir       string
	handle    jobHandler
	realistic bool // run the nearest equivalent of package realistic's jobs
	lightLoad bool // omit tuning for throughput that causes writes while idle
}

// A jobHandler is called with the input of each job.
type jobHandler func(invoicePayload)

// A jobQueue is a running job queue with a worker. It is safe for concurrent use.
type jobQueue interface {
	// enqueue durably stores jobs, due after delay, in the fastest way available.
	enqueue(ctx context.Context, jobs []invoicePayload, delay time.Duration) error
	// completed returns the number of jobs whose outcome is durable.
	completed(ctx context.Context) (int64, error)
}

// A workflowFunc runs a workflow of workflowSteps sequential steps and waits for
// its durable result.
type workflowFunc func(ctx context.Context, in invoicePayload) error

const workflowSteps = 10

// An invoicePayload is the input of every job. Its JSON encoding is 256 bytes long.
type invoicePayload struct {
	Number   int64   `json:"number"`
	Customer string  `json:"customer"`
	Email    string  `json:"email"`
	Amount   float64 `json:"amount"`
	Currency string  `json:"currency"`
	Paid     bool    `json:"paid"`
	Note     string  `json:"note"`
}

// newInvoices returns n inputs with random text, so that compression gives no
// system an unrealistic advantage.
func newInvoices(n int) []invoicePayload {
	all := make([]invoicePayload, n)
	for i := range all {
		note := rand.Text() + rand.Text() + rand.Text() + rand.Text() + rand.Text()
		all[i] = invoicePayload{
			Number: 10_000_000 + int64(i), Customer: rand.Text()[:14], Email: rand.Text()[:14] + "@example.com",
			Amount: 1249.95, Currency: "EUR", Note: note[:115],
		}
	}
	return all
}

var errorLog = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
