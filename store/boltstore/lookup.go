package boltstore

import (
	"go.etcd.io/bbolt"
)

// lookup returns the verified value of a key, valid for the transaction, or nil.
func lookup(b *bbolt.Bucket, path string, key []byte) ([]byte, error) {
	if row := b.Get(key); row != nil {
		return open(pathText(path), key, row)
	}
	return nil, checkNeighbors(b, path, key, key)
}

// checkNeighbors detects an entry that is missing from the key range [low, high)
// because its key is corrupt. Open has verified that keys are in order, so such an
// entry can only be directly before or after the range. Both of those entries have
// their checksums verified. A nil high is unbounded.
func checkNeighbors(b *bbolt.Bucket, path string, low, high []byte) error {
	c := b.Cursor()
	var row []byte
	k, _ := c.Seek(low)
	if k == nil {
		k, row = c.Last()
	} else {
		k, row = c.Prev()
	}
	if k != nil {
		if _, err := open(pathText(path), k, row); err != nil {
			return err
		}
	}

	if high == nil {
		return nil
	}
	if k, row = c.Seek(high); k != nil {
		if _, err := open(pathText(path), k, row); err != nil {
			return err
		}
	}
	return nil
}
