package objstore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

func TestLongLocation_RandomOperatorActions(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 1, 200)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inEachLocation(t, func(t *testing.T, l *location) {
				(&operator{location: l, random: rand.New(rand.NewPCG(seed, 0))}).run(seed%2 == 0)
			})
		})
	}
}

// finishedRuns precede every backup, and fill a history file that the backups share.
const finishedRuns = 5

// An instance is a data directory and the runs that its log has acknowledged.
type instance struct {
	dir   string
	acked []ack

	s       *scheduler.Scheduler // nil while stopped
	network *sim.Network         // reaches no other instance
	address string
}

type ack struct {
	id scheduler.RunID
	at time.Time
}

// matches reports whether r has exactly the runs that were acknowledged until a time.
func (in *instance) matches(r restored, until time.Time) (acked []ack, ok bool) {
	acked = slices.DeleteFunc(slices.Clone(in.acked), func(a ack) bool { return a.at.After(until) })
	return acked, len(acked) == len(r.runs) && !slices.ContainsFunc(acked, func(a ack) bool { return !slices.Contains(r.runs, a.id) })
}

// An operator applies random actions to the instances that share a location.
type operator struct {
	*location
	random *rand.Rand
	all    []*instance
	hosts  int
}

// run applies each action once if eachOnce is true, and otherwise draws them independently.
func (o *operator) run(eachOnce bool) {
	o.all = []*instance{{dir: o.t.TempDir()}}
	s := apitest.Start(o.t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithDataDir(o.all[0].dir))
	finish(o.t, s, finishedRuns)
	o.stop(s)

	o.work(o.all[0])
	actions := []string{"work", "work", "stop", "copy", "restore", "stop and restore", "replace", "delete", "age", "wait"}
	for _, i := range o.random.Perm(len(actions)) {
		if !eachOnce {
			i = o.random.IntN(len(actions))
		}
		action, in := actions[i], o.all[o.random.IntN(len(o.all))]
		o.t.Log(action, slices.Index(o.all, in))
		o.apply(action, in)
		synctest.Wait()
		o.restoreAny()
	}

	// Whichever instance runs on alone is restored in full, or Health explains the refusal.
	for _, in := range o.all {
		o.halt(in)
	}
	last := o.all[o.random.IntN(len(o.all))]
	o.t.Log("last", slices.Index(o.all, last))
	o.work(last)
	time.Sleep(time.Minute)
	o.work(last)
	next, r := o.checkedRestore("")
	reasons := last.s.Health(o.t.Context()).Reasons
	if _, complete := last.matches(r, time.Now()); next != nil && !complete {
		o.t.Errorf("the restore lacks runs of the only running node, which reports %q", reasons)
	} else if next == nil && len(reasons) == 0 {
		o.t.Error("a healthy node's backups cannot be restored")
	}
}

func (o *operator) apply(action string, in *instance) {
	switch action {
	case "work":
		o.work(in)
	case "stop":
		o.halt(in)
	case "copy":
		o.all = append(o.all, &instance{dir: apitest.CrashCopy(o.t, in.dir), acked: slices.Clone(in.acked)})
	case "restore", "stop and restore":
		if action != "restore" {
			o.halt(in)
		}
		if next := o.restoreAny(); next != nil {
			o.all = append(o.all, next)
			o.work(next)
		}
	case "replace":
		o.replace(in)
	case "delete":
		pick := rand.New(rand.NewPCG(o.random.Uint64(), 0)) // the number of files must not affect later actions
		o.removeFiles(func(string) bool { return pick.IntN(3) == 0 })
	case "age":
		o.cleanUpByAge(in)
	case "wait":
		time.Sleep(policy.SnapshotInterval + time.Minute)
	}
}

