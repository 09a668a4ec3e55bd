package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// The outcome depends on the state when the command is applied, not when it was sent.
func TestDeleteQueue_KeepsWhatIsInUse(t *testing.T) {
	spec := mail
	spec.Queue = "media"
	put := func(q store.Queue, part store.QueuePart) store.Command {
		q.Name = spec.Queue
		return store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: part}
	}
	for name, c := range map[string]struct {
		before []store.Command
		used   bool
		keeps  func(store.Queue) bool
	}{
		"unused":      {keeps: func(q store.Queue) bool { return q == store.NewQueue(q.Name) }},
		"has handler": {used: true, keeps: func(q store.Queue) bool { return q.Known }},
		"has runs":    {before: []store.Command{enqueue(spec, store.NewRun{ID: id(1)})}, keeps: func(q store.Queue) bool { return q.Known }},
		"paused":      {before: []store.Command{put(store.Queue{Paused: true}, store.QueuePause)}, keeps: func(q store.Queue) bool { return q.Paused }},
		"declared":    {before: []store.Command{put(store.Queue{Limit: 5, App: "shop"}, store.QueueDeclare)}, keeps: func(q store.Queue) bool { return q.Declared != 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachineAt(t, store.Level3)
			remove := put(store.Queue{Known: c.used}, store.QueueDelete)
			if level, _ := remove.RequiredLevel(); level != store.Level3 {
				t.Errorf("RequiredLevel = %d, want 3", level)
			}
			if got := m.do(remove).Code; got != store.CodeNotFound {
				t.Errorf("deleting an unknown queue: got %v, want not found", got)
			}

			m.mustApply(put(store.Queue{Limit: 3}, store.QueueConfig))
			for _, command := range c.before {
				m.mustApply(command)
			}
			m.mustApply(remove)
			if q := m.s.Queue(spec.Queue).Queue; q.Limit != 0 || !c.keeps(q) {
				t.Errorf("got %+v", q)
			}
		})
	}
}
