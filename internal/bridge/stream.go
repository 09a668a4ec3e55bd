package bridge

import (
	"context"
	"iter"

	"github.com/escapement-go/scheduler/store"
)

// A StreamSource serves Stream.Read for one client. It yields the items as they are stored,
// without applying the codec, and errors in their public form.
type StreamSource func(ctx context.Context, run store.RunID, name string, offset int64) iter.Seq2[store.StoredItem, error]

// A StreamProvider gives a client that embeds it a [StreamSource], without adding an
// exported method. Embed it through an unexported alias.
type StreamProvider struct{ source StreamSource }

// ProvideStreams returns the provider of source.
func ProvideStreams(source StreamSource) StreamProvider { return StreamProvider{source} }

func (p StreamProvider) providedStreams() StreamSource { return p.source }

// StreamSourceOf returns the StreamSource of a client that embeds a [StreamProvider], or nil.
func StreamSourceOf(client any) StreamSource {
	if p, ok := client.(interface{ providedStreams() StreamSource }); ok {
		return p.providedStreams()
	}
	return nil
}
