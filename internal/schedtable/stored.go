package schedtable

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// StoredPageSize is the number of consecutive schedule numbers in a [StoredPage]. It is
// part of the disk format.
const StoredPageSize = 32

// A StoredPage holds the records whose numbers have the same quotient by StoredPageSize. An
// unused one has no values. It is stored as two rows, so that a tick rewrites only the small one.
// Each begins with the set of used positions as a uvarint, and is empty for an empty page.
//
// The row of definitions then has the number of templates and each of them, and for each
// record the index of its template, its creation time and its values. The row of slots has
// their fields as varints, the rare ones after a flag.
type StoredPage struct {
	Records [StoredPageSize]Record

	templates []string
}

// Decode replaces the contents of p with the page of the given number. The records alias definitions.
func (p *StoredPage) Decode(number uint64, definitions, slots []byte) error {
	clear(p.Records[:])
	if len(definitions)+len(slots) == 0 {
		return nil
	}

	in, slotsIn := reader[[]byte]{rest: definitions}, reader[[]byte]{rest: slots}
	used := in.uvarint()
	if used != slotsIn.uvarint() || used>>StoredPageSize != 0 {
		return errMalformed
	}
	p.templates = p.templates[:0]
	for range min(in.uvarint(), StoredPageSize) {
		p.templates = append(p.templates, string(in.sized()))
	}

	for i := range bitmap(used).all {
		template := in.uvarint()
		if template >= uint64(len(p.templates)) {
			return errMalformed
		}
		r := &p.Records[i]
		r.Number, r.Template = number*StoredPageSize+uint64(i), p.templates[template]
		r.Created, r.Values, r.Slot = in.varint(), in.sized(), readSlot(&slotsIn)
		if len(r.Values) == 0 {
			return errMalformed
		}
	}
	if !in.finished() || !slotsIn.finished() {
		return errMalformed
	}
	return nil
}

// Check reports whether the values of each record fit its template.
func (p *StoredPage) Check() error {
	for i := range p.used().all {
		if err := p.Records[i].check(); err != nil {
			return err
		}
	}
	return nil
}

// Used reports whether r is a record, as opposed to an unused position of a [StoredPage].
func (r *Record) Used() bool { return len(r.Values) > 0 }

// SameDefinition reports whether r and other differ at most in their slots.
func (r *Record) SameDefinition(other *Record) bool {
	return r.Created == other.Created && r.Template == other.Template && bytes.Equal(r.Values, other.Values)
}

func (p *StoredPage) used() (used bitmap) {
	for i := range p.Records {
		if p.Records[i].Used() {
			used |= 1 << i
		}
	}
	return used
}

// AppendDefinitions appends the row of definitions. It has only the templates that are in use.
func (p *StoredPage) AppendDefinitions(b []byte) []byte {
	used := p.used()
	if used == 0 {
		return b
	}

	var indexes [StoredPageSize]int
	p.templates = p.templates[:0]
	for i := range used.all {
		if indexes[i] = slices.Index(p.templates, p.Records[i].Template); indexes[i] < 0 {
			indexes[i], p.templates = len(p.templates), append(p.templates, p.Records[i].Template)
		}
	}

	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(used)), uint64(len(p.templates)))
	for _, template := range p.templates {
		b = appendSized(b, template)
	}
	for i := range used.all {
		r := &p.Records[i]
		b = appendSized(binary.AppendVarint(binary.AppendUvarint(b, uint64(indexes[i])), r.Created), r.Values)
	}
	return b
}

// AppendSlots appends the row of slots.
func (p *StoredPage) AppendSlots(b []byte) []byte {
	used := p.used()
	if used == 0 {
		return b
	}
	b = binary.AppendUvarint(b, uint64(used))
	for i := range used.all {
		b = appendSlot(b, &p.Records[i].Slot)
	}
	return b
}

// The optional parts of a stored slot.
const (
	storesLive = 1 << iota
	storesStreaks
	storedPartsEnd
)

// appendSlot stores times as differences, which may wrap around.
func appendSlot(b []byte, s *Slot) []byte {
	parts := len(b)
	b = binary.AppendVarint(append(b, 0), s.Decided)
	b = binary.AppendVarint(binary.AppendVarint(b, s.Next-s.Decided), s.Done-s.Decided)
	b = binary.AppendUvarint(b, s.Fired)
	if s.Live != [16]byte{} {
		b[parts] |= storesLive
		b = append(b, s.Live[:]...)
	}
	if s.Failing != 0 || s.Skips != 0 {
		b[parts] |= storesStreaks
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(s.Failing)), uint64(s.Skips))
	}
	return b
}

func readSlot(in *reader[[]byte]) (s Slot) {
	parts := in.uvarint()
	in.malformed = in.malformed || parts >= storedPartsEnd
	s.Decided = in.varint()
	s.Next, s.Done, s.Fired = s.Decided+in.varint(), s.Decided+in.varint(), in.uvarint()
	if parts&storesLive != 0 {
		copy(s.Live[:], in.take(uint64(len(s.Live))))
	}
	if parts&storesStreaks != 0 {
		s.Failing, s.Skips = uint32(in.uvarint()), uint32(in.uvarint())
	}
	return s
}
