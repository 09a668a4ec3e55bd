package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func TestDrainHold_LastsWhileNoWorkerAcceptsRuns(t *testing.T) {
	w := newFixture(t, 1)
	w.batch(raiseToLevel10())
	for id, skips := range map[string]bool{"skips": true, "keeps": false} {
		w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{SkipsDrain: skips, Schedule: store.Schedule{
			ID: id, Spec: spec(), Trigger: store.Trigger{Kind: store.TriggerCron, Every: int64(time.Hour)},
			CatchUp: store.CatchUpNone, Overlap: store.OverlapAllow,
		}}})
	}

	w.d.Drain()
	w.pass(time.Hour)
	w.wantFired(map[string]uint64{"skips": 1, "keeps": 1})

	w.d.SetCapacity(w.session, 0, 0)
	w.pass(time.Hour)
	w.passRebuilding(time.Second)
	w.wantFired(map[string]uint64{"skips": 1, "keeps": 2})

	w.d.SetCapacity(w.session, 1, 0)
	w.pass(0)
	w.wantFired(map[string]uint64{"skips": 2, "keeps": 2})
}

func TestDrainHold_OutlastsReconnectsOfRemoteWorker(t *testing.T) {
	w := newFixture(t, 0)
	w.batch(raiseToLevel10())
	w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{SkipsDrain: true, Schedule: store.Schedule{
		ID: "skips", Spec: spec(), Trigger: store.Trigger{Kind: store.TriggerCron, Every: int64(time.Hour)}, CatchUp: store.CatchUpNone,
	}}})
	attach := func(open store.OpenSession) {
		open.Tasks = []string{"work"}
		session := w.batch(store.Command{Kind: store.KindOpenSession, Open: &open})[0].N
		w.d.Attach(session, new(fakeWorker), open.Tasks, 1)
		w.d.SetCapacity(session, 1, 0)
		w.pass(0)
	}

	w.d.Drain()
	w.pass(time.Hour)
	attach(store.OpenSession{Node: "remote", Worker: true})
	w.wantFired(map[string]uint64{"skips": 0})

	attach(store.OpenSession{Node: "peer"})
	w.wantFired(map[string]uint64{"skips": 1})
}
