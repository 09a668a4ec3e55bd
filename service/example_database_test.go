package service_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"flag"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/service"
)

func ExampleParts() { //nolint:testableexamples // it runs until a signal arrives
	dsn := flag.String("database", "", "PostgreSQL `URL`")
	service.Main(context.Background(), service.App{
		Name:  "billing",
		Flags: flag.CommandLine,
		Build: func(context.Context) (service.Parts, error) {
			db, err := sql.Open("pgx", *dsn)
			if err != nil {
				return service.Parts{}, err
			}
			return billing(db), nil
		},
	})
}

var Settle = scheduler.NewJob[string]("settle", scheduler.Timeout(time.Minute))

func billing(db *sql.DB) service.Parts {
	settle := func(ctx context.Context, id string) error {
		_, err := db.ExecContext(ctx, "UPDATE invoices SET settled = true WHERE id = $1", id)
		return err
	}
	return service.Parts{
		Handlers: []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithFunc(Settle, settle)},
		Setup: func(_ context.Context, p *service.Process) error {
			p.Mux.HandleFunc("POST /invoices/{id}/settle", func(w http.ResponseWriter, r *http.Request) {
				if _, err := Settle.Enqueue(r.Context(), p.Client, r.PathValue("id")); err != nil {
					http.Error(w, "try again later", http.StatusServiceUnavailable)
				}
			})
			return nil
		},
		Close: db.Close,
	}
}

func TestBilling_SettlesInvoice(t *testing.T) {
	parts := billing(openTestDatabase(t))
	t.Cleanup(func() { _ = parts.Close() })

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := &service.Process{Client: s, Mux: http.NewServeMux()}
		if err := parts.Setup(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		p.Mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/invoices/7/settle", nil))
		s.Advance(time.Second)
		s.WantRuns(t, "settle", 1)
	}, parts.Handlers...)
}

// openTestDatabase returns a database that expects invoice 7 to be settled. This module
// has no SQL driver.
func openTestDatabase(t *testing.T) *sql.DB {
	conn := new(recordingConn)
	t.Cleanup(func() {
		if conn.invoice != "7" {
			t.Errorf("settled invoice %v, want 7", conn.invoice)
		}
	})
	return sql.OpenDB(conn)
}

type recordingConn struct {
	driver.Conn
	invoice any
}

func (c *recordingConn) Connect(context.Context) (driver.Conn, error) { return c, nil }
func (c *recordingConn) Driver() driver.Driver                        { return nil }
func (c *recordingConn) Close() error                                 { return nil }

func (c *recordingConn) ExecContext(_ context.Context, _ string, args []driver.NamedValue) (driver.Result, error) {
	c.invoice = args[0].Value
	return driver.RowsAffected(1), nil
}
