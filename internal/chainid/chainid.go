// Package chainid builds the run IDs of a continue-as-new chain.
//
// Every ID after the first embeds a tag that is derived from the first. Any ID of an
// unfinished chain therefore leads to its current run, although retention may have
// deleted the runs in between, and the chain needs no list of its IDs.
//
// The IDs are version 7 UUIDs. The tag is in the 62 bits that are otherwise random,
// masked with a hash of the timestamp, so the IDs of one chain do not look alike.
// Stored IDs depend on these functions, so their results must never change.
package chainid

import "encoding/binary"

// A Tag identifies a chain.
type Tag uint64

const (
	tagMask     = 1<<62 - 1
	variant     = 2 << 62
	version     = 7 << 12
	counterMask = 1<<12 - 1
	hourMillis  = 3_600_000
)

// Of returns the tag of the chain whose first run is origin.
func Of[ID ~[16]byte](origin ID) Tag {
	high, low := split(origin)
	return Tag(mix(high^mix(low)) & tagMask)
}

// In returns the tag embedded in id. It matches no chain unless [Next] built id.
func In[ID ~[16]byte](id ID) Tag {
	high, low := split(id)
	return Tag((low ^ mix(high)) & tagMask)
}

// Next returns the ID of the run that follows current in the chain that began with
// origin. It takes the timestamp from fresh, a newly generated ID.
func Next[ID ~[16]byte](origin, current, fresh ID) ID {
	high, _ := split(fresh)

	// Only the timestamp and counter tell the IDs of a chain apart, so they must ascend
	// even if the clocks of two workers differ. A clock that was far ahead is not followed.
	if last, _ := split(current); current != origin && last >= high && (last-high)>>16 < hourMillis {
		high = last + 1
		if last&counterMask == counterMask {
			high = (last>>16+1)<<16 | version
		}
	}

	var id [16]byte
	binary.BigEndian.PutUint64(id[:8], high)
	binary.BigEndian.PutUint64(id[8:], (uint64(Of(origin))^mix(high))&tagMask|variant)
	return id
}

func split(id [16]byte) (high, low uint64) {
	return binary.BigEndian.Uint64(id[:8]), binary.BigEndian.Uint64(id[8:])
}

// mix is a bijection in which every bit of x affects every bit of the result.
func mix(x uint64) uint64 {
	for range 3 {
		x = (x ^ x>>32) * 0x9e3779b97f4a7c15
	}
	return x ^ x>>32
}
