package bridge

import "context"

// An UpdateSender sends an untyped request of an update, and waits for the step that holds
// the reply. A rejection is not an error: the step is marked as Rejected. The type
// parameters are scheduler.SignalRequest, scheduler.RunID and scheduler.Run.
type UpdateSender[Request, RunID, Run any] func(ctx context.Context, req Request) (recipient RunID, reply Run, err error)

// An UpdateProvider gives a client that embeds it an [UpdateSender], without adding an
// exported method. Embed it through an unexported alias.
type UpdateProvider struct{ sender any }

// ProvideUpdates returns the provider of send.
func ProvideUpdates[Request, RunID, Run any](send UpdateSender[Request, RunID, Run]) UpdateProvider {
	return UpdateProvider{send}
}

func (p UpdateProvider) providedUpdateSender() any { return p.sender }

// UpdateSenderOf returns the UpdateSender of a client that embeds an [UpdateProvider], or nil.
func UpdateSenderOf[Request, RunID, Run any](client any) (send UpdateSender[Request, RunID, Run]) {
	if p, ok := client.(interface{ providedUpdateSender() any }); ok {
		send, _ = p.providedUpdateSender().(UpdateSender[Request, RunID, Run])
	}
	return send
}
