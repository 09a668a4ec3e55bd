package schedtable

import "sync"

// A decodedCache holds the decoded forms of a few schedules. The leader reads a schedule to
// decide its tick, and the state machine reads it again moments later.
type decodedCache struct {
	mu      sync.Mutex // readers of the table fill the cache
	entries []cachedSchedule
}

type cachedSchedule struct {
	ref     Ref
	decoded any
}

// cacheSize exceeds the ticks in the log entries that are in flight.
const cacheSize = 4096

// Cached returns what [Table.Cache] last stored for a schedule. It returns nil if the schedule
// has changed since, and may do so at any time. It is safe for concurrent use.
func (t *Table) Cached(r Ref) any {
	c := &t.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	if int(r%cacheSize) >= len(c.entries) || c.entries[r%cacheSize].ref != r {
		return nil
	}
	return c.entries[r%cacheSize].decoded
}

// Cache stores the decoded form of a schedule, at most until the next [Table.Tidy]. It is safe
// for concurrent use.
func (t *Table) Cache(r Ref, decoded any) {
	c := &t.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	if int(r%cacheSize) >= len(c.entries) {
		c.entries = append(c.entries, make([]cachedSchedule, int(r%cacheSize)+1-len(c.entries))...)
	}
	c.entries[r%cacheSize] = cachedSchedule{r, decoded}
}

func (c *decodedCache) forget(r Ref) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if int(r%cacheSize) < len(c.entries) {
		c.entries[r%cacheSize] = cachedSchedule{}
	}
}

func (c *decodedCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.entries)
	c.entries = c.entries[:0]
}
