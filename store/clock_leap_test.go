package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// leap applies an entry that begins or settles a leap.
func (m *machine) leap(b store.Batch) {
	m.index++
	b.Level, b.Wall, b.Elapsed = 1, m.wall, m.elapsed
	m.s.Apply(m.index, 1, &b)
}

// The wall clock is two hours ahead at startup and is later corrected. Runs
// released in between keep their times, however old they are.
func TestLeap_ShiftsOnlyRunsReleasedBeforeIt(t *testing.T) {
	const ahead = 120 * minute
	for _, after := range []bool{false, true} {
		m := newMachine(t)
		withDeadlines := mail
		withDeadlines.ExpireAfter, withDeadlines.EndAfter = 300*minute, 400*minute
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(lease(id(1)))
		later, approval := step(3, "later"), step(4, "question")
		later.Step.Needs, later.Step.Delay = []store.RunID{id(2)}, 200*minute
		approval.Step.Needs, approval.Step.Kind = []store.RunID{id(2)}, store.StepSignal
		addSteps := m.addSteps(1, step(2, "first"), later, approval)
		addSteps.Steps.Specs = [][]byte{withDeadlines.Encode()}
		m.mustApply(addSteps)
		m.mustApply(lease(id(2)))

		sc := put(minute, epoch+10_000*minute)
		sc.Schedule.Schedule.Overlap, sc.Schedule.Schedule.QueueMax, sc.Schedule.Schedule.Spec = store.OverlapQueue, 1, &withDeadlines
		m.mustApply(sc)
		for n := range uint64(2) { // the second waits for the first
			m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(5 + n)}})
		}
		release := func() {
			m.complete(id(2))
			m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(5)}})
			m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Run: id(6)}}}})
		}

		if !after {
			release()
		}
		m.sleep(ahead)
		m.leap(store.Batch{Leap: store.LeapInDoubt})
		m.sleep(minute)
		if after {
			release()
		}
		since := m.elapsed
		if !after {
			since = m.elapsed - minute // the real time that has passed
		}
		m.wall -= ahead
		m.leap(store.Batch{Leap: store.LeapSettled, False: ahead})

		for run, delay := range map[uint64]int64{3: 200 * minute, 4: 0, 6: 0} {
			r := m.s.LiveRun(id(run))
			if r == nil {
				t.Fatalf("run %d is not live", run)
			}
			if got, want := r.More.ExpireAt, since+delay+withDeadlines.ExpireAfter; got != want {
				t.Errorf("run %d, released after leap %t: ExpireAt is off by %d min", run, after, (got-want)/minute)
			}
			if got, want := r.More.EndBy, since+delay+withDeadlines.EndAfter; got != want {
				t.Errorf("run %d, released after leap %t: EndBy is off by %d min", run, after, (got-want)/minute)
			}
			if run == 3 && r.Due != since+delay {
				t.Errorf("released after leap %t: Due is off by %d min", after, (r.Due-since-delay)/minute)
			}
		}
	}
}

// Correcting the key's leased run must not evict its rate limiter.
func TestLeap_ShiftsRateOfActiveKey(t *testing.T) {
	const ahead = 120 * minute
	m := newMachine(t)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyRate: store.Rate{N: 1, Per: 60 * minute}}})
	withDeadlines := mail
	withDeadlines.EndAfter = 400 * minute
	m.mustApply(enqueue(withDeadlines, store.NewRun{ID: id(1), Key: "k"}))
	m.mustApply(lease(id(1)))
	key := m.s.LiveRun(id(1)).KeyID()
	next := m.s.NextStart(key)

	m.sleep(ahead)
	m.leap(store.Batch{Leap: store.LeapInDoubt})
	m.wall -= ahead
	m.leap(store.Batch{Leap: store.LeapSettled, False: ahead})
	if got, want := m.s.NextStart(key), next+ahead; got != want {
		t.Errorf("the key may start again %d min too early", (want-got)/minute)
	}
}

