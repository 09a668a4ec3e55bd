package objstore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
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
	for seed := range uint64(thorough.Rounds(t, 1, 20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inEachLocation(t, func(t *testing.T, l *location) {
				(&operator{location: l, random: rand.New(rand.NewPCG(seed, 0))}).run(seed%2 == 0)
			})
		})
	}
}

// finishedRuns precede every backup, and fill a history file that the backups share.
const finishedRuns = 5

// An instance is a cluster of one or three nodes, and the runs that its log has acknowledged.
type instance struct {
	members []*member
	acked   []ack
	network *sim.Network // reaches no other instance; nil while stopped
}

type member struct {
	dir      string
	id, host string // of the last start
	s        *scheduler.Scheduler
}

func newInstance(dir string, acked []ack) *instance {
	return &instance{members: []*member{{dir: dir}}, acked: acked}
}

// reasons returns the problems of all nodes.
func (in *instance) reasons(ctx context.Context) (all []string) {
	for _, m := range in.members {
		all = append(all, m.s.Health(ctx).Reasons...)
	}
	return all
}

type ack struct {
	id       scheduler.RunID
	sent, at time.Time // its log entry has a time in between
}

// matches reports whether r has the runs that were acknowledged until a time, and none that
// was sent later.
func (in *instance) matches(r restored, until time.Time) (acked []ack, ok bool) {
	for _, a := range in.acked {
		switch has := slices.Contains(r.runs, a.id); {
		case has && a.sent.After(until), !has && !a.at.After(until):
			return nil, false
		case has:
			acked = append(acked, a)
		}
	}
	return acked, len(acked) == len(r.runs)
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
	o.all = []*instance{newInstance(o.t.TempDir(), nil)}
	s := apitest.Start(o.t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithDataDir(o.all[0].members[0].dir))
	finish(o.t, s, finishedRuns)
	o.stop(s)

	o.work(o.all[0])
	actions := []string{"work", "work", "stop", "copy", "restore", "stop and restore", "hand over", "replace", "delete", "age", "wait"}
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
	reasons := last.reasons(o.t.Context())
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
		copied := &instance{acked: slices.Clone(in.acked)}
		for _, m := range in.members {
			copied.members = append(copied.members, &member{dir: apitest.CrashCopy(o.t, m.dir), id: m.id, host: m.host})
		}
		o.all = append(o.all, copied)
	case "restore", "stop and restore":
		if action != "restore" {
			o.halt(in)
		}
		if next := o.restoreAny(); next != nil {
			o.all = append(o.all, next)
			o.work(next)
		}
	case "hand over":
		o.handOver(in)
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

// boot starts nodes of an instance together, which join the others if their directories are empty.
func (o *operator) boot(in *instance, handover bool, members ...*member) {
	var started sync.WaitGroup
	for _, m := range members {
		if m.host == "" {
			o.hosts++
			m.host = fmt.Sprint("host", o.hosts)
		}
		cfg := cluster.Config{ID: m.id, Bind: m.host + ":1", Secret: apitest.Secret, Network: in.network.Host(m.host), Handover: handover}
		for _, other := range in.members {
			if other != m && other.host != "" {
				cfg.Join = append(cfg.Join, other.host+":1")
			}
		}
		s := apitest.NewScheduler(o.t, append(slices.Clone(o.opts), scheduler.WithDataDir(m.dir), scheduler.WithCluster(cfg))...)
		o.t.Cleanup(func() { apitest.Shutdown(o.t, s) })
		started.Go(func() {
			if err := s.Start(apitest.Context(o.t)); err != nil {
				o.t.Errorf("start %s: %v", m.host, err)
			}
		})
		m.s = s
	}
	if started.Wait(); o.t.Failed() {
		o.t.FailNow()
	}

	time.Sleep(2500 * time.Millisecond)
	for _, m := range members {
		m.id = apitest.Root.Node(m.s).Replica.ID()
		for started := time.Now(); !m.s.Health(o.t.Context()).OK; time.Sleep(100 * time.Millisecond) {
			if time.Since(started) > time.Minute {
				o.t.Fatalf("node %s is not ready: %q", m.id, m.s.Health(o.t.Context()).Reasons)
			}
		}
	}
}

// resume starts an instance unless it is running.
func (o *operator) resume(in *instance, handover bool) {
	if in.network == nil {
		in.network = sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond})
		o.boot(in, handover, in.members...)
	}
}

func (o *operator) work(in *instance) {
	o.resume(in, false)
	for range 1 + o.random.IntN(3) {
		time.Sleep(time.Millisecond)
		sent := time.Now()
		run := apitest.Enqueue(o.t, in.members[0].s, apitest.Echo, "input", scheduler.In(1000*time.Hour))
		in.acked = append(in.acked, ack{run.ID(), sent, time.Now()})
		time.Sleep(policy.SyncInterval + time.Millisecond)
	}
}

func (o *operator) halt(in *instance) {
	if in.network == nil {
		return
	}
	var stopped sync.WaitGroup
	for _, m := range in.members {
		stopped.Go(func() { o.stop(m.s) })
	}
	stopped.Wait()
	in.network = nil
}

// handOver moves a single node's cluster to a new node with an empty data directory.
func (o *operator) handOver(in *instance) {
	if len(in.members) > 1 {
		o.replace(in)
		return
	}
	o.halt(in)
	o.resume(in, true)
	o.work(in)
	in.members = append(in.members, &member{dir: o.t.TempDir()})
	o.boot(in, false, in.members[1])
	o.stop(in.members[0].s)
	in.members = in.members[1:]
	o.work(in)
}

// replace grows an instance to three nodes, and replaces one of them, which may be the leader.
// The new node has an empty data directory, and either the old one's ID or a new one.
func (o *operator) replace(in *instance) {
	for o.work(in); len(in.members) < 3; {
		in.members = append(in.members, &member{dir: o.t.TempDir()})
		o.boot(in, false, in.members[len(in.members)-1])
	}
	o.work(in)

	i := o.random.IntN(len(in.members))
	old := in.members[i]
	o.stop(old.s)
	in.members = slices.Delete(in.members, i, i+1)
	o.work(in)

	next := &member{dir: o.t.TempDir(), id: old.id, host: old.host}
	if o.random.IntN(2) == 0 {
		noError(o.t, in.members[0].s.RemoveNode(o.t.Context(), old.id))
		next.id, next.host = "", ""
	}
	in.members = slices.Insert(in.members, 0, next)
	o.boot(in, false, next)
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
	failing := func(m *member) bool { return m.s.Health(o.t.Context()).Backup.Error != "" }
	mustSurvive := isDir && in.network != nil && o.restoresAllOf(in) && !slices.ContainsFunc(in.members, failing)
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
			return newInstance(r.dir, acked), r
		}
	}
	o.t.Fatalf("no instance had the runs %v at %v", r.runs, named)
	return nil, r
}
