package boltstore

import (
	"go.etcd.io/bbolt"
)

// lookup returns the verified value of a key, valid for the transaction, or nil.
func lookup(b *bbolt.Bucket, path string, key []byte) ([]byte, error) {
	if row := b.Get(key); row != nil {
		return verifyRow(displayPath(path), key, row)
	}
	return nil, checkNeighbors(b, path, key, key)
}

// checkNeighbors detects an entry that is missing from the key range [low, high)
// because its key is corrupt. Open has verified that keys are in order, so such an
// entry can only be directly before or after the range. Both of those entries have
// their checksums verified. A nil high is unbounded.
func checkNeighbors(b *bbolt.Bucket, path string, low, high []byte) error {
	c := b.Cursor()
	k, row := seekBefore(c, low)
	if err := checkRow(path, k, row); err != nil || high == nil {
		return err
	}
	k, row = c.Seek(high)
	return checkRow(path, k, row)
}

// checkRow verifies the checksum of a row returned by a cursor, unless key is nil.
func checkRow(path string, key, row []byte) (err error) {
	if key != nil {
		_, err = verifyRow(displayPath(path), key, row)
	}
	return err
}

// seekBefore moves c to the last row with a key below key and returns it, or nil.
func seekBefore(c *bbolt.Cursor, key []byte) (k, row []byte) {
	if k, _ = c.Seek(key); k == nil {
		return c.Last()
	}
	return c.Prev()
}

// bucketAt returns the top-level or nested bucket at path, or nil.
func bucketAt(tx *bbolt.Tx, path string) *bbolt.Bucket {
	parent, child := splitPath(path)
	b := tx.Bucket([]byte(parent))
	if b != nil && child != "" {
		return b.Bucket([]byte(child))
	}
	return b
}
