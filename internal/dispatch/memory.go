package dispatch

import (
	"github.com/escapement-go/scheduler/internal/storebridge"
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
	return memoryOf(storeops.Table.PendingVariety(st).Total(), d.readyCountsLocked())
}

// readyCounts counts what the ready queue has already created.
type readyCounts struct{ tenants, queues, partitions, requirements, keys int }

func (d *Dispatcher) readyCountsLocked() readyCounts {
	return readyCounts{len(d.fair.tenants), len(d.limits.queues), d.ready.partitions.len(), len(d.index.interned), d.limits.keys.Len()}
}

// memoryOf returns the bytes that due runs of the given variety need beyond what is present.
func memoryOf(due storebridge.Variety, present readyCounts) uint64 {
	missing := func(needed, has int) uint64 { return uint64(max(needed-has, 0)) }
	return tenantBytes*missing(due.Tenants, present.tenants) +
		queueBytes*missing(due.Queues, present.queues) +
		lineBytes*missing(due.Queues, present.partitions) +
		partitionBytes*missing(due.Groups, present.partitions) +
		requirementsBytes*missing(due.Requirements, present.requirements) +
		keyBytes*missing(due.Keys, present.keys)
}
