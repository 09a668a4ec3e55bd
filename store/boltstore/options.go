package boltstore

// Options configures a Store. Zero fields use defaults. Options may differ between nodes.
type Options struct {
	// JournalBytes limits the size of stored events; the oldest are dropped first.
	// Events older than 16 weeks may be dropped sooner. Default: 64 MiB.
	JournalBytes int64

	// DeferChecks keeps [Open] from reading the history, ticks and events in a large
	// state.db. Each of their buckets is validated before its first use instead, and
	// [Store.Maintain] validates the rest; see [Store.Corruption]. The pages that were free
	// are not reused until the next compaction, so the option has no effect on a nearly
	// full disk.
	DeferChecks bool
}

func (o Options) withDefaults() Options {
	if o.JournalBytes <= 0 {
		o.JournalBytes = 64 << 20
	}
	return o
}
