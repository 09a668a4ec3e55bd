package node

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	// manySlots is the smallest worker that is suspect when it is full of long attempts
	// although nothing waits. A few long attempts at once are normal.
	manySlots = 8

	// Attempts are overdue at overdueFactor times the longest of their task's latest
	// successes, or at firstAttemptLimit if the task never succeeded.
	overdueFactor     = 2
	firstAttemptLimit = 30 * time.Minute
	sampledSuccesses  = 100
)

// checkSlots reports the task that holds the most slots of each worker on which no
// attempt has finished for [failing.MaxWait]. Long attempts are acceptable if they are
// usual for their task, or if they have a time limit and delay no other task.
// It includes the problems of [troubleDetector.checkTimeouts].
func (d *troubleDetector) checkSlots(ctx context.Context) []health.Problem {
	workers := d.dispatch.OccupiedWorkers(d.replica.View, failing.MaxWait)
	slices.SortFunc(workers, func(a, b dispatch.OccupiedWorker) int {
		return cmp.Or(cmp.Compare(b.For, a.For), cmp.Compare(a.Name, b.Name))
	})

	var undecided []health.Problem
	overdue := d.checkTimeouts()
	judged := make(map[string]bool)
	for _, p := range overdue {
		judged[p.Subject] = true
	}
	for _, w := range workers {
		run, held := largestHolder(w.Runs)
		task := run.Spec.Task
		ownWaits := w.Waiting[task]
		delete(w.Waiting, task)
		harmful := len(w.Waiting) > 0 || mayHang(run) && (ownWaits || w.Slots >= manySlots)
		if judged[task] || !harmful {
			continue
		}
		judged[task] = true

		p := aboutRun(run.ID, health.SlotsHeld.New(task, task, min(held, w.Slots), w.Slots, w.Name, run.ID))
		switch usual := d.durations.longest(ctx, d.replica, task); {
		case w.For >= overdueAfter(usual):
			overdue = append(overdue, p)
		case usual == 0 && len(undecided) < health.MaxListed: // slow and hung attempts are still indistinguishable
			p.Severity = health.Info
			undecided = append(undecided, p)
		}
	}
	return append(health.Summarize(overdue, health.MoreSlotHolders), undecided...)
}

// A starvedQueue was last observed waiting for a slot at the given time.
type starvedQueue struct {
	name string
	at   time.Duration // on the leader's elapsed clock
}

// starvationMemory keeps a problem from flickering, since each wave of timeouts lets some
// waiting runs start.
const starvationMemory = 2 * time.Minute

// checkTimeouts reports the tasks that fill workers with attempts that keep timing out,
// while another queue waits. Such attempts may be waiting for that very queue.
func (d *troubleDetector) checkTimeouts() (problems []health.Problem) {
	tasks := d.dispatch.TimingOutTasks(d.replica.View)
	slices.SortFunc(tasks, func(a, b dispatch.TimingOutTask) int { return cmp.Compare(a.Queue, b.Queue) })

	_, elapsed := d.replica.LeaderNow()
	now, before := time.Duration(elapsed), d.starved
	d.starved = make(map[string]starvedQueue)
	for _, t := range tasks {
		queue := before[t.Task]
		if t.Waiting != "" {
			queue = starvedQueue{t.Waiting, now}
		}
		if _, reported := d.starved[t.Task]; reported || queue.name == "" || now-queue.at > starvationMemory {
			continue
		}
		d.starved[t.Task] = queue
		problems = append(problems, aboutRun(t.Run, health.SlotsTimingOut.New(t.Task, t.Task, t.Queue, t.Held, t.Slots, queue.name)))
	}
	return problems
}

// horizon returns the period after the last log entry in which a new problem can appear.
func (d *troubleDetector) horizon() time.Duration {
	horizon := failing.MaxWait
	for _, usual := range d.durations.byTask {
		horizon = max(horizon, overdueAfter(usual))
	}
	return horizon
}

func overdueAfter(usual time.Duration) time.Duration {
	return cmp.Or(overdueFactor*usual, firstAttemptLimit)
}

// largestHolder returns the oldest of the runs of the most frequent task, and their number.
func largestHolder(runs []*store.Run) (oldest *store.Run, n int) {
	counts := make(map[string]int)
	for _, r := range runs {
		counts[r.Spec.Task]++
	}
	oldest = slices.MinFunc(runs, func(a, b *store.Run) int {
		return cmp.Or(cmp.Compare(counts[b.Spec.Task], counts[a.Spec.Task]), cmp.Compare(a.Fence, b.Fence))
	})
	return oldest, counts[oldest.Spec.Task]
}

// mayHang reports whether nothing limits the duration of r's attempt.
func mayHang(r *store.Run) bool {
	timeout, _ := r.Timeout()
	return (timeout == 0 || timeout == store.NoTimeout) && r.Spec.EndAfter == 0 && r.Spec.HeartbeatTimeout == 0
}

// attemptDurations caches how long tasks take, for a minute. It reads history, so that a
// new leader does not mistake a slow task for a hung one.
type attemptDurations struct {
	byTask  map[string]time.Duration
	expires time.Time
}

// longest returns the longest of task's latest successful attempts, or 0 if none can be read.
func (c *attemptDurations) longest(ctx context.Context, r *replica.Replica, task string) time.Duration {
	if time.Now().After(c.expires) {
		c.byTask = make(map[string]time.Duration)
		c.expires = time.Now().Add(time.Minute)
	}
	longest, ok := c.byTask[task]
	if ok {
		return longest
	}

	seen := 0
	for run, err := range r.Runs().List(ctx, &store.Query{Tasks: []string{task}, States: store.StatesOf(store.Succeeded)}) {
		if err != nil || seen == sampledSuccesses {
			break
		}
		seen++
		longest = max(longest, time.Duration(run.Took()), 1)
	}
	c.byTask[task] = longest
	return longest
}
