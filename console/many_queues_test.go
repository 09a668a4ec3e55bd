package console_test

import (
	"fmt"
	"net/http"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func customerName(i int) string { return fmt.Sprintf("c%05d", i) }

// enqueueStranded gives each customer in [from, to) a run that no worker can execute. It has
// a queue, a tenant and a label value of the customer's name.
func enqueueStranded(t *testing.T, s *scheduler.Scheduler, from, to int) {
	t.Helper()
	var calls []scheduler.Call
	for i := from; i < to; i++ {
		name := customerName(i)
		calls = append(calls, greet.With("Mei", scheduler.InQueue(name), scheduler.ForTenant(name), scheduler.Requires("host", name)))
	}
	apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
	time.Sleep(time.Second)
}

func (w *fixture) queueNames(query string) (names []string) {
	w.Helper()
	var list console.Queues
	w.mustDo(&list, "GET queues?"+query, "")
	for _, q := range list.Queues {
		names = append(names, q.Name)
	}
	return names
}

func alertsOfKind(alerts []console.Need, kind string) []console.Need {
	return slices.DeleteFunc(slices.Clone(alerts), func(n console.Need) bool { return n.Kind != kind })
}

func TestQueues_ListsPages(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		enqueueStranded(w.T, w.s, 0, 4)
		enqueueStranded(w.T, w.s, 2, 3)
		for query, want := range map[string]string{
			"prefix=c":             "c00000 c00001 c00002 c00003",
			"prefix=c&limit=2":     "c00000 c00001",
			"limit=2&after=c00001": "c00002 c00003",
			"limit=2&busiest=true": "c00002 c00000",
			"prefix=x":             "",
		} {
			apitest.WantEqual(w.T, query, strings.Join(w.queueNames(query), " "), want)
		}
		w.wantProblem(http.StatusBadRequest, "GET queues?busiest=true&after=c", "")
		w.wantProblem(http.StatusBadRequest, "GET queues?limit=-1", "")

		var nodes console.Cluster
		w.mustDo(&nodes, "GET nodes?omit_queues=true", "")
		apitest.WantEqual(w.T, "queues, tenants and runs", []int{len(nodes.Stats.Queues), len(nodes.Stats.Tenants), nodes.Stats.Live}, []int{0, 4, 5})

		w.h = console.New(w.s, console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"c00003"}} }})
		apitest.WantLines(w.T, "a tenant's busiest queue", w.queueNames("limit=1&busiest=true"), "c00003")
	})
}

func TestLongManyQueues_AreSummarizedOnEveryNode(t *testing.T) {
	const listed, all = 1000, 1020
	last := customerName(all - 1)
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(greet, handleGreet)}
	}, func(c *apitest.SimCluster) {
		t, leader := c.T, c.Nodes[c.Leader()]
		enqueueStranded(t, leader, 0, listed)
		enqueueStranded(t, leader, listed, all)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "problems", problemsOf(t, leader), "task_unschedulable "+greet.Name())
		wantContains(t, "Health", fmt.Sprint(leader.Health(t.Context()).Reasons), "1020 pending", "other unmet requirements")

		for _, s := range []*scheduler.Scheduler{leader, c.Nodes[c.Followers()[0]]} {
			w := &fixture{T: t, s: s, h: console.New(s, console.Config{})}
			var o console.Overview
			w.mustDo(&o, "GET overview?brief=true", "")
			isNewer := func(q console.Queue) bool { return q.Name >= customerName(listed) }
			if len(o.Queues) != listed || slices.ContainsFunc(o.Queues, isNewer) {
				t.Errorf("the overview has %d queues, want the %d with the longest waits", len(o.Queues), listed)
			}
			if more := alertsOfKind(o.Needs, "more_queues"); len(more) != 1 || more[0].Values.Count != all-listed {
				t.Errorf("got %+v, want one alert for %d queues", more, all-listed)
			}

			var list console.Queues
			w.mustDo(&list, "GET queues?prefix=c", "")
			apitest.WantEqual(t, "queues and tenants", []int{len(list.Queues), len(list.Tenants)}, []int{all, all})
			var one console.Queue
			w.mustDo(&one, "GET queues/"+last, "")
			for _, q := range append(list.Queues, one) {
				if q.Ready != 1 || q.Gates["labels"] != 1 || q.Oldest == nil || q.Oldest.Tenant != q.Name {
					t.Fatalf("incomplete row: %+v", q)
				}
			}
			apitest.WantEqual(t, "queues without tenants", len(w.queueNames("prefix=c&omit_tenants=true")), all)

			for _, scope := range []console.Scope{{Tenants: []string{last}}, {Queues: []string{last}}} {
				w.h = console.New(s, console.Config{Scope: func(*http.Request) console.Scope { return scope }})
				var own console.Overview
				w.mustDo(&own, "GET overview", "")
				if len(own.Needs) != 1 || own.Needs[0].Kind != "no_worker" || own.Needs[0].Values.Queue != last {
					t.Errorf("scope %+v: got %+v, want only the alert of its own run", scope, own.Needs)
				}
			}
		}
	})
}

