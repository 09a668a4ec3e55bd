package boltstore

// Options configures a Store. Zero fields use defaults. Options may differ between nodes.
type Options struct {
	// JournalBytes limits the size of stored events; the oldest are dropped first.
	// Events older than 16 weeks may be dropped sooner. Default: 64 MiB.
	JournalBytes int64
}

func (o Options) withDefaults() Options {
	if o.JournalBytes <= 0 {
		o.JournalBytes = 64 << 20
	}
	return o
}