// boot starts the node of in.dir, which hands its cluster over if another node has joined.
func (o *operator) boot(in *instance, join ...string) {
	o.hosts++
	host := fmt.Sprint("host", o.hosts)
	in.address = host + ":1"
	cfg := cluster.Config{Bind: in.address, Join: join, Secret: apitest.Secret, Network: in.network.Host(host), Handover: true}
	in.s = apitest.Start(o.t, append(slices.Clone(o.opts), scheduler.WithDataDir(in.dir), scheduler.WithCluster(cfg))...)
	time.Sleep(2500 * time.Millisecond)
}

func (o *operator) work(in *instance) {
	if in.s == nil {
		in.network = sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond})
		o.boot(in)
	}
	for range 1 + o.random.IntN(3) {
		time.Sleep(time.Millisecond)
		run := apitest.Enqueue(o.t, in.s, apitest.Echo, "input", scheduler.In(1000*time.Hour))
		in.acked = append(in.acked, ack{run.ID(), time.Now()})
		time.Sleep(policy.SyncInterval + time.Millisecond)
	}
}

func (o *operator) halt(in *instance) {
	if in.s != nil {
		o.stop(in.s)
		in.s = nil
	}
}

// replace moves an instance to a new node with an empty data directory.
func (o *operator) replace(in *instance) {
	o.work(in)
	old := in.s
	in.dir = o.t.TempDir()
	o.boot(in, in.address)
	for started := time.Now(); !in.s.Health(o.t.Context()).OK; time.Sleep(100 * time.Millisecond) {
		if time.Since(started) > time.Minute {
			o.t.Fatalf("the new node is not ready: %q", in.s.Health(o.t.Context()).Reasons)
		}
	}
	o.stop(old)
	o.work(in)
}

// cleanUpByAge deletes the files that were not written during a snapshot interval. That
// may break the backups in a bucket, but not those that a node maintains in a directory.
func (o *operator) cleanUpByAge(in *instance) {
	synctest.Wait()
	isOld := o.age()
	time.Sleep(policy.SnapshotInterval + time.Minute)
	synctest.Wait()

	_, isDir := o.source.(backup.DirSource)
	mustSurvive := isDir && in.s != nil && o.restoresAllOf(in) && in.s.Health(o.t.Context()).Backup.Error == ""
	o.removeFiles(isOld)
	if mustSurvive && !o.restoresAllOf(in) {
		o.t.Error("a cleanup by age broke a running node's newest backup")
	}
}

func (o *operator) removeFiles(selected func(file string) bool) {
	synctest.Wait()
	for _, file := range o.files() {
		if selected(file) {
			o.remove(file)
		}
	}
}

// restoreAny restores the latest state, and after a refusal any one of the histories.
func (o *operator) restoreAny() *instance {
	choice := o.random.Int()
	next, _ := o.checkedRestore("")
	if next != nil {
		return next
	}
	if histories, _ := o.source.Histories(o.t.Context()); len(histories) > 0 {
		next, _ = o.checkedRestore(histories[choice%len(histories)].ID)
	}
	return next
}

func (o *operator) restoresAllOf(in *instance) bool {
	next, r := o.checkedRestore("")
	_, ok := in.matches(r, time.Now())
	return next != nil && ok && !r.damaged
}

// checkedRestore returns a restored instance, or nil if the restore refuses and gives a reason.
// It must have the runs that one instance had acknowledged at the time that the restore names.
func (o *operator) checkedRestore(history string) (*instance, restored) {
	r, err := o.restore(history)
	if err != nil {
		if !errors.Is(err, store.ErrInvalid) && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrCorrupt) {
			o.t.Fatalf("restore failed without a reason: %v", err)
		}
		o.t.Log("refused:", err)
		return nil, r
	}

	if r.finished != finishedRuns && !r.damaged {
		o.t.Fatalf("restored %d of %d finished runs, and named no lost file", r.finished, finishedRuns)
	}
	named := time.Unix(0, r.meta.Wall)
	for _, in := range o.all {
		if acked, ok := in.matches(r, named); ok {
			return &instance{dir: r.dir, acked: acked}, r
		}
	}
	o.t.Fatalf("no instance had the runs %v at %v", r.runs, named)
	return nil, r
}
