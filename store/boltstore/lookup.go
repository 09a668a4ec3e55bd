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

// checkNeighbors detects corrupt rows that a scan of the keys [low, high) would miss. A
// nil high means no upper limit. Corruption can change a row's key to a value outside
// the range, but the row stays in place. Key order was verified when the database was
// opened, so such a row must be next to the range. One row on each side is checked.
func checkNeighbors(b *bbolt.Bucket, path string, low, high []byte) error {
	c := b.Cursor()
	k, row := seekBefore(c, low)
	if err := checkRow(path, k, row); err != nil || high == nil {
		return err
	}
	k, row = c.Seek(high)
	return checkRow(path, k, row)
}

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

// bucketAt returns the bucket at path, or nil. Open nested buckets only with it or
// [createBucketAt], because of [requireChecked].
func bucketAt(tx *bbolt.Tx, path string) *bbolt.Bucket {
	parent, child := splitPath(path)
	b := tx.Bucket([]byte(parent))
	if b != nil && child != "" {
		requireChecked(tx, path)
		return b.Bucket([]byte(child))
	}
	return b
}
