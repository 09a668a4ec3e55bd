package boltstore_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

var benchSchedules = flag.Int("schedules", 100_000, "number of schedules in BenchmarkSchedules")

// A scheduleBench is a node with a daily schedule for each customer. IDs, tenants and times are random.
type scheduleBench struct {
	b     *testing.B
	dir   string
	db    *boltstore.Store
	state *store.State
}

func newScheduleBench(b *testing.B, level uint16) *scheduleBench {
	s := &scheduleBench{b: b, dir: b.TempDir()}
	s.open()
	b.Cleanup(func() { _ = s.db.Close() })
	s.apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"remind"}}})
	s.apply(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: level}})

	rng, zones := rand.New(rand.NewPCG(1, 1)), []string{"America/Los_Angeles", "Europe/London", "Asia/Tokyo"}
	for i := range *benchSchedules {
		minute, zone := rng.Int64N(24*60), zones[rng.IntN(len(zones))]
		s.apply(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Next: benchNow + (60+minute)*int64(time.Minute), Schedule: store.Schedule{
			ID:      "r-" + strconv.FormatUint(rng.Uint64(), 36),
			Trigger: store.Trigger{Kind: store.TriggerCron, Expr: fmt.Sprint("0 ", minute%60, " ", minute/60, " * * *"), Zone: zone},
			Spec:    &store.Spec{Task: "remind", Queue: "reminders", Tenant: fmt.Sprint("t-", rng.IntN(*benchSchedules/10)*7919), Zone: zone},
			Input:   fmt.Appendf(nil, `{"Account":%d,"Address":"%x@example.com","Topics":["invoices"]}`, i, rng.Uint64()>>20),
		}}})
	}
	s.flush()
	return s
}

var benchNow = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()

func (s *scheduleBench) check(err error) {
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s *scheduleBench) open() {
	var err error
	s.db, err = boltstore.Open(s.dir, boltstore.Options{DeferChecks: true})
	s.check(err)
	storebridge.Bolt[dirlock.Lock](s.db).EnableScheduleScan()
	img, err := s.db.Image()
	s.check(err)
	s.state = store.NewState()
	s.check(s.state.Load(img))
}

func (s *scheduleBench) apply(c store.Command) {
	meta := s.state.Meta()
	results, _ := s.state.Apply(meta.Index+1, 1, &store.Batch{Level: meta.Level, Wall: benchNow, Elapsed: benchNow, Commands: []store.Command{c}})
	if results[0].Code != store.OK {
		s.b.Fatalf("got %+v", results[0])
	}
	if meta.Index%10_000 == 0 {
		s.flush()
	}
}

func (s *scheduleBench) flush() {
	if f := s.state.TakeFlush(); f != nil {
		s.check(s.db.Commit(f, nil))
		f.Rest()
		s.state.Flushed(f)
	}
}

// measure reports the CPU time of f and the heap after it, per schedule.
func (s *scheduleBench) measure(name string, f func()) {
	before := cpuTime()
	f()
	s.b.ReportMetric(float64(cpuTime()-before)/float64(*benchSchedules), name+"-cpu-ns")

	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	s.b.ReportMetric(float64(m.HeapAlloc)/float64(*benchSchedules), name+"-heap-B")
}

func (s *scheduleBench) restart() {
	s.check(s.db.Close())
	s.state = nil
	s.open()
}

// BenchmarkSchedules reports costs per schedule. Run it with -benchtime 1x.
func BenchmarkSchedules(b *testing.B) {
	b.Run("level 7", func(b *testing.B) {
		var s *scheduleBench
		(&scheduleBench{b: b}).measure("create", func() { s = newScheduleBench(b, store.Level7) })
		s.measure("restart", s.restart)
		s.measure("bulk-delete", func() {
			for ref := range s.state.Schedules() {
				id, _, _, _ := ref.Names()
				s.apply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id}, Operation: bulkOperation})
			}
			s.flush()
		})
		s.measure("restart-deleted", s.restart)
	})

	b.Run("upgrade", func(b *testing.B) {
		s := newScheduleBench(b, store.Level6)
		s.measure("restart", s.restart)
		s.apply(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level7}})
		s.flush()
		s.measure("migrate", func() {
			for step, more := s.db.ScheduleMigration(), true; more; {
				var err error
				more, err = step(b.Context())
				s.check(err)
			}
		})
	})
}
