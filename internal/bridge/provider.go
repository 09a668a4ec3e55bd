package bridge

import (
	"context"
	"iter"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

// Extensions are the operations of a client that the frozen scheduler.Client interface
// lacks. A nil field is not supported. The type parameters are scheduler.SignalRequest,
// scheduler.RunID and scheduler.Run.
type Extensions[Request, RunID, Run any] struct {
	Lookup RunLookup[Run]

	// Usage returns the reporter of the client's scheduler or worker, or nil if it has none.
	Usage func() *usage.Reporter

	// Edition returns the edition that governs the client's calls.
	Edition func() edition.Edition

	// Schedules serves scheduler.SchedulesOf.
	Schedules func(context.Context) (reconcile.Service, error)

	// ReadStream serves Stream.Read. It yields the items as they are stored, without
	// applying the codec, and errors in their public form.
	ReadStream func(ctx context.Context, run store.RunID, name string, offset int64) iter.Seq2[store.StoredItem, error]

	// SendRequest sends an untyped request of an update, which must have a key.
	SendRequest func(ctx context.Context, req Request) (recipient RunID, err error)

	// AwaitReply waits for the step that holds the reply to a request that recipient has
	// accepted. A rejection is not an error: the step is marked as Rejected.
	AwaitReply func(ctx context.Context, recipient RunID, req Request) (reply Run, err error)
}

// A RunLookup serves Task.Find and Watch for one client. Run is scheduler.Run.
type RunLookup[Run any] interface {
	// FindByKey is [node.RunService.FindByKey].
	FindByKey(ctx context.Context, q node.KeyQuery) (store.RunID, error)
	// NextState is [workflowops.Service.NextState], but may also return without a change.
	NextState(ctx context.Context, after workflowops.WatchCursor) (workflowops.StateChange[Run], error)
}

// A Provider gives a client that embeds it [Extensions], without adding an exported
// method. Embed it through an unexported alias.
type Provider struct {
	extensions any // a pointer, so that the client stays comparable
}

// Provide returns the provider of e.
func Provide[Request, RunID, Run any](e Extensions[Request, RunID, Run]) Provider {
	return Provider{&e}
}

func (p Provider) providedExtensions() any { return p.extensions }

// ExtensionsOf returns the Extensions of a client that embeds a [Provider], or else none.
// It does not unwrap the client; see [Layers].
func ExtensionsOf[Request, RunID, Run any](client any) (none Extensions[Request, RunID, Run], ok bool) {
	if p, ok := client.(interface{ providedExtensions() any }); ok {
		if e, ok := p.providedExtensions().(*Extensions[Request, RunID, Run]); ok {
			return *e, true
		}
	}
	return none, false
}

// maxLayers ends the search through a client that wraps itself.
const maxLayers = 100

// Layers yields client and then the clients that it wraps, as returned by a method
// "Unwrap() Client". Client is scheduler.Client.
func Layers[Client any](client Client) iter.Seq[Client] {
	return func(yield func(Client) bool) {
		layer := client
		for range maxLayers {
			if any(layer) == nil || !yield(layer) {
				return
			}
			wrapper, ok := any(layer).(interface{ Unwrap() Client })
			if !ok {
				return
			}
			layer = wrapper.Unwrap()
		}
	}
}

// As returns the outermost of the [Layers] of client that is a T.
func As[T, Client any](client Client) (none T, ok bool) {
	for layer := range Layers(client) {
		if t, ok := any(layer).(T); ok {
			return t, true
		}
	}
	return none, false
}
