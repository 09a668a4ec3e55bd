package store_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func TestTick_InheritsServerWait(t *testing.T) {
	const asked = 30 * minute
	update := func(reload string) func(*machine) {
		return func(m *machine) {
			change := &store.SetDefaults{Session: 1, Update: &store.SessionUpdate{Tasks: []string{mail.Task}, Reload: reload}}
			m.mustApply(store.Command{Kind: store.KindSetDefaults, Defaults: change})
		}
	}
	restart := func(m *machine) {
		m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{mail.Task}}})
	}
	retryNow := func(m *machine) {
		m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: m.s.Schedule("s").Live[0]}})
	}

	for name, c := range map[string]struct {
		level    uint16
		then     func(*machine)
		inherits bool
	}{
		"unchanged":               {store.Level10, func(*machine) {}, true},
		"update without a reload": {store.Level10, update(""), true},
		"level 9":                 {store.Level9, func(*machine) {}, false},
		"reload":                  {store.Level10, update("changed " + mail.Task), false},
		"restart":                 {store.Level10, restart, false},
		"RetryNow":                {store.Level10, retryNow, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachineAt(t, c.level)
			define := put(minute, epoch+minute)
			define.Schedule.Schedule.Overlap = store.OverlapReplace
			m.mustApply(define)
			tick := func() *store.Run {
				m.sleep(minute)
				if res := m.fire(m.wall, m.wall+minute); res.Code != store.OK {
					t.Fatalf("tick: %+v", res)
				}
				return m.s.LiveRun(m.s.Schedule("s").Live[0])
			}

			first := tick().ID
			m.mustApply(lease(first))
			refusal := store.Report{Run: first, Fence: m.s.LiveRun(first).Fence, Outcome: store.OutcomeRetryAfter, Delay: 2 * asked, ServerDelay: asked}
			m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{refusal}}})
			c.then(m)

			want := int64(0)
			if c.inherits {
				want = asked - minute
			}
			if r := tick(); r.ID == first || r.Due-m.elapsed != want {
				t.Errorf("the tick's run is new: %v, and due in %v; want true and %v", r.ID != first, time.Duration(r.Due-m.elapsed), time.Duration(want))
			}
		})
	}
}