// overestimateDowntime restarts with a wall clock that is ahead, calls meanwhile unless it is
// nil, and corrects the clock.
func (m *machine) overestimateDowntime(ahead int64, meanwhile func()) {
	m.sleep(ahead)
	m.leap(store.Batch{Leap: store.LeapInDoubt})
	if meanwhile != nil {
		meanwhile()
	}
	m.wall -= ahead
	m.leap(store.Batch{Leap: store.LeapSettled, False: ahead})
}

func TestLeap_PreservesLevel2Delays(t *testing.T) {
	const delay = int64(store.StopTimeout)
	expiring := mail
	expiring.ExpireAfter = delay

	debounce := func(m *machine, call uint64) {
		m.do(enqueue(mail, store.NewRun{ID: id(call), Debounce: &store.Debounce{Key: "k", Delay: delay, MaxDelay: delay}}))
	}
	startDebounced := func(m *machine) {
		debounce(m, 1)
		m.sleep(delay)
		m.mustApply(lease(id(1)))
	}
	startWorkflow := func(m *machine) {
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(lease(id(1)))
	}
	awaitSignal := func(m *machine, more store.StepMore) {
		wait := step(2, "approval")
		wait.Step.Kind, wait.Step.More = store.StepSignal, &more
		add := m.addSteps(1, wait)
		add.Steps.Specs = [][]byte{expiring.Encode()}
		m.mustApply(add)
	}
	cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}}

	// Each case returns a time that must still be delay away after the correction.
	for name, scenario := range map[string]func(m *machine, ahead int64) int64{
		"maximum debounce delay": func(m *machine, ahead int64) int64 {
			debounce(m, 1)
			m.overestimateDowntime(ahead, nil)
			debounce(m, 2)
			return m.s.LiveRun(id(1)).Due
		},
		"debounced follow-up": func(m *machine, ahead int64) int64 {
			startDebounced(m)
			debounce(m, 2)
			m.overestimateDowntime(ahead, nil)
			m.complete(id(1))
			return m.s.LiveRun(id(2)).Due
		},
		"canceled before the jump": func(m *machine, ahead int64) int64 {
			startDebounced(m)
			m.mustApply(cancel)
			m.overestimateDowntime(ahead, nil)
			return m.s.LiveRun(id(1)).Deadline()
		},
		"canceled after the jump": func(m *machine, ahead int64) int64 {
			startDebounced(m)
			m.overestimateDowntime(ahead, func() { m.mustApply(cancel) })
			return m.s.LiveRun(id(1)).Deadline()
		},
		"expiry of a rescheduled run": func(m *machine, ahead int64) int64 {
			m.mustApply(enqueue(expiring, store.NewRun{ID: id(1)}))
			m.overestimateDowntime(ahead, func() { // rejected if the jump has passed the expiry
				m.do(store.Command{Kind: store.KindReschedule, Reschedule: &store.Reschedule{ID: id(1), SetDue: true}})
			})
			return m.s.LiveRun(id(1)).Deadline()
		},
		"held signal": func(m *machine, ahead int64) int64 {
			startWorkflow(m)
			awaitSignal(m, store.StepMore{Guard: store.GuardHandler})
			m.mustApply(store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(1), Signal: store.Signal{Name: mail.Task, Value: []byte("1")}}})
			m.overestimateDowntime(ahead, nil)
			return m.s.LiveRun(id(1)).Waits().Held[0].ExpireAt
		},
		"inherited expiry": func(m *machine, ahead int64) int64 {
			startWorkflow(m)
			inherited := store.StepMore{ExpireAt: m.elapsed + delay}
			m.overestimateDowntime(ahead, func() { awaitSignal(m, inherited) })
			return m.s.LiveRun(id(2)).Deadline()
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, ahead := range []int64{delay / 2, 2 * delay} {
				m := newMachineAt(t, store.Level2)
				if at := scenario(m, ahead); at != m.elapsed+delay {
					t.Errorf("after a jump of %d min, %d min remain, want %d", ahead/minute, (at-m.elapsed)/minute, delay/minute)
				}
			}
		})
	}
}
