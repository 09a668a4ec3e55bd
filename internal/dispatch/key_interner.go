package dispatch

// An internedKeyID is a small integer that stands for a queued run's concurrency
// key; 0 means none. It is used when runs with different keys share a
// [pendingRunPartition]. A pointer would make the garbage collector scan every queued run.
type internedKeyID uint32

// keyInterner assigns an [internedKeyID] to each concurrency key while queued runs
// refer to it.
type keyInterner struct {
	keys []*concurrencyKeyUsage // by handle - 1
	free []internedKeyID
}

func (t *keyInterner) retain(k *concurrencyKeyUsage) internedKeyID {
	if k.loose++; k.loose > 1 {
		return k.handle
	}
	if last := len(t.free) - 1; last >= 0 {
		k.handle, t.free = t.free[last], t.free[:last]
		t.keys[k.handle-1] = k
	} else {
		t.keys = append(t.keys, k)
		k.handle = internedKeyID(len(t.keys))
	}
	return k.handle
}

// release drops one reference to h, and returns the concurrency key that h stands for.
func (t *keyInterner) release(h internedKeyID) *concurrencyKeyUsage {
	k := t.keys[h-1]
	if k.loose--; k.loose == 0 {
		t.keys[h-1], t.free = nil, append(t.free, h)
	}
	return k
}
