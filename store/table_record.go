package store

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/escapement-go/scheduler/internal/format"
)

type documentTable struct {
	*stateMachineContext
	byID  map[string]*Record // by [Record.ID]
	bytes int                // total charged size of byID

	siteDeletions siteDeletionIndex
}

func newDocumentTable(shared *stateMachineContext) *documentTable {
	return &documentTable{stateMachineContext: shared, byID: make(map[string]*Record), siteDeletions: make(siteDeletionIndex)}
}

func (t *documentTable) put(p *PutRecord) Result {
	n := p.Record
	if n.Space == "" || n.Key == "" {
		return Result{Code: CodeInvalid, Text: "a record needs a space and a key"}
	}
	if strings.ContainsFunc(n.Space, unicode.IsControl) { // protects auditSpaces
		return Result{Code: CodeInvalid, Text: "the space of a record has a control character"}
	}

	old := t.byID[n.ID()]
	version, size := uint64(0), 0
	if old != nil {
		version, size = old.Version, old.chargedSize()
	}
	if version != n.Version {
		return Result{Code: CodeConflict, Text: "the record has changed", N: version}
	}
	if p.Delete {
		t.remove(n.Space, n.Key)
		return Result{}
	}

	full := t.bytes-size+n.chargedSize() > MaxRecords
	exempt := n.Space == format.SiteRecordSpace && format.Sites.Open(t)
	if len(n.Data) > MaxRecord || full && !exempt {
		return Result{Code: CodeFull, Text: "records take too much room"}
	}
	t.meta.Record++
	n.Version, n.Changed = t.meta.Record, t.meta.Wall
	t.store(&n)
	return Result{N: n.Version}
}

func (t *documentTable) store(r *Record) {
	t.remove(r.Space, r.Key)
	t.load(r)
	t.dirty.Records[r.ID()] = r
}

func (t *documentTable) remove(space, key string) {
	id := (&Record{Space: space, Key: key}).ID()
	if old := t.byID[id]; old != nil {
		t.bytes -= old.chargedSize()
		t.siteDeletions.remove(old)
	}
	delete(t.byID, id)
	t.dirty.Records[id] = nil
}

func (t *documentTable) load(r *Record) {
	t.byID[r.ID()] = r
	t.bytes += r.chargedSize()
	t.siteDeletions.add(r)
}

// sortedRecords returns every [Record], sorted by ID. Unlike s.Records, it includes
// those that hold the audit log, circuit breaker state, task defaults and streams.
func (s *State) sortedRecords() []*Record {
	all := slices.AppendSeq(slices.Concat(s.audit.rows[:]...), s.Records())
	all = slices.Concat(all, s.keyBreakerRecords(), s.taskDefaultsRecords(), s.streams.records(), s.uniqueKeyTable.outcomes.records(), s.chains.records(), s.unsettled.records(), s.stopping.records(), s.runTable.objectives.records())
	slices.SortFunc(all, func(a, b *Record) int { return cmp.Compare(a.ID(), b.ID()) })
	return all
}

// Record returns the [Record] with the given namespace and key, or nil.
func (t *documentTable) Record(space, key string) *Record {
	return t.byID[(&Record{Space: space, Key: key}).ID()]
}

// Records yields the documents stored with [PutRecord], in no order.
func (t *documentTable) Records() iter.Seq[*Record] { return maps.Values(t.byID) }
