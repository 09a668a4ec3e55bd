package replica

import (
	"bytes"
	"context"
	"errors"

	"github.com/escapement-go/scheduler/store"
)

// Record returns a record from this node's state, or the zero value if it is missing.
// The caller must not modify its data.
func (r *Replica) Record(space, key string) (record store.Record) {
	r.View(func(st *store.State) {
		if stored := st.Record(space, key); stored != nil {
			record = *stored
		}
	})
	return record
}

// UpdateRecord replaces a record's data with the result of change by compare-and-swap,
// so it may call change repeatedly. Nil data means a missing record, in both
// directions. It writes nothing if the data in this node's state is unchanged.
func (r *Replica) UpdateRecord(ctx context.Context, space, key string, change func(old []byte) ([]byte, error)) error {
	for {
		old := r.Record(space, key)
		data, err := change(old.Data)
		if err != nil || bytes.Equal(data, old.Data) {
			return err
		}

		put := &store.PutRecord{Record: store.Record{Space: space, Key: key, Version: old.Version, Data: data}, Delete: data == nil}
		err = r.Call(ctx, store.Command{Kind: store.KindPutRecord, Record: put})
		if !errors.Is(err, store.ErrConflict) && !errors.Is(err, store.ErrNotFound) {
			return err
		}

		// A full record store is a conflict too, but leaves the version unchanged.
		if err := r.AwaitAllWrites(ctx); err != nil {
			return err
		}
		if r.Record(space, key).Version == old.Version {
			return err
		}
	}
}
