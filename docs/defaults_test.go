package docs_test

import (
	"context"
	"fmt"
	"os"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

func TestDefaults_MatchConstants(t *testing.T) {
	spec := runspec.Default("task")
	wantDocumented(t, map[string]any{
		"`InQueue`":                             spec.Queue,
		"`Priority`":                            spec.Priority,
		"`Backoff.Attempts`":                    spec.Retry.Attempts,
		"`Backoff.Initial`":                     time.Duration(spec.Retry.Initial),
		"`Backoff.Max`":                         time.Duration(spec.Retry.Max),
		"`Backoff.Factor`":                      spec.Retry.Factor,
		"`Backoff.Jitter`":                      spec.Retry.Jitter,
		"Size of one `EnqueueMany` call":        byteSize(cluster.MaxEntryBytes),
		"`Overlap`":                             scheduler.OverlapPolicy(0),
		"`CatchUp`":                             scheduler.CatchUp{}.Policy,
		"Cron expression length":                byteSize(cron.MaxLength),
		"Versions per schedule":                 store.MaxVersions,
		"Schedule file size":                    byteSize(schedfile.MaxBytes),
		"Input nesting depth":                   runspec.MaxInputDepth,
		"Schedule file nesting depth":           schedfile.MaxDepth,
		"iCalendar file size":                   byteSize(icalendar.MaxFile),
		"Stored times of an iCalendar file":     byteSize(icalendar.MaxStored),
		"`WithRunCache`":                        byteSize(store.DefaultCacheBytes),
		"Steps per run":                         store.MaxSteps,
		"Dependencies per step":                 store.MaxNeeds,
		"Cleanup's wait for a canceled handler": store.StopTimeout,
		"Audit records":                         store.MaxChanges,
		"Log held back for a failing archive":   byteSize(cluster.MaxHeldBack),
		"One `records` value":                   byteSize(store.MaxRecord),
		"All `records` values":                  byteSize(store.MaxRecords),
		"`cluster.Config.Heartbeat`":            cluster.DefaultHeartbeat,
		"`cluster.Config.Election`":             cluster.DefaultElection,
		"`cluster.Config.Lease`":                cluster.DefaultLease,
		"`cluster.Config.MaxClockSkew`":         cluster.DefaultMaxClockSkew,
	})
}

func TestDefaults_MatchValidation(t *testing.T) {
	// largest returns the highest n for which New accepts option(n).
	largest := func(option func(n int) scheduler.Option) int {
		return sort.Search(1<<19, func(n int) bool {
			_, err := scheduler.New(scheduler.WithTasks(Report.Name()), option(n+1))
			return err != nil
		})
	}
	daily := func(input string, opts ...scheduler.ScheduleOption) scheduler.Option {
		return scheduler.WithSchedule("daily", scheduler.Cron("@daily"), Report.With(input), opts...)
	}

	wantDocumented(t, map[string]any{
		"Name or key length": byteSize(largest(func(n int) scheduler.Option {
			return scheduler.WithTasks(strings.Repeat("x", n))
		})),
		"`WithMaxPayload`": byteSize(len(`""`) + largest(func(n int) scheduler.Option {
			return daily(strings.Repeat("x", n))
		})),
		"Runs per `WithBatch` call": largest(func(n int) scheduler.Option {
			return scheduler.WithBatch(Embed, n, 0, func(context.Context, []string) ([]Vector, error) { return nil, nil })
		}),
		"`OverlapQueue` length": largest(func(n int) scheduler.Option {
			return daily("", scheduler.Overlap(scheduler.OverlapQueue(n)))
		}),
		"`CatchUp.MaxCount`": largest(func(n int) scheduler.Option {
			return daily("", scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: n})
		}),
	})
}

func TestDefaults_MatchStats(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		stats, err := s.Stats(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		wantDocumented(t, map[string]any{
			"`Breaker.Share`":  stats.Queues[0].Breaker.Share,
			"`Breaker.Min`":    stats.Queues[1].Breaker.Min,
			"`Breaker.Within`": stats.Queues[1].Breaker.Within,
			"`Tenant.Weight`":  stats.Tenants[0].Weight,
		})
	}, apitest.ProductionRetention, scheduler.WithQueue("a", scheduler.Queue{Breaker: scheduler.Breaker{Min: 1}}),
		scheduler.WithQueue("b", scheduler.Queue{Breaker: scheduler.Breaker{Share: 1}}),
		scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}))
}

// wantDocumented checks that defaults.md has a table row for each name and value.
func wantDocumented(t *testing.T, values map[string]any) {
	t.Helper()
	data, err := os.ReadFile("defaults.md")
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(data), ",", "") // thousands separators
	shorten := strings.NewReplacer("h0m0s", "h", "m0s", "m")
	for name, value := range values {
		row := "| " + name + " | " + shorten.Replace(fmt.Sprint(value)) + " |"
		if !strings.Contains(page, row) {
			t.Errorf("defaults.md lacks the row %s", row)
		}
	}
}

func byteSize(n int) string {
	units := []string{"bytes", "KiB", "MiB", "GiB"}
	for ; n%1024 == 0 && len(units) > 1; units = units[1:] {
		n /= 1024
	}
	return fmt.Sprint(n, " ", units[0])
}
