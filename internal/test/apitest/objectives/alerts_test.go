package objectives_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

var lenient = scheduler.Objective{Within: day, Tolerate: 0.99}

// severities returns the severities of the problems of each kind.
func severities(t *testing.T, s *scheduler.Scheduler) map[string]string {
	t.Helper()
	all := make(map[string]string)
	for _, p := range s.Health(t.Context()).Problems {
		if !strings.Contains(all[p.Kind], p.Severity) {
			all[p.Kind] += p.Severity
		}
	}
	return all
}

func consoleAlerts(t *testing.T, s *scheduler.Scheduler) (titles []string) {
	t.Helper()
	var overview console.Overview
	get(t, s, console.Scope{}, "overview", &overview)
	for _, n := range overview.Needs {
		titles = append(titles, n.Title)
	}
	return titles
}

func TestLongObjective_TurnsGuessesIntoNotices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		approval := scheduler.NewSignal[bool]("approval")
		review := scheduler.NewJob[int]("review", scheduler.Expect(lenient))
		s := apitest.Start(t, p.option(), expecting(lenient), scheduler.WithFunc(review, func(ctx context.Context, _ int) error {
			return apitest.ErrOf(approval.Next(ctx).Wait(ctx))
		}))

		apitest.Enqueue(t, s, review, 0)
		apitest.Enqueue(t, s, charge, script{}, scheduler.Requires("zone", "moon"))
		for i := range 15 { // more than Health lists
			apitest.Enqueue(t, s, charge, script{Failures: 99})
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("failing-", i), scheduler.Cron("5 * * * *"), charge.With(script{Fails: true})))
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("slow-", i), scheduler.Cron("*/2 * * * *"), charge.With(script{Takes: 30 * minute}), scheduler.Overlap(scheduler.OverlapSkip)))
		}
		time.Sleep(20 * minute)

		p.want(t, "with objectives")
		apitest.WantLines(t, "console", consoleAlerts(t, s))
		want := map[string]string{"task_failing": "info", "task_unschedulable": "info", "schedule_failing": "info", "schedule_skipping": "info", "omitted": "info"}
		apitest.WantEqual(t, "health", severities(t, s), want)
	})
}

func TestLongObjective_WithoutDeadlineKeepsAlertsAboutDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		s := apitest.Start(t, p.option(), expecting(scheduler.Objective{Tolerate: 0.5}))
		apitest.Enqueue(t, s, charge, script{}, scheduler.Requires("zone", "moon"))
		time.Sleep(5 * minute)
		p.want(t, "without a worker", "firing: No worker for charge")
	})
}

func TestLongBacklogAlert_RemainsForOtherTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		s := apitest.Start(t, p.option(), expecting(lenient), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
		apitest.Enqueue(t, s, charge, script{})
		time.Sleep(10 * minute)
		p.want(t, "with only a task that has an objective")
		apitest.WantLines(t, "console", consoleAlerts(t, s))

		other := apitest.Enqueue(t, s, apitest.Echo, "").ID()
		time.Sleep(5 * minute)
		apitest.WantLines(t, "console", consoleAlerts(t, s), "Backlog in default")
		for _, n := range p.want(t, "with another task", "firing: Backlog in default") {
			apitest.WantEqual(t, "the alert's run", n.Alert.Values.Run, other)
		}

		apitest.NoError(t, s.Cancel(t.Context(), other))
		time.Sleep(10 * minute)
		p.want(t, "without it", "resolved: Backlog in default")
	})
}

func TestObjective_HasGauge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := metric.NewManualReader()
		s := apitest.Start(t, expecting(tenMinutes), scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))))
		read := func() (lines []string) {
			var all metricdata.ResourceMetrics
			apitest.NoError(t, reader.Collect(t.Context(), &all))
			for _, m := range all.ScopeMetrics[0].Metrics {
				if gauge, ok := m.Data.(metricdata.Gauge[float64]); ok && m.Name == "escapement.objective.missed" {
					for _, point := range gauge.DataPoints {
						task, _ := point.Attributes.Value("task")
						lines = append(lines, fmt.Sprint(task.AsString(), " ", point.Value))
					}
				}
			}
			return lines
		}

		apitest.WantLines(t, "at first", read(), "charge 0")
		apitest.Enqueue(t, s, charge, script{Fails: true})
		time.Sleep(check)
		apitest.WantLines(t, "after a failure", read(), "charge 1")
	})
}

// A shop has mail with bad addresses, webhooks with dead endpoints, and a nightly batch.
type shop struct {
	*testing.T
	sched *scheduler.Scheduler
	pager pager
	rng   *rand.Rand
	step  time.Duration // between runs of mail

	mailErr  atomic.Pointer[error]
	stopped  bool // nothing enqueues mail
	enqueued int
}

