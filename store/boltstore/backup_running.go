package boltstore

import (
	"context"
	"slices"
	"sync"
)

// runningBackups tracks the calls of [Store.Backup] that have not returned.
type runningBackups struct {
	mu   sync.Mutex
	list []*runningBackup
}

type runningBackup struct {
	done  chan struct{}
	files map[string]bool // paths of the sealed files that it copies; nil until they are known
}

func (r *runningBackups) begin() *runningBackup {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := &runningBackup{done: make(chan struct{})}
	r.list = append(r.list, b)
	return b
}

// limit declares that b reads only the given sealed files.
func (r *runningBackups) limit(b *runningBackup, files map[string]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b.files = files
}

// mayRead reports whether a running backup may need the sealed file at path.
func (r *runningBackups) mayRead(path string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.list, func(b *runningBackup) bool { return b.files == nil || b.files[path] })
}

func (r *runningBackups) end(b *runningBackup) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = slices.DeleteFunc(r.list, func(o *runningBackup) bool { return o == b })
	close(b.done)
}

// wait returns once the backups that are running now have ended.
func (r *runningBackups) wait(ctx context.Context) error {
	r.mu.Lock()
	list := slices.Clone(r.list)
	r.mu.Unlock()

	for _, b := range list {
		select {
		case <-b.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
