package store

// A Record is a small replicated document, such as the progress of a long
// operation. It is identified by a namespace (Space) and a Key.
type Record struct {
	Space   string `msg:"s"`
	Key     string `msg:"k"`
	Version uint64 `msg:"v"` // unique across all records and updates
	Changed int64  `msg:"c"` // ns wall
	Data    []byte `msg:"d"`
}

// PutRecord creates, updates or deletes a record by compare-and-swap. Record.Version
// must be the current version, or 0 for a new record; otherwise the result is a
// conflict. Result.N is the new version.
type PutRecord struct {
	Record Record `msg:"r"`
	Delete bool   `msg:"x,omitempty"`
}

// Size limits for records, which every node holds in memory.
const (
	MaxRecord  = 64 << 10 // bytes per record
	MaxRecords = 32 << 20 // total bytes, including names
)

// ID returns the storage key, which combines Space and Key.
func (r *Record) ID() string { return r.Space + "\x00" + r.Key }

// chargedSize returns the bytes that r counts toward [MaxRecords]. The state machine's own
// records take none of the application's room.
func (r *Record) chargedSize() int {
	if r.Space == hubLeaseSpace || r.Space == removedSiteSpace || r.Space == siteDeletionSpace {
		return 0
	}
	return len(r.Space) + len(r.Key) + len(r.Data)
}
