package main

import (
	"crypto/rand"
	"database/sql"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/escapement-go/scheduler/schedulertest"
)

type fixture struct {
	app  *App
	url  string
	mail fakeMail

	alerts atomic.Int64 // requests to the webhook
}

// runApp runs a parallel test against the whole application, with production's options.
func runApp(t *testing.T, test func(*testing.T, *schedulertest.Scheduler, *fixture)) {
	t.Parallel()
	db, box, err := openDatabase(t.Context(), testDatabaseURL(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	f := new(fixture)
	provider := httptest.NewServer(&f.mail)
	defer provider.Close()
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { f.alerts.Add(1) }))
	defer webhook.Close()
	f.app = &App{
		db: db, box: box, mailURL: provider.URL, alertURL: webhook.URL, generation: 1,
		jobsDir: "data/jobs", backupDir: "data/backups", // redirected by schedulertest
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.app.now = s.Now
		server := httptest.NewServer(f.app.Routes(s.Scheduler, rand.Text()))
		defer server.Close()
		f.url = server.URL

		test(t, s, f)
	}, append(f.app.Options(), schedulertest.BeforeStart(f.app.AddJobs), schedulertest.RealIO())...)
}

// testDatabaseURL creates a schema for one test in the PostgreSQL database at
// TEST_DATABASE_URL. Without that variable it returns "", which selects SQLite.
func testDatabaseURL(t *testing.T) string {
	address := os.Getenv("TEST_DATABASE_URL")
	if address == "" {
		return ""
	}
	config, err := pgx.ParseConfig(address)
	if err != nil {
		t.Fatal(err)
	}
	name := "test_" + rand.Text()
	config.RuntimeParams["search_path"] = name

	admin := stdlib.OpenDB(*config)
	t.Cleanup(func() { admin.Close() })
	execute(t, admin, "CREATE SCHEMA "+name)
	t.Cleanup(func() { execute(t, admin, "DROP SCHEMA "+name+" CASCADE") })
	return stdlib.RegisterConnConfig(config)
}

func execute(t *testing.T, db *sql.DB, statement string) {
	t.Helper()
	if _, err := db.Exec(statement); err != nil {
		t.Fatal(err)
	}
}

func (f *fixture) post(t *testing.T, path, email string, want int) {
	t.Helper()
	response, err := http.PostForm(f.url+path, url.Values{"email": {email}})
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != want {
		t.Fatalf("POST %s for %q: got %s, want %d", path, email, response.Status, want)
	}
}

// fakeMail is a mail provider that sends one message per idempotency key.
type fakeMail struct {
	down         atomic.Bool
	losesReplies atomic.Bool // it sends the message, but the caller gets an error

	mu         sync.Mutex
	keys, sent []string
}

func (m *fakeMail) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if m.down.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if key := r.Header.Get("Idempotency-Key"); !slices.Contains(m.keys, key) {
		m.keys = append(m.keys, key)
		m.sent = append(m.sent, r.FormValue("to")+": "+r.FormValue("subject"))
	}
	if m.losesReplies.Load() {
		w.WriteHeader(http.StatusGatewayTimeout)
	}
}

func (m *fakeMail) want(t *testing.T, want ...string) {
	t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Equal(m.sent, want) {
		t.Errorf("got mail %q, want %q", m.sent, want)
	}
}
