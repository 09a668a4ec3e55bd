package console

import "testing"

func TestKeyBucket_EvictsOnlyOldestWhenFull(t *testing.T) {
	var bucket []byte
	for i := range byte(keysPerBucket + 1) {
		_, bucket = findOrAddKey(bucket, [keyHashSize]byte{i})
	}
	for i := range byte(keysPerBucket + 1) {
		if _, updated := findOrAddKey(bucket, [keyHashSize]byte{i}); (updated != nil) != (i == 0) {
			t.Errorf("key %d: evicted is %v", i, updated != nil)
		}
	}
}
