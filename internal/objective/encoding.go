package objective

import (
	"encoding/binary"
	"errors"
	"math"
)

var errMalformed = errors.New("malformed summary")

// Encode returns the stored form of l, which is mostly a sequence of varints. A later format may
// append to it.
func (l *Summary) Encode() []byte {
	b := make([]byte, 0, 128+16*len(l.all)+128*len(l.tenants))
	b = appendNumbers(b, l.Target.Within, int64(math.Float64bits(l.Target.Tolerate)), l.Target.Every, int64(l.Declared), l.LastSuccess, l.QuietSince)
	b = appendNumbers(b, l.lastMet, int64(l.failures), int64(l.lates), int64(l.lastMiss.Tenant), l.lastMiss.Due, l.lastMissAt)
	b = l.all.append(append(b, l.lastMiss.ID[:]...))

	b = appendNumbers(b, int64(len(l.tenants)))
	for i := range l.tenants {
		t := &l.tenants[i]
		b = appendNumbers(b, int64(t.id), t.weight, t.weighed)
		b = t.cohorts.append(append(b, t.lastMiss[:]...))
	}
	return b
}

func (c cohorts) append(b []byte) []byte {
	b = appendNumbers(b, int64(len(c)))
	previous := int64(0)
	for _, k := range c {
		b = appendNumbers(b, k.from-previous, k.to-k.from, k.met, k.late, k.failed, k.repaired)
		previous = k.to
	}
	return b
}

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

// Decode reverses [Summary.Encode].
func Decode(data []byte) (*Summary, error) {
	d, l := decoder{rest: data}, new(Summary)
	l.Target = Target{Within: d.number(), Tolerate: math.Float64frombits(uint64(d.number())), Every: d.number()}
	l.Declared, l.LastSuccess, l.QuietSince = uint64(d.number()), d.number(), d.number()
	l.lastMet, l.failures, l.lates = d.number(), uint64(d.number()), uint64(d.number())
	l.lastMiss.Tenant, l.lastMiss.Due, l.lastMissAt = TenantID(d.number()), d.number(), d.number()
	l.lastMiss.ID, l.all = d.runID(), d.cohorts()

	for n := d.number(); n > 0 && d.err == nil; n-- {
		l.tenants = append(l.tenants, tenantSummary{id: TenantID(d.number()), weight: d.number(), weighed: d.number(), lastMiss: d.runID(), cohorts: d.cohorts()})
	}
	return l, d.err
}

// A decoder returns zero values after an error.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) number() int64 {
	value, size := binary.Varint(d.rest)
	if size <= 0 {
		d.rest, d.err = nil, errMalformed
		return 0
	}
	d.rest = d.rest[size:]
	return value
}

func (d *decoder) runID() (id RunID) {
	if len(d.rest) < len(id) {
		d.rest, d.err = nil, errMalformed
		return id
	}
	id, d.rest = RunID(d.rest), d.rest[len(id):]
	return id
}

func (d *decoder) cohorts() (c cohorts) {
	previous := int64(0)
	for n := d.number(); n > 0 && d.err == nil; n-- {
		from := previous + d.number()
		previous = from + d.number()
		c = append(c, cohort{from, previous, outcomes{d.number(), d.number(), d.number(), d.number()}})
	}
	return c
}
