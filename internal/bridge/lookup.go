package bridge

import (
	"context"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
)

// A RunLookup serves Task.Find and Watch for one client. Run is scheduler.Run.
type RunLookup[Run any] interface {
	// FindByKey is [node.RunService.FindByKey].
	FindByKey(ctx context.Context, q node.KeyQuery) (store.RunID, error)
	// NextState is [workflowops.Service.NextState], but may also return without a change.
	NextState(ctx context.Context, after workflowops.WatchCursor) (workflowops.StateChange[Run], error)
}

// A LookupProvider gives a client that embeds it a [RunLookup], without adding an
// exported method. Embed it through an unexported alias.
type LookupProvider struct{ lookup any }

// ProvideLookup returns the provider of l.
func ProvideLookup[Run any](l RunLookup[Run]) LookupProvider { return LookupProvider{l} }

func (p LookupProvider) providedLookup() any { return p.lookup }

// LookupOf returns the RunLookup of a client that embeds a [LookupProvider], or nil.
func LookupOf[Run any](client any) (l RunLookup[Run]) {
	if p, ok := client.(interface{ providedLookup() any }); ok {
		l, _ = p.providedLookup().(RunLookup[Run])
	}
	return l
}
