package worker

import (
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/workerbridge"
)

var _ = workerbridge.Register(workerbridge.Operations[*Execution]{
	PauseHeartbeat: (*Execution).pauseHeartbeat,
	AwaitAbandoned: (*Execution).awaitAbandoned,
	HasCodec:       (*Execution).hasCodec,
	GoroutineID:    (*Execution).ownGoroutine,
	CopyLog:        (*Execution).copyLog,
	DiscardReplay:  (*Execution).discardReplay,
	AwaitsReplay:   (*Execution).awaitsReplay,
	SharedState:    (*Execution).sharedState,
	Edition:        (*Execution).edition,
	Now:            func(x *Execution) time.Time { return time.Unix(0, x.pool.now().wall) },

	AppendItem:       (*Execution).appendItem,
	FlushStreams:     (*Execution).flushStreams,
	EndStreamReplay:  (*Execution).endStreamReplay,
	EndStreamSegment: (*Execution).endStreamSegment,
	LastAppend:       (*Execution).lastAppend,

	RetryAfterServer: retryAfterServer,
	DescribeWait:     describeWait,
	YieldBatchSlot:   yieldBatchSlot,

	Activity:    func(pool any) workerbridge.Activity { return pool.(*Pool).activity() },
	GrowSlots:   func(pool any, n int) { pool.(*Pool).growSlots(n) },
	SetEdition:  func(pool any, e edition.Edition) { pool.(*Pool).edition = e },
	SetHandlers: func(pool, handlers any) { pool.(*Pool).setHandlers(handlers.(map[string]Handler)) },
})

// edition returns the edition of the attempt's pool. A zero Execution has none.
func (x *Execution) edition() edition.Edition {
	if x.pool == nil {
		return edition.None
	}
	return x.pool.edition
}
