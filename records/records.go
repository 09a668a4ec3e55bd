// Package records keeps small documents in the cluster, for tools that are built on the scheduler: how far a long operation is,
// a proposal that waits for somebody. Any node reads and changes them, and they survive what the scheduler survives.
//
// They are in the memory of every node, so they are for hundreds of documents and not for an application's data: one has at
// most 64 KiB of JSON, and all together 32 MiB. [scheduler.WithCodec] does not encode them.
package records

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call]()

// A Space is the documents of one tool. Safe for concurrent use.
type Space[T any] struct {
	s    *scheduler.Scheduler
	name string
}

// A Record is a document as it was when it was read.
type Record[T any] struct {
	Key     string
	Value   T
	Version uint64 // grows with each change, also when the record is deleted and made again
	Changed time.Time
}

// Open returns the documents of a space, which is there as soon as it has one. T is what they have, as JSON. The scheduler
// may be started later.
func Open[T any](s *scheduler.Scheduler, space string) *Space[T] { return &Space[T]{s, space} }

// Get returns a record. Errors: [scheduler.ErrNotFound].
func (sp *Space[T]) Get(ctx context.Context, key string) (Record[T], error) {
	n, err := sp.node(ctx)
	if err != nil {
		return Record[T]{}, sp.failed("get", key, err)
	}
	var r *store.Record
	n.View(func(st *store.State) { r = st.Record(sp.name, key) })
	if r == nil {
		return Record[T]{}, sp.failed("get", key, scheduler.ErrNotFound)
	}
	return sp.view(r)
}

// Put makes a record, if version is 0, or changes the one that is at this version. It returns the new version. If somebody was
// faster it fails with [scheduler.ErrConflict]: read the record again, and decide again.
//
// Errors: [scheduler.ErrInvalid], [scheduler.ErrConflict], also when there is no more room, and those of [scheduler.Scheduler.Enqueue]
// about the state of the cluster.
func (sp *Space[T]) Put(ctx context.Context, key string, value T, version uint64) (uint64, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return 0, sp.failed("put", key, fmt.Errorf("%w: %w", scheduler.ErrInvalid, err))
	}
	return sp.change(ctx, "put", store.PutRecord{Record: store.Record{Key: key, Version: version, Data: data}})
}

// Delete removes the record if it is at this version. Errors: those of [Space.Put].
func (sp *Space[T]) Delete(ctx context.Context, key string, version uint64) error {
	_, err := sp.change(ctx, "delete", store.PutRecord{Record: store.Record{Key: key, Version: version}, Delete: true})
	return err
}

// All yields the records of the space by key, as they were at the beginning of the loop.
func (sp *Space[T]) All(ctx context.Context) iter.Seq2[Record[T], error] {
	return func(yield func(Record[T], error) bool) {
		n, err := sp.node(ctx)
		if err != nil {
			yield(Record[T]{}, fmt.Errorf("records: list %q: %w", sp.name, err))
			return
		}

		var all []*store.Record
		for r := range node.Walk(n, (*store.State).Records) {
			if r.Space == sp.name {
				all = append(all, r)
			}
		}
		slices.SortFunc(all, func(a, b *store.Record) int { return cmp.Compare(a.Key, b.Key) })
		for _, r := range all {
			if !yield(sp.view(r)) {
				return
			}
		}
	}
}

func (sp *Space[T]) change(ctx context.Context, verb string, p store.PutRecord) (uint64, error) {
	p.Record.Space = sp.name
	n, err := sp.node(ctx)
	if err != nil {
		return 0, sp.failed(verb, p.Record.Key, err)
	}
	res, err := n.Propose(ctx, store.Command{Kind: store.KindPutRecord, Record: &p})
	if err == nil {
		err = node.ResultError(res)
	}
	if err != nil {
		return 0, sp.failed(verb, p.Record.Key, err)
	}
	return res.N, nil
}

// node returns what works behind the scheduler, once it shows everything that this process was told.
func (sp *Space[T]) node(ctx context.Context) (*node.Node, error) {
	n := root.Node(sp.s)
	return n, n.Read(ctx)
}

func (sp *Space[T]) view(r *store.Record) (Record[T], error) {
	rec := Record[T]{Key: r.Key, Version: r.Version, Changed: time.Unix(0, r.Changed).UTC()}
	if err := json.Unmarshal(r.Data, &rec.Value); err != nil {
		return rec, sp.failed("read", r.Key, err)
	}
	return rec, nil
}

func (sp *Space[T]) failed(verb, key string, err error) error {
	return fmt.Errorf("records: %s %q of %q: %w", verb, key, sp.name, err)
}