func TestLongManyQueues_AreCompleteUnlessBrief(t *testing.T) {
	const listed, all = 1000, 6000
	withConsole(t, console.Config{}, func(w *fixture) {
		enqueueStranded(w.T, w.s, all/2, all)
		enqueueStranded(w.T, w.s, 0, all/2)
		time.Sleep(time.Minute)
		check := func(query string, queues, summaries int) {
			w.Helper()
			var o console.Overview
			var status console.Status
			w.mustDo(&o, "GET overview"+query, "")
			w.mustDo(&status, "GET status"+query, "")
			apitest.WantEqual(w.T, "queues", len(o.Queues), queues)
			if !slices.IsSortedFunc(o.Queues, func(a, b console.Queue) int { return a.Oldest.Due.Compare(b.Oldest.Due) }) {
				w.Error("the queues are not ordered by their longest wait")
			}
			apitest.WantEqual(w.T, "nodes", []int{len(o.Nodes), len(status.Nodes)}, []int{1, 1})
			for _, alerts := range [][]console.Need{o.Needs, status.Alerts} {
				got := []int{len(alertsOfKind(alerts, "no_worker")), len(alertsOfKind(alerts, "queue")), len(alertsOfKind(alerts, "more_queues"))}
				apitest.WantEqual(w.T, "alerts by kind", got, []int{1, queues - 1, summaries})
			}
		}
		check("?brief=true", listed, 1)
		check("", all, 0)

		var heap runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&heap)
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(heap.HeapAlloc + 30e6)))
		check("", all, 0)
	})
}

func TestTasks_ListsBusiestQueuesFirstUnlessOmitted(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		enqueueStranded(w.T, w.s, 0, 3)
		enqueueStranded(w.T, w.s, 1, 2)
		for query, want := range map[string]string{"": "4 [c00001 c00000 c00002]", "?omit_queues=true": "4 []"} {
			var list console.Tasks
			w.mustDo(&list, "GET tasks"+query, "")
			task := list.Tasks[slices.IndexFunc(list.Tasks, func(task console.Task) bool { return task.Task == greet.Name() })]
			apitest.WantEqual(w.T, "runs and queues of tasks"+query, fmt.Sprint(task.N, task.Queues), want)
		}
	})
}

