package dispatch

import (
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// The heap bytes of what the ready queue creates for due runs, including entries in maps.
// TestLongMemoryWhenDue_PredictsGrowth checks them.
const (
	tenantBytes       = 300
	queueBytes        = 600
	lineBytes         = 530 // one per queue
	partitionBytes    = 470
	requirementsBytes = 500
	keyBytes          = 250
)

// MemoryWhenDue estimates by how many bytes the heap would grow if this node were the leader and
// all pending runs were due. It takes constant time. The caller holds the state's read lock.
func (d *Dispatcher) MemoryWhenDue(st *store.State) uint64 {
	d.mu.Lock()
	defer d.unlockQuery()
	return d.memoryWhenDueLocked(st)
}

func (d *Dispatcher) memoryWhenDueLocked(st *store.State) uint64 {
	pending := storeops.Table.PendingVariety(st)
	missing := func(needed, present int) uint64 { return uint64(max(needed-present, 0)) }
	return tenantBytes*missing(pending.Tenants, len(d.fair.tenants)) +
		queueBytes*missing(pending.Queues, len(d.limits.queues)) +
		lineBytes*missing(pending.Queues, d.ready.partitions.len()) +
		partitionBytes*missing(pending.Groups, d.ready.partitions.len()) +
		requirementsBytes*missing(pending.Requirements, len(d.index.interned)) +
		keyBytes*missing(pending.Keys, d.limits.keys.Len())
}
