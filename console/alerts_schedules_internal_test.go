package console

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

var moodyTasks = []scheduler.Task[string, scheduler.None]{scheduler.NewJob[string]("bill"), scheduler.NewJob[string]("remind")}

func moodyHandlers(string) []scheduler.Option {
	handle := func(ctx context.Context, mood string) error {
		switch mood {
		case "fail":
			return scheduler.Permanent(errors.New("declined"))
		case "hang":
			select {
			case <-ctx.Done():
			case <-time.After(12 * time.Second):
			}
		}
		return ctx.Err()
	}
	return []scheduler.Option{scheduler.WithFunc(moodyTasks[0], handle), scheduler.WithFunc(moodyTasks[1], handle)}
}

func TestLongAttention_MatchesFullScan(t *testing.T) {
	outcomes := make(map[string]bool)
	for seed := range uint64(thorough.Rounds(t, 2, 20)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			apitest.RunSimCluster(t, moodyHandlers, func(w *apitest.SimCluster) {
				rnd := rand.New(rand.NewPCG(seed, 1))
				for round := range 16 {
					for range 4 {
						changeRandomSchedule(w.T, w.Nodes[w.Leader()], rnd)
					}
					time.Sleep(time.Duration(rnd.IntN(9000)) * time.Millisecond)
					if round%4 == 3 {
						restartNodes(w, rnd, round%8 == 7)
					}
					for _, s := range w.Nodes {
						for _, alert := range compareWithFullScan(w.T, s) {
							outcomes[alert.Values.Outcome] = true
						}
					}
				}

				s := w.Nodes[w.Leader()] // the last node to stop cannot report results
				for _, sc := range apitest.Collect(w.T, s.Schedules(w.T.Context())) {
					apitest.NoError(w.T, s.DeleteSchedule(w.T.Context(), sc.ID))
				}
				time.Sleep(time.Minute)
				compareWithFullScan(w.T, s)
			})
		})
	}
	if !outcomes["failed"] || !outcomes["skipped"] || !outcomes["missed"] {
		t.Errorf("the seeds raised only alerts for %v", outcomes)
	}
}

// restartNodes restarts the leader, or a quorum for long enough to miss ticks.
func restartNodes(w *apitest.SimCluster, rnd *rand.Rand, quorum bool) {
	victims := []string{w.Leader(), w.Followers()[0]}
	[]func(string){w.Kill, w.Stop}[rnd.IntN(2)](victims[0])
	if quorum {
		w.Kill(victims[1])
		time.Sleep(35 * time.Second)
	} else {
		victims = victims[:1]
	}
	for _, id := range victims {
		apitest.NoError(w.T, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
	}
}

func changeRandomSchedule(t *testing.T, s *scheduler.Scheduler, rnd *rand.Rand) {
	t.Helper()
	ctx, id := t.Context(), fmt.Sprint("customer-", rnd.IntN(10))
	var err error
	switch rnd.IntN(10) {
	case 0:
		err = s.PauseSchedule(ctx, id)
	case 1, 2:
		err = s.ResumeSchedule(ctx, id)
	case 3:
		err = s.DeleteSchedule(ctx, id)
	case 4, 5:
		_, err = s.RunNow(ctx, id)
	default:
		pick := func(values ...string) string { return values[rnd.IntN(len(values))] }
		err = s.DefineSchedule(ctx, id, 0, fmt.Appendf(nil, `{"task": %q, "input": %q, "tenant": %q, "overlap": %q, "catch_up": "none", %s}`,
			pick("bill", "remind"), pick("succeed", "fail", "hang", "hang"), pick("north", "south"), pick("skip", "skip", "queue(2)", "replace"),
			pick(`"every": "4s"`, `"cron": "*/5 * * * * *"`, `"cron": "*/20 * * * * *"`, `"cron": "0 9 * * *"`)))
	}
	if _, overlaps := errors.AsType[*scheduler.UniqueError](err); !overlaps && !errors.Is(err, scheduler.ErrNotFound) {
		apitest.NoError(t, err)
	}
}

// compareWithFullScan returns the alerts about ticks, which must equal those from every schedule.
func compareWithFullScan(t *testing.T, s *scheduler.Scheduler) []alerting.Alert {
	t.Helper()
	apitest.Stats(t, s) // waits until s is readable
	synctest.Wait()
	e, replica := newWorkloadReader(s), internals.Node(s).Replica
	q, end := e.admission.begin(apiRoute{method: http.MethodGet, action: Read}, nil, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
	defer end()
	indexed, full := &alertRuleInput{Input: alerting.Input{Now: time.Now()}}, &alertRuleInput{Input: alerting.Input{Now: time.Now()}, next: []NextTick{}}
	applied := replica.Raft().Applied()
	apitest.NoError(t, e.overview.loadSchedules(q, indexed))

	var ids []string
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		row, err := e.overview.schedules.summarize(q, sc, failing.RecentTicks, 0)
		apitest.NoError(t, err)
		ids, full.Schedules, full.next = append(ids, sc.ID), append(full.Schedules, row.finding()), addNextTick(full.next, &sc)
	}
	full.Verdicts = failing.Judge(replica, ids...)
	groups := replica.Attention().Groups(failing.MaxPerTask)

	// Reading takes simulated time, in which the node may have applied a tick.
	synctest.Wait()
	if replica.Raft().Applied() != applied {
		return compareWithFullScan(t, s)
	}

	want := alerting.TickAlerts(&full.Input)
	apitest.WantEqual(t, "alerts", alerting.TickAlerts(&indexed.Input), want)
	apitest.WantEqual(t, "next ticks", indexed.next, full.next)

	for task, group := range groups {
		for _, id := range group.IDs {
			alerted := slices.ContainsFunc(want, func(n alerting.Alert) bool { return n.Values.Schedule == id && n.Values.Task == task })
			if !alerted && full.Verdicts[failing.Job{Schedule: id}].Streak == 0 {
				t.Errorf("%s is in the set, but needs no attention", id)
			}
		}
	}
	return want
}

func TestLongVisitOldest_BisectsLongRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, from := apitest.Start(t, moodyHandlers("")...), time.Now()
		time.Sleep(7*time.Minute + 3*time.Millisecond)
		want := apitest.Enqueue(t, s, moodyTasks[0], "").ID()
		const runs = 1500
		for range runs {
			time.Sleep(time.Millisecond)
			apitest.Enqueue(t, s, moodyTasks[0], "")
		}

		var seen []scheduler.RunID
		apitest.NoError(t, visitOldest(t.Context(), s, scheduler.RunFilter{From: from, To: from.Add(time.Hour)}, func(r *scheduler.Run) { seen = append(seen, r.ID) }))
		if last := seen[len(seen)-1]; last != want || len(seen) >= runs {
			t.Errorf("visited %d runs up to %v, want fewer than %d up to %v", len(seen), last, runs, want)
		}
	})
}
