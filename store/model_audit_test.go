package store_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func pause(id string, paused bool, by *store.Author) store.Command {
	return store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: id, Paused: paused, Known: true}, QueuePart: store.QueuePause, By: by}
}

func changes(s *store.State) []store.Change { return slices.Collect(s.Changes(0)) }

func TestChanges_AuditsOnlyEffectiveCommands(t *testing.T) {
	m := newMachine(t)
	ann := &store.Author{Name: "ann", Note: "the bank is down"}

	m.do(pause("mail", true, ann))
	m.do(pause("mail", true, ann)) // changes nothing
	m.do(pause("mail", false, nil))
	got := changes(m.s)
	if len(got) != 1 || got[0].Author != *ann || got[0].Action != "pause queue" || got[0].Target != "mail" || got[0].Index != 2 {
		t.Errorf("changes = %+v, want one pause by ann", got)
	}
	if after := slices.Collect(m.s.Changes(2)); len(after) != 0 {
		t.Errorf("Changes(2) = %+v, want none", after)
	}
}

func TestChanges_DescribesChangedLimits(t *testing.T) {
	m := newMachine(t)
	ann := &store.Author{Name: "ann"}
	set := func(q store.Queue) {
		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: store.QueueConfig, By: ann})
	}
	minute := int64(60e9)
	set(store.Queue{Name: "mail", Limit: 4})
	set(store.Queue{Name: "mail", Limit: 4, Rate: store.Rate{N: 90, Per: minute}})
	set(store.Queue{Name: "mail", Limit: 20, KeyLimit: 1, Rate: store.Rate{N: 90, Per: minute, Burst: 5}, Breaker: store.Breaker{Share: 0.8, Min: 20, Within: minute}})
	set(store.Queue{Name: store.TenantQueue("acme"), Weight: 4, MaxWaiting: store.Unlimited})

	want := []string{
		"limit: none → 4",
		"rate: none → 90/1m0s",
		"limit: 4 → 20; key limit: none → 1; rate: 90/1m0s → 90/1m0s, burst 5; breaker: none → 0.8/20/1m0s",
		"weight: none → 4; max waiting: none → unlimited",
	}
	var got []string
	for _, c := range changes(m.s) {
		got = append(got, c.Detail)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestChanges_Level1MergesRepeatedActions(t *testing.T) {
	m := newMachine(t)
	ann, bob := &store.Author{Name: "ann"}, &store.Author{Name: "bob"}
	rejected := store.Command{Kind: store.KindRefused, Refused: &store.Change{Action: "cancel", Target: "a"}, By: bob}

	for _, name := range []string{"a", "b", "c"} {
		m.do(pause(name, true, ann))
	}
	m.do(rejected)
	m.do(rejected)
	m.do(pause("d", true, ann))

	got := changes(m.s)
	if len(got) != 3 || got[0].Count != 3 || got[0].Target != "a" || !got[1].Refused || got[1].Count != 2 || got[2].Count != 1 {
		t.Errorf("changes = %+v, want rows for three pauses, two denials and one pause", got)
	}
}

func TestLongChanges_EvictsOldestRows(t *testing.T) {
	m := newMachine(t)
	for i := range store.MaxChanges + 3 {
		by := &store.Author{Name: []string{"ann", "bob"}[i%2]}
		m.do(pause("q", i%2 == 0, by))
	}
	got := changes(m.s)
	if len(got) != store.MaxChanges || got[0].Index != 5 {
		t.Errorf("got %d rows from index %d, want %d from index 5", len(got), got[0].Index, store.MaxChanges)
	}
	if f := m.s.TakeFlush(); len(f.Records) != store.MaxChanges+3 {
		t.Errorf("flush has %d rows, want %d including 3 deletions", len(f.Records), store.MaxChanges+3)
	}
}
