// Package records is a small replicated key-value store for tools built on the
// scheduler, holding data such as operation progress or pending proposals. Any node
// can read and write records, and they are as durable as runs.
//
// Records are held in memory on every node and are not meant for application data.
// The limits are 64 KiB of JSON each and 32 MiB in total. [scheduler.WithCodec]
// does not apply to them.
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
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/store"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// A Space is a namespace of replicated key-value records. It is safe for concurrent use.
type Space[T any] struct {
	s    *scheduler.Scheduler
	name string
}

// A Record is a snapshot of a stored value.
type Record[T any] struct {
	Key     string
	Value   T
	Version uint64 // increases with every write, even across deletion
	Changed time.Time
}

// Open returns a handle to a [Space], a namespace of key-value records. Values are Ts
// stored as JSON. A space need not be created first, and s may be started later.
func Open[T any](s *scheduler.Scheduler, space string) *Space[T] { return &Space[T]{s, space} }

// Get returns the record with the given key, or [scheduler.ErrNotFound].
func (sp *Space[T]) Get(ctx context.Context, key string) (Record[T], error) {
	n, err := sp.node(ctx)
	if err != nil {
		return Record[T]{}, sp.opError("get", key, err)
	}
	var r *store.Record
	n.Replica.View(func(st *store.State) { r = st.Record(sp.name, key) })
	if r == nil {
		return Record[T]{}, sp.opError("get", key, scheduler.ErrNotFound)
	}
	return sp.decode(r)
}

// Put writes a record if its stored version equals version, and returns the new
// version. Pass version 0 to create a record.
//
// Errors: [scheduler.ErrConflict] on a version mismatch or if a size limit is
// exceeded; [scheduler.ErrInvalid]; the scheduler's common write errors.
func (sp *Space[T]) Put(ctx context.Context, key string, value T, version uint64) (uint64, error) {
	data, err := payload.Marshal(value)
	if err != nil {
		return 0, sp.opError("put", key, fmt.Errorf("%w: %w", scheduler.ErrInvalid, err))
	}
	return sp.write(ctx, "put", store.PutRecord{Record: store.Record{Key: key, Version: version, Data: data}})
}

// Delete removes a record if its version matches. Errors are as for [Space.Put].
func (sp *Space[T]) Delete(ctx context.Context, key string, version uint64) error {
	_, err := sp.write(ctx, "delete", store.PutRecord{Record: store.Record{Key: key, Version: version}, Delete: true})
	return err
}

// All yields the space's records, sorted by key, as of the start of the iteration.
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
			if !yield(sp.decode(r)) {
				return
			}
		}
	}
}

func (sp *Space[T]) write(ctx context.Context, verb string, p store.PutRecord) (uint64, error) {
	p.Record.Space = sp.name
	n, err := sp.node(ctx)
	if err != nil {
		return 0, sp.opError(verb, p.Record.Key, err)
	}
	res, err := n.Replica.Propose(ctx, store.Command{Kind: store.KindPutRecord, Record: &p})
	if err == nil {
		err = nodeerr.ResultError(res)
	}
	if err != nil {
		return 0, sp.opError(verb, p.Record.Key, err)
	}
	return res.N, nil
}

// node returns the scheduler's node once it is ready for reads.
func (sp *Space[T]) node(ctx context.Context) (*node.Node, error) {
	n := root.Node(sp.s)
	return n, n.Replica.Read(ctx)
}

func (sp *Space[T]) decode(r *store.Record) (Record[T], error) {
	rec := Record[T]{Key: r.Key, Version: r.Version, Changed: time.Unix(0, r.Changed).UTC()}
	if err := json.Unmarshal(r.Data, &rec.Value); err != nil {
		return rec, sp.opError("read", r.Key, err)
	}
	return rec, nil
}

func (sp *Space[T]) opError(verb, key string, err error) error {
	return fmt.Errorf("records: %s %q in space %q: %w", verb, key, sp.name, err)
}
