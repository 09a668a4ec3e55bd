package boltstore

import (
	"bytes"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// An hour of finished runs or a day of tick outcomes may span several buckets,
// called parts. If a tick appears in more than one, the newest part wins.

// nextPeriod returns the first period >= from that has stored history, or false if none
// does. If reverse is set, it returns the last period <= from. Periods count hours if
// group is the bbolt bucket of run history, and days if it is that of tick history.
func nextPeriod(group *bbolt.Bucket, from uint32, reverse bool) (uint32, bool) {
	c := group.Cursor()
	seek := segmentName(from, 0)
	if reverse {
		seek = segmentName(from, math.MaxUint32)
	}

	k, _ := c.Seek(seek[:])
	if reverse && !bytes.Equal(k, seek[:]) {
		if k == nil {
			k, _ = c.Last()
		} else {
			k, _ = c.Prev()
		}
	}

	if len(k) != len(seek) {
		return 0, false
	}
	period, _ := parseSegmentName(k)
	return period, true
}

// A historyBucketCursor is a bbolt cursor over one [store.Segment] of run or tick history.
type historyBucketCursor struct {
	part   uint32
	path   string
	b      *bbolt.Bucket
	c      *bbolt.Cursor
	k, row []byte // k is nil at the end
}

// periodCursors returns a cursor for each bucket that holds history for the given period,
// newest bucket first. A period is an hour number for runs and a day number for
// schedule ticks. group is the enclosing bucket, and parent is its path.
func periodCursors(group *bbolt.Bucket, parent string, period uint32) []*historyBucketCursor {
	var parts []*historyBucketCursor
	c := group.Cursor()
	first := segmentName(period, 0)
	for k, _ := c.Seek(first[:]); len(k) == 8 && bytes.Equal(k[:4], first[:4]); k, _ = c.Next() {
		_, part := parseSegmentName(k)
		path := parent + "/" + string(k)
		b := bucketAt(group.Tx(), path)
		parts = append(parts, &historyBucketCursor{part: part, path: path, b: b, c: b.Cursor()})
	}
	slices.Reverse(parts)
	return parts
}

func (c *historyBucketCursor) seek(low, high []byte, reverse bool) {
	switch {
	case !reverse:
		c.k, c.row = c.c.Seek(low)
	case high == nil:
		c.k, c.row = c.c.Last()
	default:
		c.k, c.row = seekBefore(c.c, high)
	}
}

func (c *historyBucketCursor) move(reverse bool) {
	if reverse {
		c.k, c.row = c.c.Prev()
	} else {
		c.k, c.row = c.c.Next()
	}
}

func (c *historyBucketCursor) isOutOfRange(low, high []byte, reverse bool) bool {
	return c.k == nil || reverse && bytes.Compare(c.k, low) < 0 || !reverse && high != nil && bytes.Compare(c.k, high) >= 0
}

// mergeCursors calls fn for each distinct key that the cursors have in [low, high), in
// order, until fn returns false. A nil high is unbounded.
func mergeCursors(parts []*historyBucketCursor, low, high []byte, reverse bool, fn func(p *historyBucketCursor) bool) {
	for _, p := range parts {
		p.seek(low, high, reverse)
	}

	for {
		var best *historyBucketCursor
		for _, p := range parts {
			if p.isOutOfRange(low, high, reverse) {
				continue
			}
			if best == nil || !reverse && bytes.Compare(p.k, best.k) < 0 || reverse && bytes.Compare(p.k, best.k) > 0 {
				best = p // on ties the first, newest part wins
			}
		}

		if best == nil || !fn(best) {
			return
		}

		key := best.k
		for _, p := range parts {
			if bytes.Equal(p.k, key) {
				p.move(reverse)
			}
		}
	}
}

// readRunSegment returns the metadata of a bucket of finished runs, or nil if it is
// missing or unreadable.
func readRunSegment(tx *bbolt.Tx, hour, part uint32) *store.Segment {
	key := segmentKey(store.SegmentKey{Kind: store.RunSegment, Time: hour, Part: part})
	seg, _ := decodeRow[store.Segment](segmentsBucket, key, tx.Bucket([]byte(segmentsBucket)).Get(key))
	return seg
}
