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

// checkNeighbors verifies the checksums of the rows just before and after the key range
// [low, high). A nil high is unbounded. This detects a row that a corrupt key has moved
// out of the range. Such a row must be adjacent, because Open verified the key order.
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

func seekBefore(c *bbolt.Cursor, key []byte) (k, row []byte) {
	if k, _ = c.Seek(key); k == nil {
		return c.Last()
	}
	return c.Prev()
}

func bucketAt(tx *bbolt.Tx, path string) *bbolt.Bucket {
	parent, child := splitPath(path)
	b := tx.Bucket([]byte(parent))
	if b != nil && child != "" {
		return b.Bucket([]byte(child))
	}
	return b
}
