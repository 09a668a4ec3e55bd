package store

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"
)

type documentTable struct {
	*stateMachineContext
	byID  map[string]*Record // by [Record.ID]
	bytes int                // total size of byID
}

func newDocumentTable(b *stateMachineContext) *documentTable {
	return &documentTable{stateMachineContext: b, byID: make(map[string]*Record)}
}

func (s *documentTable) put(p *PutRecord) Result {
	n := p.Record
	if n.Space == "" || n.Key == "" {
		return Result{Code: CodeInvalid, Text: "a record needs a space and a key"}
	}
	if strings.ContainsFunc(n.Space, unicode.IsControl) { // protects auditSpaces
		return Result{Code: CodeInvalid, Text: "the space of a record has a control character"}
	}

	old := s.byID[n.ID()]
	before, size := uint64(0), 0
	if old != nil {
		before, size = old.Version, old.size()
	}
	if before != n.Version {
		return Result{Code: CodeConflict, Text: "the record has changed", N: before}
	}
	if p.Delete {
		s.bytes -= size
		s.set(n.ID(), nil)
		return Result{}
	}

	if len(n.Data) > MaxRecord || s.bytes-size+n.size() > MaxRecords {
		return Result{Code: CodeFull, Text: "records take too much room"}
	}
	s.meta.Record++
	n.Version, n.Changed = s.meta.Record, s.meta.Wall
	s.bytes += n.size() - size
	s.set(n.ID(), &n)
	return Result{N: n.Version}
}

func (s *documentTable) set(id string, r *Record) {
	if r == nil {
		delete(s.byID, id)
	} else {
		s.byID[id] = r
	}
	s.dirty.Records[id] = r
}

func (s *documentTable) load(r *Record) {
	s.byID[r.ID()] = r
	s.bytes += r.size()
}

// sortedRecords returns every [Record], including audit and circuit breaker ones, by ID.
func (s *State) sortedRecords() []*Record {
	all := slices.AppendSeq(slices.Concat(s.audit.rows[:]...), s.Records())
	all = append(all, s.keyBreakerRecords()...)
	slices.SortFunc(all, func(a, b *Record) int { return cmp.Compare(a.ID(), b.ID()) })
	return all
}

// Record returns the replicated document with the given namespace and key, or nil.
func (s *documentTable) Record(space, key string) *Record {
	return s.byID[(&Record{Space: space, Key: key}).ID()]
}

// Records yields the documents stored with [PutRecord], in no order.
func (s *documentTable) Records() iter.Seq[*Record] { return maps.Values(s.byID) }
