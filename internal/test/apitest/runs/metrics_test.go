package runs_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// readMetric returns the values of a counter or gauge by their attributes.
func readMetric(t *testing.T, reader metric.Reader, name string) map[string]float64 {
	t.Helper()
	var all metricdata.ResourceMetrics
	apitest.NoError(t, reader.Collect(t.Context(), &all))
	values := make(map[string]float64)
	for _, m := range all.ScopeMetrics[0].Metrics {
		if m.Name != "escapement."+name {
			continue
		}
		switch data := m.Data.(type) {
		case metricdata.Gauge[float64]:
			for _, p := range data.DataPoints {
				values[p.Attributes.Encoded(attribute.DefaultEncoder())] = p.Value
			}
		case metricdata.Sum[int64]:
			for _, p := range data.DataPoints {
				values[p.Attributes.Encoded(attribute.DefaultEncoder())] = float64(p.Value)
			}
		}
	}
	return values
}

func TestLongMetrics_CountEachRejectedEnqueueOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, reader := t.Context(), metric.NewManualReader()
		s := apitest.Start(t, scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))),
			scheduler.WithTasks("mail"), scheduler.WithQueue("full", scheduler.Queue{MaxWaiting: 1}), scheduler.WithMaxPayload(1024))
		mail := scheduler.NewJob[string]("mail")
		apitest.Enqueue(t, s, mail, "", scheduler.InQueue("full"), scheduler.Unique("taken"))
		apitest.NoError(t, s.Schedule(ctx, "digest", scheduler.Every(time.Hour), mail.With("")))
		apitest.NoError(t, apitest.ErrOf(s.RunNow(ctx, "digest")))

		client, _ := remotetest.NewClient(t, s)
		forbidden, _ := remotetest.NewClient(t, s, remote.Authorize(func(context.Context, remote.Access) error { return errors.New("no") }))
		post := func(config console.Config, path, body string) func() {
			config.Token = "a-token-that-is-long-enough-for-the-console"
			handler := console.New(s, config)
			return func() {
				r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/api/v1/"+path, strings.NewReader(body))
				r.Header = http.Header{"Authorization": {"Bearer " + config.Token}, "Content-Type": {"application/json"}, "Idempotency-Key": {path + body}}
				w := httptest.NewRecorder()
				handler.ServeHTTP(w, r)
				t.Logf("%s %.60s: %d", path, body, w.Code)
			}
		}
		enqueue := func(c scheduler.Client, calls ...scheduler.Call) func() {
			return func() { t.Log(apitest.ErrOf(c.EnqueueMany(ctx, calls))) }
		}
		overQuota, unknown := mail.With("", scheduler.InQueue("full")), scheduler.NewJob[string]("misspelled").With("")
		accepted := post(console.Config{}, "runs", `{"task":"mail"}`)
		order := scheduler.NewSignal[string]("order")

		want := make(map[string]float64)
		for _, c := range []struct {
			name   string
			call   func()
			series string
		}{
			{"quota", enqueue(s, overQuota), "reason=overloaded,task=mail"},
			{"batch", enqueue(s, overQuota, mail.With("")), "reason=overloaded,task=mail"},
			{"unknown task", enqueue(s, unknown), "reason=unknown_task,task=_OTHER"},
			{"large input", enqueue(s, mail.With(strings.Repeat("x", 2000))), "reason=too_large,task=mail"},
			{"invalid option", enqueue(s, mail.With("", scheduler.Timeout(-time.Second))), "reason=invalid,task=mail"},
			{"unique key", enqueue(s, mail.With("", scheduler.Unique("taken"))), "reason=conflict,task=mail"},
			{"skipped duplicate", func() { t.Log(s.EnqueueEach(ctx, []scheduler.Call{mail.With("", scheduler.Unique("taken"))})) }, ""},
			{"RunNow", func() { t.Log(s.RunNow(ctx, "digest")) }, "reason=conflict,task=mail"},
			{"SendOrStart", func() { t.Log(order.SendOrStart(ctx, s, overQuota.With(scheduler.Unique("new")), "")) }, "reason=overloaded,task=mail"},
			{"gRPC quota", enqueue(client, overQuota), "reason=overloaded,task=mail"},
			{"gRPC denied", enqueue(forbidden, mail.With("")), "reason=denied,task=mail"},
			{"HTTP quota", post(console.Config{}, "runs", `{"task":"mail","queue":"full"}`), "reason=overloaded,task=mail"},
			{"HTTP batch", post(console.Config{}, "runs/many", `{"runs":[{"task":"mail","queue":"full"}]}`), "reason=overloaded,task=mail"},
			{"HTTP malformed", post(console.Config{}, "runs", `{`), "reason=invalid,task=_OTHER"},
			{"HTTP accepted", accepted, ""},
			{"HTTP repeated", accepted, ""},
			{"shut down", func() { apitest.Shutdown(t, s); enqueue(s, overQuota)() }, "reason=unavailable,task=_OTHER"},
		} {
			c.call()
			if c.series != "" {
				want[c.series]++
			}
			got := readMetric(t, reader, "enqueues.rejected")
			apitest.WantEqual(t, c.name, got, want)
			want = got
		}
	})
}

func TestLongMetrics_CountEachRejectionOfStandbyOnce(t *testing.T) {
	dir := t.TempDir()
	start := func(reader metric.Reader) *scheduler.Scheduler {
		return apitest.StartRealTime(t, scheduler.WithDataDir(dir), remote.WithStandby(), scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))),
			scheduler.WithTasks("mail"), scheduler.WithQueue("full", scheduler.Queue{MaxWaiting: 1}))
	}
	ofOwner, ofStandby := metric.NewManualReader(), metric.NewManualReader()
	mail := scheduler.NewJob[string]("mail")
	apitest.Enqueue(t, start(ofOwner), mail, "", scheduler.InQueue("full"))
	standby := start(ofStandby)

	for _, option := range []scheduler.RunOption{scheduler.InQueue("full"), scheduler.Timeout(-time.Second)} {
		if _, err := mail.Enqueue(t.Context(), standby, "", option); err == nil {
			t.Fatal("the run was accepted")
		}
	}
	apitest.WantEqual(t, "owner", readMetric(t, ofOwner, "enqueues.rejected"), map[string]float64{"reason=overloaded,task=mail": 1})
	apitest.WantEqual(t, "standby", readMetric(t, ofStandby, "enqueues.rejected"), map[string]float64{"reason=invalid,task=_OTHER": 1})
}

func TestMetrics_DueAgeIncludesRunsBehindOrderedKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := metric.NewManualReader()
		s := apitest.Start(t, scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))),
			scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithQueue("ledger", scheduler.Queue{Ordered: true}))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("ledger"), scheduler.Key("account"), scheduler.In(time.Hour))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("ledger"), scheduler.Key("account"))
		time.Sleep(10 * time.Minute)

		apitest.WantEqual(t, "oldest_age", readMetric(t, reader, "queue.oldest_age")["queue=ledger"], 0)
		apitest.WantEqual(t, "oldest_due_age", readMetric(t, reader, "queue.oldest_due_age")["queue=ledger"], 600)
		demand, err := s.Demand(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "ledger", demand[len(demand)-1], scheduler.Demand{Queue: "ledger", Held: 1, Oldest: 10 * time.Minute})
	})
}
