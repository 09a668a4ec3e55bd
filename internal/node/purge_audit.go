package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"

	"github.com/escapement-go/scheduler/internal/auditfilter"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// OperationRecords is the namespace of the console's records of bulk operations.
const OperationRecords = "console.operations"

// redactCommandRuns limits the runs that one command names.
var redactCommandRuns = threshold.New(65_536, 1)

// redactAudit removes users' values from the audit records and events up to a log index:
// the values of all filters, and of signals to runs that are gone. The state machine cannot
// tell which runs have expired, so each node looks for them before it purges its files.
func (n *Node) redactAudit(ctx context.Context, through uint64) error {
	if err := n.redactOperations(ctx); err != nil || !n.Replica.Meta().PurgeRedacts {
		return err
	}

	hasFilters, signaled := false, make(map[store.RunID]int64) // time of the first signal
	inspect := func(c *store.Change) {
		if c.Index > through {
			return
		}
		hasFilters = hasFilters || auditfilter.Redact(c.Author.Filter) != c.Author.Filter
		if c.Value == "" {
			return
		}
		if id, err := store.ParseRunID(c.Target); err == nil && (signaled[id] == 0 || c.At < signaled[id]) {
			signaled[id] = c.At
		}
	}
	for _, c := range n.Replica.Changes(0) {
		inspect(&c)
	}
	for packed, err := range n.Runs.localEvents(ctx, 0) {
		if err != nil {
			return err
		}
		for e := range store.UnpackEvents(packed) {
			inspect(&e.Change)
		}
	}

	gone := slices.DeleteFunc(slices.Collect(maps.Keys(signaled)), func(id store.RunID) bool {
		run, err := n.Runs.Find(id)
		return err == nil && run.Created <= signaled[id] // otherwise the ID was used again
	})
	for ; hasFilters || len(gone) > 0; hasFilters = false {
		count := min(len(gone), redactCommandRuns.Get())
		if err := n.Replica.Call(ctx, store.Command{Kind: store.KindPrune, Prune: &store.Prune{RedactThrough: through, Gone: gone[:count]}}); err != nil {
			return err
		}
		gone = gone[count:]
	}
	return n.Replica.AwaitOwnWrites(ctx)
}

// redactOperations removes users' values from the filters in [OperationRecords], which
// earlier releases stored whole.
func (n *Node) redactOperations(ctx context.Context) error {
	for _, r := range slices.Collect(Walk(n, (*store.State).Records)) {
		var op struct{ Filter string }
		if r.Space != OperationRecords || json.Unmarshal(r.Data, &op) != nil {
			continue
		}
		params, _ := url.ParseQuery(op.Filter) // skips malformed pairs
		filter, _ := json.Marshal(op.Filter)   // encoding cannot fail
		redacted, _ := json.Marshal(url.Values(auditfilter.RedactParams(params)).Encode())
		if op.Filter == "" || bytes.Equal(filter, redacted) {
			continue
		}
		put := &store.PutRecord{Record: *r}
		put.Record.Data = bytes.Replace(r.Data, filter, redacted, 1)
		if err := n.Replica.Call(ctx, store.Command{Kind: store.KindPutRecord, Record: put}); err != nil && !errors.Is(err, store.ErrConflict) {
			return err
		}
	}
	return nil
}
