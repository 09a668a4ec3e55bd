package ai

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// An objectiveSuggestion is an objective that a task's history would have met, as code.
type objectiveSuggestion struct {
	Go     string   `json:"go,omitzero"`            // an option of the task
	File   string   `json:"commands_file,omitzero"` // fields of the command
	Python string   `json:"python,omitzero"`        // arguments of worker.task
	Basis  []string `json:"basis,omitempty"`
	None   string   `json:"no_suggestion,omitzero"` // why the other fields are empty
}

const (
	objectiveDays = 56

	minObjectiveRuns = 5
	minObjectiveSpan = 24 * time.Hour

	// minEverySpan is the shortest history from which Every is suggested. It covers each day of the
	// week, and the default retention keeps this much history of a daily job.
	minEverySpan = 6*24*time.Hour - time.Hour

	// Fewer misses than this are treated as isolated incidents, not as a normal miss rate.
	minToleratedMisses = 5
)

// tolerances are the values of Tolerate that may be suggested.
var tolerances = []float64{0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.3, 0.5}

// suggestObjective derives an objective from the runs of a task that were enqueued in the last days.
func suggestObjective(ctx context.Context, sched *scheduler.Scheduler, task string, days int) (objectiveSuggestion, error) {
	now := time.Now()
	sample, err := sampleTask(ctx, sched, task, now.Add(-time.Duration(days)*24*time.Hour), now)
	if err != nil {
		return objectiveSuggestion{}, err
	}
	return sample.suggest(), nil
}

func (s *taskSample) suggest() objectiveSuggestion {
	if len(s.latencies) < minObjectiveRuns || s.span() < minObjectiveSpan {
		return objectiveSuggestion{None: fmt.Sprintf("the history is too short: %s succeeded over %v, and at least %d over a day are needed",
			formatRuns(s.succeeded), s.span(), minObjectiveRuns)}
	}

	latencies := slices.Sorted(slices.Values(s.latencies))
	slow := latencies[len(latencies)*99/100]
	within := roundUpDuration(2 * slow)
	basis := []string{fmt.Sprintf("Within is at least twice the %s in which 99 %% of %s sampled successes finished after they were first due", formatDuration(slow), formatCount(len(latencies)))}
	if s.fromCreate > 0 {
		basis = append(basis, fmt.Sprintf("%s had no record of the first due time; if they were enqueued with a delay, subtract it from Within", formatRuns(s.fromCreate)))
	}

	misses, runs := s.misses(within)
	missed := fmt.Sprintf("%s of %s (%s) failed, expired or were late", formatCount(misses), formatRuns(runs), formatPercent(misses, runs))
	tolerate := 0.0
	if misses < minToleratedMisses {
		basis = append(basis, "Tolerate is zero, so each miss raises the alert: "+missed)
	} else {
		i := slices.IndexFunc(tolerances, func(t float64) bool { return t >= 2*float64(misses)/float64(runs) })
		if i < 0 {
			return objectiveSuggestion{None: "the history does not look normal: " + missed}
		}
		tolerate = tolerances[i]
		basis = append(basis, "Tolerate is at least twice the share that missed: "+missed)
	}

	var every time.Duration
	if s.span() < minEverySpan {
		basis = append(basis, "Every is omitted, because the history is too short to show the quiet days of a week; for a scheduled task, set it above the longest time between ticks")
	} else {
		gap := s.longestGap()
		every = roundUpDuration(gap + max(gap/2, within))
		basis = append(basis, fmt.Sprintf("Every is at least 1.5 times the longest time between successes, which was at most %s", formatDuration(gap)))
	}

	suggestion := formatObjective(within, tolerate, every)
	suggestion.Basis = append(basis, "An outage in this history counts as normal, so compare the values with what users need")
	return suggestion
}

// misses estimates how many of all runs would have missed the deadline, or failed.
func (s *taskSample) misses(within time.Duration) (misses, runs int) {
	beyond := func(times []time.Duration) (n int) {
		for _, d := range times {
			if d > within {
				n++
			}
		}
		return int(math.Round(float64(n) * float64(s.succeeded) / float64(len(s.latencies))))
	}
	overdue := beyond(s.ages)
	return s.failed + beyond(s.latencies) + overdue, s.succeeded + s.failed + overdue
}

// roundUpDuration returns a round duration of at least d, and at least five minutes, which
// outlasts a deploy.
func roundUpDuration(d time.Duration) time.Duration {
	unit := 5 * time.Minute
	switch {
	case d > 3*24*time.Hour:
		unit = 24 * time.Hour
	case d > time.Hour:
		unit = time.Hour
	}
	return max((d+unit-1)/unit, 1) * unit
}

// formatObjective writes an objective in each language. It omits every if that is zero.
func formatObjective(within time.Duration, tolerate float64, every time.Duration) objectiveSuggestion {
	var code, file, python []string
	addDuration := func(field, option string, d time.Duration) {
		text := strings.Replace(strings.TrimSuffix(d.String(), "0s"), "h0m", "h", 1)
		code = append(code, field+": "+goDuration(d))
		file = append(file, option+": "+text)
		python = append(python, fmt.Sprintf("%s=%.0f", option, d.Seconds()))
	}

	addDuration("Within", "expect_within", within)
	if tolerate > 0 {
		share := strconv.FormatFloat(tolerate, 'f', -1, 64)
		code, file, python = append(code, "Tolerate: "+share), append(file, "expect_tolerate: "+share), append(python, "expect_tolerate="+share)
	}
	if every > 0 {
		addDuration("Every", "expect_every", every)
	}
	return objectiveSuggestion{
		Go:   "scheduler.Expect(scheduler.Objective{" + strings.Join(code, ", ") + "})",
		File: strings.Join(file, "\n"), Python: strings.Join(python, ", "),
	}
}

// facts returns the suggestion for a [Report].
func (s *objectiveSuggestion) facts() []Fact {
	if s.None != "" {
		return []Fact{{"no suggested objective", s.None}}
	}
	return []Fact{
		{"suggested objective", s.Go},
		{"objective in a commands file", s.File},
		{"objective in Python", s.Python},
		{"basis of the objective", strings.Join(s.Basis, ". ") + "."},
	}
}
