package boltstore

import (
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// decodeSharedSpecs is like [runReader.decodeSpecs], but does nothing if most runs of the
// block have their own options, as with a tenant per customer. Decoding those would be
// most of a scan's cost, and filters and counts need only [runReader.names].
func (d *runReader) decodeSharedSpecs(runs []encodedRun) {
	if !slices.ContainsFunc(runs, func(r encodedRun) bool { return r.specIndex >= max(len(runs)/2, 1) }) {
		d.decodeSpecs(runs)
	}
}

// names returns options that have at least r's task, queue and tenant, or nil if they are
// corrupt. Unless the result is r.decodedSpec, the next call overwrites it.
func (d *runReader) names(r *encodedRun) *store.Spec {
	if r.decodedSpec != nil {
		return r.decodedSpec
	}
	b, _, err := msgp.ReadBytesZC(r.spec)
	if err != nil {
		return nil
	}

	var key, task, queue, tenant []byte
	fields, b, err := msgp.ReadMapHeaderBytes(b)
	for ; err == nil && fields > 0; fields-- {
		key, b, err = msgp.ReadMapKeyZC(b)
		switch {
		case err != nil:
		case string(key) == "t":
			task, b, err = msgp.ReadStringZC(b)
		case string(key) == "q":
			queue, b, err = msgp.ReadStringZC(b)
		case string(key) == "n":
			tenant, b, err = msgp.ReadStringZC(b)
		default:
			b, err = msgp.Skip(b)
		}
	}
	if err != nil {
		return nil
	}

	if d.lastNames == nil {
		d.lastNames = new(store.Spec)
	}
	s := d.lastNames
	s.Task, s.Queue, s.Tenant = reuseString(s.Task, task), reuseString(s.Queue, queue), reuseString(s.Tenant, tenant)
	return s
}

// reuseString returns string(b), without allocating if that equals old.
func reuseString(old string, b []byte) string {
	if old == string(b) {
		return old
	}
	return string(b)
}
