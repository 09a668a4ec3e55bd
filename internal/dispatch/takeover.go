package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A takeoverTimer forces a log entry when a rollback of a task's defaults takes effect, which
// an idle cluster would not write; see storebridge.TaskChanges.
type takeoverTimer struct {
	at int64 // elapsed ns; 0 if none is pending
}

func (t *takeoverTimer) follow(st *store.State) { t.at = storeops.Table.TaskChanges(st).NextTakeover() }

func (t *takeoverTimer) sleep(elapsed, sleep int64) int64 {
	if t.at == 0 {
		return sleep
	}
	return min(sleep, t.at-elapsed)
}

func (t *takeoverTimer) propose(e *logEntryBuilder) {
	if t.at != 0 && t.at <= e.elapsed {
		t.at = e.elapsed + int64(time.Second) // the entry is in flight
		e.add(store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
	}
}
