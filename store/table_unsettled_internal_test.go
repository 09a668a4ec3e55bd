package store

import (
	"encoding/binary"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

func TestFormat8_UnknownOutcomeRecord(t *testing.T) {
	id := func(letter string) string { return strings.Repeat(letter, 16) }
	data := []byte("\x00\x00\x00\x00\x00\x00\x00\x07" + "\x00\x00\x00\x02" + id("p") + id("r") + id("k") + id("n") + "\xa3pay\xa4acme\xa4bank")
	want := unsettledRun{
		unsettledHeader: unsettledHeader{
			Finished: 7, Part: 2, Parent: RunID([]byte(id("p"))), Root: RunID([]byte(id("r"))),
			Identities: [2]stepIdentity{stepIdentity([]byte(id("k"))), stepIdentity([]byte(id("n")))},
		},
		id: RunID([]byte(id("i"))), group: unsettledGroup{task: "pay", tenant: "acme", queue: "bank"},
	}

	table := newUnsettledTables(nil)[storebridge.UnknownOutcome]
	for n := range data {
		if err := table.load(&Record{Key: id("i"), Data: data[:n]}); !errors.Is(err, ErrFormat) {
			t.Errorf("the first %d bytes: got %v, want ErrFormat", n, err)
		}
	}
	if err := table.load(&Record{Key: id("i"), Data: data}); err != nil || *table.byRun[want.id] != want {
		t.Errorf("load: got %+v, %v; want %+v", table.byRun[want.id], err, want)
	}
	if got := want.record(unknownOutcomeSpace).Data; string(got) != string(data) {
		t.Errorf("record: got %q, want %q", got, data)
	}
}

func TestUnknownOutcomeTable_FloodHidesNoOtherTask(t *testing.T) {
	shared := newStateMachineContext()
	shared.meta.Format, shared.meta.Level = 8, 8
	table := newUnsettledTables(shared)[storebridge.UnknownOutcome]
	var serial uint64
	finish := func(n int, task, tenant string, site *Delegation) {
		r := &Run{State: Failed, Spec: &Spec{Task: task, Tenant: tenant, AtMostOnce: true}, More: &RunMore{Effects: EffectsUnknown, Site: site}}
		for range n {
			serial++
			binary.BigEndian.PutUint64(r.ID[8:], serial)
			table.finished(r, SegmentKey{})
		}
	}
	finish(10*maxUnsettled, "mail", "acme", nil)
	finish(2, "mail", "zeta", nil)
	finish(2, "charge", "acme", nil)
	finish(2, "original", "acme", &Delegation{Unknown: true})
	finish(2, "copy", "acme", &Delegation{Run: RunID{1}})

	got := make(map[string]int)
	for _, g := range table.summarize(1) {
		got[g.Task+" "+g.Tenant] = g.Count
	}
	want := map[string]int{"mail acme": maxUnsettled, "mail zeta": 1, "charge acme": 2, "original acme": 2}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
