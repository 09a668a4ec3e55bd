package boltstore

import (
	"bytes"

	"go.etcd.io/bbolt"
)

type checksummedBucket struct {
	b    *bbolt.Bucket
	sum  bucketChecksum
	last []byte // upper bound of the keys; nil if empty

	changed map[string]struct{} // receives the changed keys, unless nil; see changeLog
}

// put stores a value and updates the bucket checksum. row must not change until commit.
func (c *checksummedBucket) put(key, row []byte) error {
	if bytes.Compare(key, c.last) > 0 {
		c.last = append(c.last[:0], key...)
	} else if old := c.b.Get(key); old != nil {
		c.sum.remove(key, old)
	}
	c.sum.add(key, row)
	c.noteChange(key)
	return c.b.Put(key, row)
}

func (c *checksummedBucket) delete(key []byte) error {
	if bytes.Compare(key, c.last) > 0 {
		return nil
	}
	old := c.b.Get(key)
	if old == nil {
		return nil
	}
	c.sum.remove(key, old)
	c.noteChange(key)
	return c.b.Delete(key)
}

func (c *checksummedBucket) noteChange(key []byte) {
	if c.changed != nil {
		c.changed[string(key)] = struct{}{}
	}
}
