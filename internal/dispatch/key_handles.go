package dispatch

// A keyHandle refers to the key of a run that waits in a keyless lane; 0 means
// none. A pointer would make the garbage collector scan every queued run.
type keyHandle uint32

// keyHandles assigns a handle to each key while it has such runs.
type keyHandles struct {
	keys []*keyUsage // by handle - 1
	free []keyHandle
}

// retain counts a queued run of k, and returns the handle of k.
func (t *keyHandles) retain(k *keyUsage) keyHandle {
	if k.loose++; k.loose > 1 {
		return k.handle
	}
	if last := len(t.free) - 1; last >= 0 {
		k.handle, t.free = t.free[last], t.free[:last]
		t.keys[k.handle-1] = k
	} else {
		t.keys = append(t.keys, k)
		k.handle = keyHandle(len(t.keys))
	}
	return k.handle
}

// release reverts retain, and returns the key.
func (t *keyHandles) release(h keyHandle) *keyUsage {
	k := t.keys[h-1]
	if k.loose--; k.loose == 0 {
		t.keys[h-1], t.free = nil, append(t.free, h)
	}
	return k
}