func TestScope_ShowsOwnBacklogBehindAnotherTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		block, release := apitest.Blocker()
		defer close(release)
		s := start(t, scheduler.WithConcurrency(2), scheduler.WithHandler(apitest.Block, block))
		apitest.NoError(t, apitest.ErrOf(apitest.Block.EnqueueMany(t.Context(), s, make([]int, 9), scheduler.ForTenant("rival"))))
		time.Sleep(time.Minute)
		own := apitest.Enqueue(t, s, greet, "Mei", scheduler.ForTenant("acme"))
		time.Sleep(time.Minute)

		w := &fixture{T: t, s: s, h: console.New(s, console.Config{Scope: acmeScope})}
		var o console.Overview
		w.mustDo(&o, "GET overview", "")
		if len(o.Needs) != 1 || o.Needs[0].Values.Run != own.ID() || o.Needs[0].Message != nil {
			t.Fatalf("got %+v, want one alert about the tenant's own run", o.Needs)
		}
		apitest.WantEqual(t, "text", o.Needs[0].Text, "All workers are busy. Waiting runs: 1.")
	})
}

func TestLongHealth_NoticesManyQueues(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		severity := func() string {
			for _, p := range w.s.Health(w.T.Context()).Problems {
				if p.Kind == "many_queues" {
					return p.Severity
				}
			}
			return ""
		}
		missing := 10_000 - len(apitest.Stats(w.T, w.s).Queues)
		enqueueStranded(w.T, w.s, 1, missing)
		apitest.WantEqual(w.T, "severity at 9,999", severity(), "")
		enqueueStranded(w.T, w.s, 0, 1)
		apitest.WantEqual(w.T, "severity at 10,000", severity(), "info")
	})
}

func TestLongManyQueues_AreCountedOnDisk(t *testing.T) {
	const queues = 13_000 // too many for the storage to cache their counts
	withConsole(t, console.Config{}, func(w *fixture) {
		var calls []scheduler.Call
		for i := range queues {
			calls = append(calls, slices.Repeat([]scheduler.Call{greet.With("Mei", scheduler.InQueue(customerName(i)), scheduler.In(time.Hour))}, i%3)...)
		}
		apitest.NoError(w.T, apitest.ErrOf(w.s.EnqueueMany(w.Context(), calls)))
		enqueueStranded(w.T, w.s, 0, queues)
		time.Sleep(time.Minute)

		var list console.Queues
		w.mustDo(&list, "GET queues?prefix=c&omit_tenants=true", "")
		apitest.WantEqual(w.T, "queues", len(list.Queues), queues)
		for i, q := range list.Queues {
			if q.Ready != 1 || q.Later != i%3 {
				w.Fatalf("queue %s has %d ready and %d later runs, want 1 and %d", q.Name, q.Ready, q.Later, i%3)
			}
		}
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestLongManyTenants_AreCountedOnDisk(t *testing.T) {
	const customers = 17_000 // too many for the storage to cache their counts
	withConsole(t, console.Config{}, func(w *fixture) {
		var calls []scheduler.Call
		for i := range customers {
			calls = append(calls, greet.With("Mei", scheduler.ForTenant(customerName(i)), scheduler.InQueue(customerName(i%2)), scheduler.In(time.Hour)))
		}
		calls = append(calls, greet.With("Mei", scheduler.InQueue(customerName(0)), scheduler.In(time.Hour)))
		apitest.NoError(w.T, apitest.ErrOf(w.s.EnqueueMany(w.Context(), calls)))
		time.Sleep(time.Minute)

		for want, tenants := range map[int][]string{customers/2 + 1: nil, 1: {customerName(7), customerName(8)}} {
			w.h = console.New(w.s, console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: tenants} }})
			var queue console.Queue
			w.mustDo(&queue, "GET queues/"+customerName(0), "")
			apitest.WantEqual(w.T, "runs of the queue", queue.Later, want)
		}
		for by, groups := range map[string]int{"minute": 1, "tenant": customers + 1} {
			counts, err := w.s.Count(w.Context(), scheduler.RunFilter{}, by)
			apitest.NoError(w.T, err)
			total := 0
			for _, c := range counts {
				total += c.N
			}
			apitest.WantEqual(w.T, "groups and runs by "+by, []int{len(counts), total}, []int{groups, customers + 1})
		}
	}, scheduler.WithDataDir(t.TempDir()))
}
