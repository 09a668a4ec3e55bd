package objective

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// maxBuckets limits the memory of an [Unfinished].
var maxBuckets = threshold.New(8192, 256)

const (
	maxShares        = 32 // tenants per bucket
	bucketsPerWithin = 32 // an overdue run is noticed at most Within/32 late, or a second if that is more
)

// An Unfinished counts a task's unfinished runs by when they are first due. It is derived from
// the runs and not stored. The zero value is empty.
//
// A bucket of level n covers an aligned span of 2^n ns, and is overdue once its latest run is.
// If there are too many, those far from the present are merged into higher levels. That delays
// their verdict, but never makes a run overdue early.
type Unfinished struct {
	buckets map[bucketKey]*Bucket
	levels  uint64 // has a bit for each level that may be in use
	spare   *Bucket
}

type bucketKey struct {
	level uint8
	index int64
}

func keyOf(level int, due int64) bucketKey { return bucketKey{uint8(level), due >> level} }

// A Bucket counts unfinished runs that are first due at about the same time.
type Bucket struct {
	from, to int64
	runs     int64
	shares   []share // these may sum to less than runs
}

// A share counts runs of one tenant in a bucket.
type share struct {
	tenant  TenantID
	runs    int64
	example RunID // zero once that run has been removed
}

// Add counts r. within is the task's deadline, and now is on the same clock as r.Due.
func (u *Unfinished) Add(r Run, within, now int64) {
	if len(u.buckets) >= maxBuckets.Get() {
		u.compact(within, now)
	}

	level := baseLevel(within)
	key := keyOf(level, r.Due)
	b := u.buckets[key]
	if b == nil {
		if u.buckets == nil {
			u.buckets = make(map[bucketKey]*Bucket)
		}
		if b, u.spare = u.spare, nil; b == nil {
			b = new(Bucket)
		}
		*b = Bucket{from: r.Due, to: r.Due, shares: b.shares[:0]}
		u.buckets[key] = b
		u.levels |= 1 << level
	}
	b.from, b.to = min(b.from, r.Due), max(b.to, r.Due)
	b.runs++
	b.addShare(share{r.Tenant, 1, r.ID})
}

// Remove reverses [Unfinished.Add].
//
// Buckets of several levels may cover r.Due. Taking the run from the lowest keeps the totals
// exact: if it was counted in a higher one, it trades places with a run that both cover. The
// higher ones must then not become overdue before that run.
func (u *Unfinished) Remove(r Run) {
	var lowest *Bucket
	for levels := u.levels; levels != 0; levels &= levels - 1 {
		key := keyOf(bits.TrailingZeros64(levels), r.Due)
		switch b := u.buckets[key]; {
		case b == nil:
		case lowest != nil:
			b.to = max(b.to, lowest.to)
		default:
			lowest = b
			b.remove(r)
			if b.runs == 0 {
				delete(u.buckets, key)
				u.spare = b
			}
		}
	}
}

// AppendDue appends copies of the buckets whose runs are all due at now, and adds shift to their
// times. The order is unspecified.
func (u *Unfinished) AppendDue(due []Bucket, now, shift int64) []Bucket {
	for _, b := range u.buckets {
		if b.to <= now {
			due = append(due, Bucket{b.from + shift, b.to + shift, b.runs, slices.Clone(b.shares)})
		}
	}
	return due
}

// Len returns the number of buckets.
func (u *Unfinished) Len() int { return len(u.buckets) }

// NeedsFinerBuckets reports whether an [Unfinished] that was filled under old must be rebuilt for
// t. Its buckets would otherwise be so wide that newer runs hide the ones that are overdue under t.
func (t Target) NeedsFinerBuckets(old Target) bool {
	return t.Within > 0 && baseLevel(t.Within) < baseLevel(old.Within)
}

func baseLevel(within int64) int {
	width := max(cmp.Or(within/bucketsPerWithin, int64(time.Minute)), int64(time.Second))
	return bits.Len64(uint64(width)) - 1
}

// compact halves the number of buckets by merging them. It skips the buckets that are due but not
// yet overdue, of which there are few unless the deadline has changed.
func (u *Unfinished) compact(within, now int64) {
	base := baseLevel(within)
	for level := base; len(u.buckets) > maxBuckets.Get()/2 && level < 63; level++ {
		u.levels = 0
		merged := make(map[bucketKey]*Bucket, len(u.buckets))
		for key, b := range u.buckets {
			wanted := level
			if b.to <= now && now-b.to <= within {
				wanted = base
			}
			if wanted > int(key.level) {
				key = bucketKey{uint8(wanted), key.index >> (wanted - int(key.level))}
			}

			u.levels |= 1 << key.level
			if other := merged[key]; other != nil {
				other.merge(b)
			} else {
				merged[key] = b
			}
		}
		u.buckets = merged
	}
}

func (b *Bucket) merge(other *Bucket) {
	b.from, b.to = min(b.from, other.from), max(b.to, other.to)
	b.runs += other.runs
	for _, s := range other.shares {
		b.addShare(s)
	}
}

// addShare replaces the smallest share if the bucket is full, unless that is larger than s. A
// tenant with many runs thus gets a share even among a million others.
func (b *Bucket) addShare(s share) {
	smallest := 0
	for i := range b.shares {
		if own := &b.shares[i]; own.tenant == s.tenant {
			own.runs, own.example = own.runs+s.runs, cmp.Or(s.example, own.example)
			return
		}
		if b.shares[i].runs < b.shares[smallest].runs {
			smallest = i
		}
	}

	switch {
	case len(b.shares) < maxShares:
		b.shares = append(b.shares, s)
	case b.shares[smallest].runs <= s.runs:
		b.shares = append(slices.Delete(b.shares, smallest, smallest+1), s) // the oldest is replaced first
	}
}

func (b *Bucket) remove(r Run) {
	at := slices.IndexFunc(b.shares, func(s share) bool { return s.tenant == r.Tenant })
	if at < 0 && b.unattributed() == 0 { // it has traded places; see [Unfinished.Remove]
		at = 0
	}
	b.runs--
	if at < 0 {
		return
	}

	s := &b.shares[at]
	s.runs--
	if s.example == r.ID {
		s.example = RunID{}
	}
	if s.runs == 0 {
		b.shares = slices.Delete(b.shares, at, at+1)
	}
}

// unattributed returns the number of runs whose tenant is not known.
func (b *Bucket) unattributed() int64 {
	n := b.runs
	for i := range b.shares {
		n -= b.shares[i].runs
	}
	return n
}

func (b *Bucket) shareOf(tenant TenantID) share {
	if at := slices.IndexFunc(b.shares, func(s share) bool { return s.tenant == tenant }); at >= 0 {
		return b.shares[at]
	}
	return share{}
}
