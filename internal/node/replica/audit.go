package replica

import (
	"context"
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// maxAuditFilter bounds the description of a filter in bytes. Every command of a
// bulk operation carries it.
const maxAuditFilter = 512

// BulkOperation returns a context whose changes share one audit log record. filter
// holds the parameters that selected the runs; empty values are skipped.
func (r *Replica) BulkOperation(ctx context.Context, filter map[string][]string) context.Context {
	return r.withOperation(ctx, rand.Uint64(), describeFilter(filter))
}

// PartOfOperation is like [Replica.BulkOperation] for an operation that spans several calls.
func (r *Replica) PartOfOperation(ctx context.Context, id store.RunID) context.Context {
	return r.withOperation(ctx, binary.BigEndian.Uint64(id[:8])^binary.LittleEndian.Uint64(id[8:]), "")
}

func (r *Replica) withOperation(ctx context.Context, number uint64, filter string) context.Context {
	author := store.Author{Name: r.cfg.App}
	if by := cluster.AuthorOf(ctx); by != nil {
		author = *by
	}
	author.Operation, author.Filter = number|1, filter
	return cluster.By(ctx, &author)
}

// describeFilter returns a string such as `state=failed text="no funds"`.
func describeFilter(filter map[string][]string) string {
	quote := func(s string) string {
		if quoted := strconv.Quote(s); len(quoted) > len(s)+2 || strings.ContainsAny(s, " =") {
			return quoted
		}
		return s
	}

	var terms []string
	for _, name := range slices.Sorted(maps.Keys(filter)) {
		for _, value := range filter[name] {
			if value != "" {
				terms = append(terms, quote(name)+"="+quote(value))
			}
		}
	}
	text := strings.Join(terms, " ")
	if len(text) > maxAuditFilter {
		text = strings.ToValidUTF8(text[:maxAuditFilter], "") + "…"
	}
	return text
}

// author returns the caller identity stored in ctx for the audit log, or nil if none.
// For a bulk operation, the identity has extra fields that older nodes do not support.
// Commands with those fields are rejected until the cluster upgrades to [store.Level2].
// Until then author omits the fields, so that bulk calls still work.
func (r *Replica) author(ctx context.Context) *store.Author {
	by := cluster.AuthorOf(ctx)
	if by != nil && by.Remote && !r.AtLevel(format.RemoteAuthors.Level()) { // From would make the call an operator's
		return &store.Author{Name: fmt.Sprintf("%.48s at %.48s", by.Name, by.From), Note: by.Note}
	}
	if by == nil || by.Operation == 0 || r.AtLevel(store.Level2) {
		return by
	}
	return &store.Author{Name: by.Name, Note: by.Note, From: by.From}
}

// WithAuthor attributes the changes made with ctx to a user at a network address.
func WithAuthor(ctx context.Context, name, note, address string) context.Context {
	return cluster.By(ctx, &store.Author{Name: name, Note: note, From: address})
}

// AsRemoteClient attributes the changes made with ctx to an application at a network address.
// An author that ctx already has, as from a gRPC interceptor, takes the place of name.
func (*Replica) AsRemoteClient(ctx context.Context, name, address string) context.Context {
	author := store.Author{Name: name, From: address, Remote: true}
	if by := cluster.AuthorOf(ctx); by != nil {
		author.Name, author.Note = by.Name, by.Note
	}
	return cluster.By(ctx, &author)
}

// RecordDenial records in the audit log that the user in ctx (see [WithAuthor]) was
// denied an action on target. times is the number of denials that the record covers.
func (r *Replica) RecordDenial(ctx context.Context, action, target string, times int) error {
	if _, raft := r.Identity(); raft == nil { // the data directory is not open yet
		return cluster.ErrClosed
	}
	return r.Call(ctx, store.Command{Kind: store.KindRefused, Refused: &store.Change{Action: action, Target: target, Count: uint32(times)}})
}

// Changes returns the audit records after a log index, oldest first.
func (r *Replica) Changes(after uint64) []store.Change {
	return slices.Collect(cluster.Walk(r.raft, func(st *store.State) iter.Seq[store.Change] { return st.Changes(after) }))
}
