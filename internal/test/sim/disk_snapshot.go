package sim

import (
	"bytes"
	"maps"
	"slices"
)

// Snapshot returns a new disk with the synced contents of d, which may be in use.
func (d *Disk) Snapshot() (*Disk, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := NewDisk(d.rng.Uint64(), d.sync, d.jitter)
	c.durable = durableLogState{d.durable.first, slices.Clone(d.durable.logs), maps.Clone(d.durable.values), maps.Clone(d.durable.numbers)}
	c.archive, c.committed = maps.Clone(d.archive), d.committed

	var state bytes.Buffer
	if _, _, err := d.state.Backup(&state); err != nil {
		return nil, err
	}
	return c, c.state.Restore(&state)
}