var (
	mail   = scheduler.NewJob[bool]("mail", scheduler.InQueue("mail"), scheduler.Expect(scheduler.Objective{Within: 10 * minute, Tolerate: 0.02, Every: 2 * hour}))
	hook   = scheduler.NewJob[script]("hook", scheduler.Expect(scheduler.Objective{Within: 5 * minute, Tolerate: 0.1, Every: 3 * hour}))
	export = scheduler.NewJob[script]("export", scheduler.InQueue("batch"), scheduler.Expect(scheduler.Objective{Within: 2 * hour, Every: 26 * hour}))
)

// openShop has a real webhook only in thorough tests, because a week of its checks takes minutes of CPU.
func openShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{T: t, rng: rand.New(rand.NewPCG(1, 1)), step: 10 * minute}
	notifier := scheduler.WithBackground(s.pageFromHealth)
	if thorough.All() {
		notifier = s.pager.option()
	}
	s.sched = apitest.Start(t, notifier, scheduler.WithQueue("batch", scheduler.Queue{Limit: 1}),
		scheduler.WithFunc(hook, follow), scheduler.WithFunc(export, follow),
		scheduler.WithFunc(mail, func(ctx context.Context, badAddress bool) error {
			if err := s.mailErr.Load(); err != nil {
				return *err
			}
			return follow(ctx, script{Fails: badAddress})
		}))
	return s
}

// pageFromHealth notifies the pager whenever a warning begins or ends.
func (s *shop) pageFromHealth(ctx context.Context, sched *scheduler.Scheduler) error {
	var open map[string]console.Need
	for clock.Sleep(ctx, minute) {
		current := make(map[string]console.Need)
		for _, p := range sched.Health(ctx).Problems {
			title := p.Subject + " " + strings.Replace(p.Kind, "objective_missed", "misses its objective", 1)
			if p.Severity != "info" {
				current[title] = console.Need{Title: title, Text: p.Reason}
			}
		}
		s.pager.addMissing("firing", current, open)
		s.pager.addMissing("resolved", open, current)
		open = current
	}
	return nil
}

// addMissing records a notification for each of the alerts that others lacks.
func (p *pager) addMissing(status string, alerts, others map[string]console.Need) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, alert := range alerts {
		if _, ok := others[key]; !ok {
			p.received = append(p.received, console.Notification{Status: status, Alert: alert})
		}
	}
}

func (s *shop) run(d time.Duration) {
	s.Helper()
	for range d / s.step {
		if !s.stopped {
			apitest.Enqueue(s.T, s.sched, mail, s.rng.IntN(200) == 0, scheduler.ForTenant(fmt.Sprint("shop-", s.rng.IntN(20))))
		}
		if s.enqueued++; s.enqueued%2 == 0 {
			var in script
			if s.rng.IntN(20) == 0 {
				in.Failures = 99
			}
			apitest.Enqueue(s.T, s.sched, hook, in)
		}
		if time.Since(apitest.Epoch).Truncate(s.step)%day == hour {
			for range 20 {
				apitest.Enqueue(s.T, s.sched, export, script{Takes: 3 * minute})
			}
		}
		time.Sleep(s.step)
	}
}

// suffer checks that an incident pages once within deadline, and is resolved only after it is over.
func (s *shop) suffer(deadline, lasts time.Duration, cause string, setBroken func(bool)) {
	s.Helper()
	s.pager.want(s.T, "before the incident")
	setBroken(true)
	s.run(deadline)
	for _, n := range s.pager.want(s.T, "at the deadline", "firing: mail misses its objective") {
		if !strings.Contains(n.Alert.Text, cause) {
			s.Errorf("got %q, want the cause %q", n.Alert.Text, cause)
		}
	}
	s.run(lasts - deadline)
	s.pager.want(s.T, "during the incident")
	setBroken(false)
	s.run(2 * hour)
	s.pager.want(s.T, "after the repair", "resolved: mail misses its objective")
}

func (s *shop) failMail(err error) func(bool) {
	return func(broken bool) {
		s.mailErr.Store(nil)
		if broken {
			s.mailErr.Store(&err)
		}
	}
}

func TestLongWeek_PagesOnlyForIncidents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openShop(t)
		s.run(day)
		s.suffer(hour, 3*hour, "no such column", s.failMail(errors.New("no such column")))
		s.run(day)
		s.suffer(hour, 8*hour, "on a blocklist", s.failMail(scheduler.Permanent(errors.New("on a blocklist"))))
		s.run(day)
		s.suffer(hour, 3*hour, "paused", func(broken bool) {
			change := s.sched.ResumeQueue
			if broken {
				change = s.sched.PauseQueue
			}
			apitest.NoError(t, change(t.Context(), "mail"))
		})
		s.run(day)
		s.suffer(130*minute, 6*hour, "enqueued", func(broken bool) { s.stopped = broken })
		s.run(7*day - time.Since(apitest.Epoch))
		s.pager.want(t, "at the end of the week")
	})
}
