package schedules_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A regionalBuild is one generation of an application in one region.
type regionalBuild struct {
	region string
	gen    int
}

// A fleet starts and stops workers, and models the options that their schedules must have.
type fleet struct {
	*deployment
	rng   *rand.Rand
	pools func(...scheduler.Option) func()

	code    []uint32        // by generation; a rollback repeats an earlier one
	seen    []regionalBuild // all that were started
	live    []regionalBuild
	stops   []func() // of live
	inForce regionalBuild
	varies  bool
	edits   int
	callers map[string]string // region by schedule ID
	pinned  map[string]string // likewise, while no process has had the caller's since regions met
}

func (f *fleet) options(b regionalBuild) []scheduler.RunOption {
	code := f.code[b.gen]
	return []scheduler.RunOption{
		scheduler.Requires("region", b.region), scheduler.ForTenant(b.region),
		scheduler.Requires("image", fmt.Sprint(code)), maxAttempts(code), scheduler.Meta("code", fmt.Sprint(code)),
	}
}

func (f *fleet) start(gen int) {
	b := regionalBuild{[]string{"eu", "eu", "us", "ap"}[f.rng.IntN(4)], gen}
	f.t.Logf("start %v with code %d", b, f.code[gen])
	varied := f.varies
	f.varies = f.varies || slices.ContainsFunc(f.live, func(other regionalBuild) bool { return other.gen == gen && other != b })
	f.seen, f.live = append(f.seen, b), append(f.live, b)
	declaring := []regionalBuild{b}
	if f.varies && !varied {
		declaring = f.live
		for id := range f.callers {
			f.pinned[id] = f.inForce.region
		}
	}
	maps.DeleteFunc(f.pinned, func(id, _ string) bool {
		return slices.ContainsFunc(declaring, func(d regionalBuild) bool { return d.region == f.callers[id] && d.gen >= f.inForce.gen })
	})
	f.stops = append(f.stops, f.pools(withIdleTask("invoice", f.options(b)...), scheduler.WithApp("shop", uint64(gen+1))))
}

func (f *fleet) stop(i int) {
	f.t.Logf("stop %v", f.live[i])
	f.stops[i]()
	f.live, f.stops = slices.Delete(f.live, i, i+1), slices.Delete(f.stops, i, i+1)
}

func (f *fleet) restartNode() {
	for len(f.live) > 0 {
		f.stop(0)
	}
	f.t.Log("restart the node")
	f.release()
	f.pools = workerPools(f.t, f.Scheduler)
}

// step changes the workers at random, and waits until a rollback has taken effect.
func (f *fleet) step() {
	switch n := f.rng.IntN(10); {
	case n < 2 || len(f.code) == 0:
		f.code = append(f.code, 1+f.rng.Uint32N(4))
		f.start(len(f.code) - 1)
	case n < 5 || len(f.live) == 0:
		f.start(max(len(f.code)-1-f.rng.IntN(2), 0))
	case n < 9:
		f.stop(f.rng.IntN(len(f.live)))
	default:
		f.restartNode()
	}

	time.Sleep(61 * time.Second)
	if len(f.live) > 0 {
		f.inForce = slices.MaxFunc(f.live, func(a, b regionalBuild) int { return a.gen - b.gen })
	}
}

// set sets or edits a schedule. Until regions have met, a stopped one counts as a choice of the caller.
func (f *fleet) set() {
	id, builds := fmt.Sprint("s", f.rng.IntN(4)), append([]regionalBuild{f.inForce}, f.live...)
	if f.varies {
		builds = f.seen
	}
	if f.callers[id] != "" && f.rng.IntN(2) == 0 {
		f.t.Logf("edit %s", id)
		f.edits++
		define(f.t, f.Scheduler, id, fmt.Sprintf(`{"input": %d}`, f.edits))
		f.callers[id] = cmp.Or(f.pinned[id], f.callers[id])
		return
	}

	b := builds[f.rng.IntN(len(builds))]
	f.t.Logf("set %s from %v", id, b)
	apitest.NoError(f.t, f.Schedule(f.t.Context(), id, atEight, scheduler.NewJob[any]("invoice", f.options(b)...).With(nil)))
	f.callers[id] = b.region
	delete(f.pinned, id)
}

func (f *fleet) check() {
	for _, id := range slices.Sorted(maps.Keys(f.callers)) {
		region := f.inForce.region
		if f.varies {
			region = cmp.Or(f.pinned[id], f.callers[id])
		}
		want := fmt.Sprintf("default %[1]s map[code:%[2]d] map[attempts:%[2]d requires:map[image:[%[2]d] region:[%[1]s]]]", region, f.code[f.inForce.gen])
		if got := placementOf(sampleRun(f.t, f.Scheduler, id)); got != want {
			f.t.Fatalf("%s: got %s, want %s", id, got, want)
		}
		if found := foundIDs(f.t, f.Scheduler, scheduler.ScheduleFilter{Tenants: []string{region}}); !slices.Contains(found, id) {
			f.t.Fatalf("tenant %s has %v, want %s among them", region, found, id)
		}
	}
}

func TestLongSchedule_RandomDeploysRollbacksAndRegions(t *testing.T) {
	for seed := range thorough.Rounds(t, 4, 60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inDeployment(t, func(_ *testing.T, d *deployment) {
				f := &fleet{deployment: d, rng: rand.New(rand.NewPCG(uint64(seed), 0)), callers: make(map[string]string), pinned: make(map[string]string)}
				f.restartNode()
				for range 20 {
					f.step()
					f.set()
					f.check()
				}
			})
		})
	}
}
