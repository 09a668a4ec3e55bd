package worker

import (
	"math/bits"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A resourceAllocator assigns the worker's resources to attempts. If a resource has
// few units, as GPUs do, the units are numbered so that each handler gets distinct ones.
//
// The scheduler never leases more resources than the worker has. The allocator must
// still track their use, because a handler may keep using its resources after its lease
// is revoked.
type resourceAllocator struct {
	of   map[string]*resourceUsage
	held map[uint64][]uint64 // by fence: a bitmap of units for each of the run's uses
}

// numbered is the most units that a resource can have for the pool to track each unit
// separately. Up to this limit, a run is assigned specific units, such as GPUs 0 and 3.
// Above it, the pool only counts how many units are in use.
const numbered = 64

type resourceUsage struct {
	n, used int
	free    uint64 // bitmap
}

func newUnits(all []store.Use) resourceAllocator {
	u := resourceAllocator{of: make(map[string]*resourceUsage), held: make(map[uint64][]uint64)}
	for _, r := range all {
		u.of[r.Name] = &resourceUsage{n: int(r.N), free: 1<<min(r.N, numbered) - 1}
	}
	return u
}

// take allocates an attempt's resources, such as GPUs, or returns false if they are in use.
func (u *resourceAllocator) take(x *Execution) bool {
	uses := x.run.Spec.Uses
	if len(uses) == 0 || x.run.Spec.BroadcastsToSites() { // only its shards use them
		return true
	}
	for _, use := range uses {
		if r := u.of[use.Name]; r == nil || r.used+int(use.N) > r.n {
			return false
		}
	}

	has := make([]uint64, len(uses))
	for i, use := range uses {
		r := u.of[use.Name]
		r.used += int(use.N)
		for range use.N {
			if r.n > numbered {
				break
			}
			first := uint64(1) << bits.TrailingZeros64(r.free)
			r.free &^= first
			has[i] |= first
		}
	}
	u.held[x.fence] = has
	return true
}

func (u *resourceAllocator) drop(x *Execution) {
	has, ok := u.held[x.fence]
	if !ok {
		return
	}
	delete(u.held, x.fence)
	for i, use := range x.run.Spec.Uses {
		r := u.of[use.Name]
		r.used -= int(use.N)
		r.free |= has[i]
	}
}

// Units returns the zero-based indexes of the resource units, such as GPUs,
// allocated to the attempt. It returns nil if there are none or the worker has more
// than 64 units.
func (x *Execution) Units(resource string) (which []int) {
	at := slices.IndexFunc(x.run.Spec.Uses, func(u store.Use) bool { return u.Name == resource })
	if at < 0 {
		return nil
	}
	x.pool.mu.Lock()
	defer x.pool.mu.Unlock()
	has, ok := x.pool.resources.held[x.fence]
	if !ok {
		return nil
	}
	for left := has[at]; left != 0; left &= left - 1 {
		which = append(which, bits.TrailingZeros64(left))
	}
	return which
}
