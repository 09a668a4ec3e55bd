package boltstore

import (
	"bytes"
	"encoding/binary"

	"go.etcd.io/bbolt"
)

// The Bloom filters of an idle history bucket are also stored together in one row, its
// filter index. A selective search reads that row instead of touching every block.
//
//	the bucket's sum       32 bytes
//	blocks, newest first   key, then filter without its checksum

func filterIndexKey(bucket []byte) []byte { return append(bytes.Clone(bucket), 'm') }

// buildFilterIndex returns one value that holds the key and Bloom filter of every block
// of runs in b, so that scans can skip blocks without loading them. The value includes
// b's checksum, to detect a stale index. The result is nil if a filter is corrupt.
func buildFilterIndex(b *bbolt.Bucket, checksum bucketChecksum) []byte {
	body := checksum.append(nil)
	c := b.Cursor()
	for key, row := c.Last(); key != nil; key, row = c.Prev() {
		filter := encodedFilter(row)
		if len(key) != len(lastRunKey) || filter == nil || binary.LittleEndian.Uint32(filter) != filterChecksum(key, filter) {
			return nil
		}
		body = append(append(body, key...), filter[filterSumSize:]...)
	}
	return body
}

// readFilterIndex returns the saved list of Bloom filters for a bucket of finished
// runs, or nil if it is missing or stale.
func readFilterIndex(tx *bbolt.Tx, p *historyBucketCursor) []byte {
	_, name := splitPath(p.path)
	key := filterIndexKey([]byte(name))
	row := tx.Bucket([]byte(talliesBucket)).Get(key)
	body, err := lookup(tx.Bucket([]byte(sumsBucket)), sumsBucket, []byte(p.path))
	if row == nil || err != nil || len(body) != checksumSize || cachedChecksum(row) != parseChecksum(body) {
		return nil
	}
	if body, err = verifyRow(talliesBucket, key, row); err != nil {
		return nil
	}
	return body[checksumSize:]
}

// cutIndexEntry splits the first key and Bloom filter off a list; ok is false if truncated.
func cutIndexEntry(index []byte) (key, filter, rest []byte, ok bool) {
	at := len(lastRunKey) + filterSize - filterSumSize
	if len(index) < at || len(index) < at+int(index[at-1]) {
		return nil, nil, nil, false
	}
	end := at + int(index[at-1])
	return index[:len(lastRunKey)], index[len(lastRunKey):end], index[end:], true
}

// seekIndexed moves p to the next block of runs whose saved Bloom filter matches the query.
func (s *runScanner) seekIndexed(p *blockCursor) {
	for len(p.index) > 0 {
		key, filter, rest, ok := cutIndexEntry(p.index)
		if !ok {
			p.index = nil
			p.key, p.row = seekBefore(p.c, p.bound)
			return
		}

		p.index = rest
		if bytes.Compare(key, p.bound) >= 0 {
			continue // handled by an earlier transaction
		}

		s.indexReads++
		if s.filter.mayMatchFilter(filter) {
			if p.key, p.row = p.c.Seek(key); bytes.Equal(p.key, key) {
				return
			}
			s.found = append(s.found, runScanResult{err: &CorruptError{Bucket: displayPath(p.path), Key: displayKey(key), Reason: "the index refers to a missing block of run records"}})
		}
		if p.bound = key; bytes.Compare(key, s.low) <= 0 {
			break
		}
	}
	p.key, p.row = nil, nil
}
