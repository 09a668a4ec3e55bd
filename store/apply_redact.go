package store

import (
	"bytes"

	"github.com/escapement-go/scheduler/internal/auditfilter"
)

// An auditRedaction selects the users' values to remove from audit records; see [Flush].Redacted.
type auditRedaction map[RunID]uint64

// The encoded names of [Change].Value and [Author].Filter. Searching for them is much faster
// than decoding.
var changeValueTag, authorFilterTag = []byte("\xa1v"), []byte("\xa2fi")

func (r auditRedaction) mayChange(encoded []byte) bool {
	return bytes.Contains(encoded, changeValueTag) || r[RunID{}] != 0 && bytes.Contains(encoded, authorFilterTag)
}

// apply redacts c, which was written at a log index, and reports whether it changed.
func (r auditRedaction) apply(c *Change, index uint64) (changed bool) {
	if c.Value != "" {
		if id, err := ParseRunID(c.Target); err == nil && index <= r[id] {
			c.Value, c.ValueOmitted, changed = "", true, true
		}
	}
	if index <= r[RunID{}] {
		filter := auditfilter.Redact(c.Author.Filter)
		c.Author.Filter, changed = filter, changed || filter != c.Author.Filter
	}
	return changed
}

func (s *State) redactAudit(p *Prune) {
	r := auditRedaction{RunID{}: p.RedactThrough}
	for _, id := range p.Gone {
		r[id] = p.RedactThrough
	}
	s.audit.redact(r)
}

// redact applies r to the audit log, and has the next flush apply it to the journal.
func (l *auditLog) redact(r auditRedaction) {
	for _, rows := range l.rows {
		for i, row := range rows {
			if !r.mayChange(row.Data) {
				continue
			}
			if c := row.decodeChange(); r.apply(&c, row.Version) {
				redacted := *row
				redacted.Data = mustEncode(c.MarshalMsg(nil))
				rows[i], l.dirty.Records[row.ID()] = &redacted, &redacted
			}
		}
	}

	if l.dirty.Redacted == nil {
		l.dirty.Redacted = make(map[RunID]uint64)
	}
	for id, index := range r { // order does not matter
		l.dirty.Redacted[id] = max(l.dirty.Redacted[id], index)
	}
}

// RedactEvents returns a copy of row.Data without the values that [Flush].Redacted
// selects. It returns nil if there are none, or if the row is unreadable.
func (f *Flush) RedactEvents(row PackedEvents) []byte {
	d, r := storedEventDecoder{b: row.Data}, auditRedaction(f.Redacted)
	if !r.mayChange(row.Data) || d.byte() != journalVersion {
		return nil
	}
	d.varint()

	var redacted []byte
	copied := 0
	for len(d.b) > 0 {
		start := len(row.Data) - len(d.b)
		var e EventRecord
		if d.event(&e); d.malformed {
			return nil
		}
		if e.Kind == EventChanged && r.apply(&e.Change, row.Index) {
			const header = 2 // kind and outcome
			redacted = appendText(append(redacted, row.Data[copied:start+header]...), string(mustEncode(e.Change.MarshalMsg(nil))))
			copied = len(row.Data) - len(d.b)
		}
	}
	if redacted == nil {
		return nil
	}
	return append(redacted, row.Data[copied:]...)
}
