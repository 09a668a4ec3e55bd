package boltstore

import "github.com/escapement-go/scheduler/internal/threshold"

// maxCachedSpecs limits a [specCache] to a few megabytes, including the options in its keys.
var maxCachedSpecs = threshold.New(1<<12, 1)

// A specCache holds derived values under keys that contain a *store.Spec. It is bounded
// because interning is: with enough tenants, each scanned run has its own copy of its
// options, and a plain map would keep them all in memory.
type specCache[K comparable, V any] map[K]V

// put adds an entry, and first drops all others if c is full.
func (c specCache[K, V]) put(key K, value V) {
	if len(c) >= maxCachedSpecs.Get() {
		clear(c)
	}
	c[key] = value
}
