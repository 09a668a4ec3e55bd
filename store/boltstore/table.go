package boltstore

import (
	"bytes"

	"go.etcd.io/bbolt"
)

type checksummedBucket struct {
	b    *bbolt.Bucket
	sum  bucketChecksum
	last []byte // upper bound of the keys; nil if empty
}

// put stores a value and updates the bucket checksum. row must not change until commit.
func (t *checksummedBucket) put(key, row []byte) error {
	if bytes.Compare(key, t.last) > 0 {
		t.last = append(t.last[:0], key...)
	} else if old := t.b.Get(key); old != nil {
		t.sum.remove(key, old)
	}
	t.sum.add(key, row)
	return t.b.Put(key, row)
}

func (t *checksummedBucket) delete(key []byte) error {
	if bytes.Compare(key, t.last) > 0 {
		return nil
	}
	old := t.b.Get(key)
	if old == nil {
		return nil
	}
	t.sum.remove(key, old)
	return t.b.Delete(key)
}
