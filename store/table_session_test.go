package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestSession_AppliesRetriedCommandOnce(t *testing.T) {
	st := store.NewState()
	apply := func(c store.Command) store.Result {
		results, _ := st.Apply(st.Meta().Index+1, 1, &store.Batch{Level: store.Level1, Commands: []store.Command{c}})
		return results[0]
	}
	session := apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a"}}).N

	// Command 1 is retried after command 2 and must not overwrite it.
	for _, seq := range []uint64{1, 2, 1} {
		queue := &store.Queue{Name: "mail", Limit: uint32(seq)}
		if res := apply(store.Command{Kind: store.KindPutQueue, Session: session, Seq: seq, Queue: queue}); res.Code != store.OK {
			t.Fatalf("command %d = %+v, want OK", seq, res)
		}
	}
	if got := st.Queue("mail").Limit; got != 2 {
		t.Errorf("Limit = %d, want 2", got)
	}
}
