package runs_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

type options = []scheduler.Option

var (
	limited = scheduler.WithQueue("q", scheduler.Queue{Limit: 1})
	prune   = scheduler.WithPrune()
)

func app(generation uint64) scheduler.Option { return scheduler.WithApp("app", generation) }

func storedQueue(s *scheduler.Scheduler, name string) (q store.Queue) {
	apitest.Root.Node(s).Replica.View(func(st *store.State) { q = st.Queue(name).Queue })
	return q
}

// findings returns the messages of the lint findings of a rule.
func findings(t *testing.T, s *scheduler.Scheduler, rule cron.Rule) (texts []string) {
	t.Helper()
	found, err := s.Lint(t.Context())
	apitest.NoError(t, err)
	for _, f := range found {
		if f.Rule == rule {
			texts = append(texts, f.Text)
		}
	}
	return texts
}

func TestLongDeclaredLimits_AfterRemovalFromCode(t *testing.T) {
	tier, tierName := scheduler.WithTenant("pro", scheduler.Tenant{Limit: 1}), store.TenantQueue("pro")
	heir := scheduler.WithTenant("acme", scheduler.Tenant{Like: "pro"})
	edit := func(f *gateFixture) { f.setQueue(scheduler.Queue{Limit: 2}) }
	for name, tc := range map[string]struct {
		queue         string
		before, after options
		between       func(*gateFixture)
		limit         uint32
		reported      int
	}{
		"reported":         {"q", options{app(1), limited}, options{app(2)}, nil, 1, 1},
		"pruned":           {"q", options{app(1), limited}, options{app(2), prune}, nil, 0, 0},
		"level 2":          {"q", options{app(1), limited, apitest.WithMaxLevel(2)}, options{app(2), prune, apitest.WithMaxLevel(2)}, nil, 0, 0},
		"same generation":  {"q", options{app(1), limited}, options{app(1), prune}, nil, 0, 0},
		"no app":           {"q", options{limited}, nil, nil, 1, 1},
		"still declared":   {"q", options{app(1), limited}, options{app(2), limited, prune}, nil, 1, 0},
		"set at run time":  {"q", options{app(1)}, options{app(2), prune}, edit, 2, 0},
		"edited":           {"q", options{app(1), limited}, options{app(2), prune}, edit, 2, 0},
		"older release":    {"q", options{limited, app(2)}, options{prune, app(1)}, nil, 1, 0},
		"other app":        {"q", options{limited, scheduler.WithApp("other", 1)}, options{prune, app(2)}, nil, 1, 0},
		"unnamed app":      {"q", options{limited}, options{prune, app(1)}, nil, 1, 1},
		"tenant reported":  {tierName, options{app(1), tier}, options{app(2)}, nil, 1, 1},
		"tenant declared":  {tierName, options{app(1), tier}, options{app(2), tier, prune}, nil, 1, 0},
		"tenant pruned":    {tierName, options{app(1), tier, heir}, options{app(2), prune}, nil, 0, 0},
		"tenant inherited": {tierName, options{app(1), tier, heir}, options{app(2), heir, prune}, nil, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &gateFixture{t: t, dir: t.TempDir(), extra: tc.before}
				f.start()
				if tc.between != nil {
					tc.between(f)
				}
				f.extra = tc.after
				f.restart()
				apitest.WantEqual(t, "limit", storedQueue(f.Scheduler, tc.queue).Limit, tc.limit)
				apitest.WantEqual(t, "findings", len(findings(t, f.Scheduler, scheduler.RuleForgotten)), tc.reported)
			})
		})
	}
}

func TestLongDeclaredLimits_PrunedAfterRollingDeploy(t *testing.T) {
	release := options{limited, app(1)}
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return release }, func(w *apitest.SimCluster) {
		deploy := func(id string, limit uint32, opts ...scheduler.Option) {
			w.T.Helper()
			release = opts
			w.Stop(id)
			apitest.NoError(w.T, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
			time.Sleep(time.Minute)
			apitest.WantEqual(w.T, "limit", storedQueue(w.Nodes[id], "q").Limit, limit)
		}
		deploy("a", 1, app(1), prune) // the other nodes of its release declare the queue
		deploy("a", 1, app(2), prune)
		deploy("b", 1, app(2), prune)
		deploy("c", 0, app(2), prune)
		deploy("c", 0, app(1), limited)
		deploy("c", 1, app(3), limited)
	})
}

