package docs_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestBackupsAndCluster(t *testing.T) {
	_, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(t.TempDir()),
		scheduler.WithBackups("/backup/scheduler", time.Hour, 48), // hourly, retaining 48
		scheduler.WithCluster(cluster.Config{
			ID: "a", Bind: ":7400", Advertise: "a.internal:7400", // differs per node
			Peers: []cluster.Peer{
				{ID: "a", Address: "a.internal:7400"}, {ID: "b", Address: "b.internal:7400"}, {ID: "c", Address: "c.internal:7400"},
			},
			Secret: os.Getenv("CLUSTER_SECRET"), // shared by all nodes: openssl rand -hex 32
		}),
	)
	if err == nil || !strings.Contains(err.Error(), "Secret") { // the variable is empty here
		t.Errorf("New() = %v, want an error about the missing Secret", err)
	}
}

func pauseAndPrintAudit(ctx context.Context, s *scheduler.Scheduler, w io.Writer) error {
	ctx = scheduler.By(ctx, "ann", "the bank is down")
	err := s.PauseQueue(ctx, "payments")
	if err != nil {
		return err
	}
	for e, err := range s.Events(ctx, scheduler.EventFilter{Kinds: []string{"changed", "refused"}}) {
		if err != nil {
			return err
		}
		fmt.Fprintln(w, e.Time, e.Author, e.Action, e.Target, e.Note) // … ann pause queue payments the bank is down
	}
	return nil
}

func TestAuditLog(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		var out strings.Builder
		if err := pauseAndPrintAudit(t.Context(), s.Scheduler, &out); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(out.String(), " ann pause queue payments the bank is down\n") {
			t.Errorf("got %q, want the queue pause with its author and note", out.String())
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithQueue("payments", scheduler.Queue{}))
}

func printEvents(ctx context.Context, s *scheduler.Scheduler, w io.Writer) error {
	for e, err := range s.Events(ctx, scheduler.EventFilter{Follow: true, Kinds: []string{"finished", "rescheduled"}}) {
		if err != nil {
			return err
		}
		fmt.Fprintln(w, e.Time, e.Task, e.Run, e.State, e.Outcome) // … mail.send 0194e2a1-… succeeded succeeded
	}
	return nil
}

func TestFollow(t *testing.T) {
	var out strings.Builder
	mail := scheduler.NewJob[string]("mail.send", scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Second) // let the subscription start
		sent, err := mail.Enqueue(t.Context(), s, "ann")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := sent.Wait(t.Context()); err != nil { // otherwise shutdown may release the run before it starts
			t.Fatal(err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(mail, func(context.Context, string) error { return nil }),
		scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error { return printEvents(ctx, s, &out) }))
	if got := out.String(); !strings.Contains(got, " mail.send ") || !strings.HasSuffix(got, " succeeded succeeded\n") {
		t.Errorf("got %q, want a succeeded event for mail.send", got)
	}
}

func TestDocs_ListEveryMetric(t *testing.T) {
	source, err := os.ReadFile("../internal/telemetry/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(source)) {
		name, ok := strings.CutPrefix(line, "//\tescapement.")
		if name, _, _ = strings.Cut(name, " "); ok && !strings.Contains(string(page), "| `"+name+"` |") {
			t.Errorf("reference/metrics.md does not list escapement.%s", name)
		}
	}
}

var (
	alerted  = regexp.MustCompile(`\bescapement_\w+`)
	metricOf = regexp.MustCompile("(?m)^\\| `([\\w.]+)` \\| (\\w+) \\| ([^ ]+) \\|")
)

// An alert on a misspelled metric silently never fires.
func TestAlerts_UseExistingMetrics(t *testing.T) {
	page, err := os.ReadFile("reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}

	// Translate names as the OpenTelemetry Prometheus exporter does.
	known := make(map[string]bool)
	for _, m := range metricOf.FindAllStringSubmatch(string(page), -1) {
		name := "escapement_" + strings.ReplaceAll(m[1], ".", "_") + map[string]string{"s": "_seconds", "By": "_bytes"}[m[3]]
		known[name+map[string]string{"counter": "_total", "histogram": "_bucket"}[m[2]]] = true
	}

	var used []string
	for _, name := range []string{"rules.yaml", "dashboard.json"} {
		text, err := os.ReadFile("../deploy/monitoring/" + name)
		if err != nil {
			t.Fatal(err)
		}
		used = append(used, alerted.FindAllString(string(text), -1)...)
	}
	for _, name := range used {
		if !known[name] {
			t.Errorf("unknown metric %s", name)
		}
	}
	if len(used) < 7 {
		t.Errorf("rules use metrics %v, want at least 7", used)
	}
}

var _, _ = serveProbes, stopAfterDrain

func serveProbes(mux *http.ServeMux, s *scheduler.Scheduler) {
	mux.Handle("GET /readyz", s.ReadinessHandler())
	mux.Handle("GET /livez", s.LivenessHandler())
}

func stopAfterDrain(server *http.Server) scheduler.Option {
	return scheduler.WithBackground(func(ctx context.Context, _ *scheduler.Scheduler) error {
		<-ctx.Done()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		return server.Shutdown(ctx)
	})
}