func TestDeclaredLimits_PruningYieldsToConcurrentChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, limited)
		removal := store.Queue{Name: "q", Declared: storedQueue(s, "q").Declared}
		apitest.NoError(t, s.SetQueue(t.Context(), "q", scheduler.Queue{Limit: 2}))
		apitest.WantErr(t, "prune", apitest.Root.Node(s).Replica.PutQueue(t.Context(), removal, store.QueueDeclare), scheduler.ErrConflict)
		apitest.WantEqual(t, "limit", storedQueue(s, "q").Limit, 2)
	})
}

var tripsAtFive = scheduler.Breaker{Min: 5, Within: 10 * time.Minute}

func TestLongLint_ReportsConflictingLimits(t *testing.T) {
	hourly := scheduler.Rate{N: 1, Per: time.Hour}
	for name, tc := range map[string]struct {
		queue    scheduler.Queue
		mentions string // empty for no finding
	}{
		"permits":         {scheduler.Queue{KeyBreaker: tripsAtFive, MaxActive: 10}, "KeyMaxActive"},
		"permits per key": {scheduler.Queue{KeyBreaker: tripsAtFive, MaxActive: 10, KeyMaxActive: 2}, ""},
		"ordered":         {scheduler.Queue{KeyBreaker: tripsAtFive, MaxActive: 10, Ordered: true}, ""},
		"two breakers":    {scheduler.Queue{KeyBreaker: tripsAtFive, Breaker: tripsAtFive}, "KeyBreaker"},
		"slow rate":       {scheduler.Queue{Breaker: tripsAtFive, Rate: hourly}, "Rate"},
		"slow key rate":   {scheduler.Queue{KeyBreaker: tripsAtFive, KeyRate: hourly}, "KeyRate"},
		"fast rate":       {scheduler.Queue{Breaker: tripsAtFive, Rate: scheduler.Rate{N: 1, Per: time.Minute}}, ""},
		"key limit":       {scheduler.Queue{Limit: 1, KeyLimit: 2}, "KeyLimit"},
		"active per key":  {scheduler.Queue{MaxActive: 1, KeyMaxActive: 2}, "KeyMaxActive"},
	} {
		t.Run(name, func(t *testing.T) {
			withQueue(t, tc.queue, func(f *gateFixture) {
				for _, s := range []*scheduler.Scheduler{f.Scheduler, apitest.NewScheduler(f.t, scheduler.WithQueue("q", tc.queue))} {
					got := findings(f.t, s, "limits")
					if len(got) != min(len(tc.mentions), 1) || len(got) > 0 && !strings.Contains(got[0], tc.mentions) {
						f.t.Errorf("got findings %q, want one only if it mentions %q", got, tc.mentions)
					}
				}
			})
		})
	}
}

func TestHealth_ReportsSuspendedKeyHoldingPermits(t *testing.T) {
	for keyMaxActive, want := range map[int]bool{0: true, 5: false} {
		withQueue(t, scheduler.Queue{MaxActive: 6, KeyMaxActive: keyMaxActive, KeyBreaker: tripsAtFive}, func(f *gateFixture) {
			f.must(apitest.ErrOf(job.EnqueueMany(f.t.Context(), f.Scheduler, slices.Repeat([]string{"flaky"}, 20), keyA)))
			time.Sleep(5 * time.Second)
			h := f.Health(f.t.Context())
			if got := strings.Contains(strings.Join(h.Reasons, " "), "KeyMaxActive"); got != want || !h.OK {
				f.t.Errorf("KeyMaxActive %d: got OK %v and reasons %q, want OK and a mention: %v", keyMaxActive, h.OK, h.Reasons, want)
			}
		})
	}
}
