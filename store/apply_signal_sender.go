package store

import "slices"

// A workflow sends a signal, and then records that it did. If it crashes in between, its
// next attempt sends again. A busy recipient may have forgotten the idempotency key by then,
// so the sender's record keeps the key too, in the entry that delivers the signal.

// signalOnce is [workflowStepCommandHandler.signal], but does nothing if c.Sender has sent
// the signal before.
func (h *workflowStepCommandHandler) signalOnce(c *SendSignal, author *Author) Result {
	if c.Sender.IsZero() {
		return h.signal(c, author)
	}
	key := c.Signal.keyHash()
	if sender := h.runs.LiveRun(c.Sender); sender != nil && slices.Contains(sender.Waits().SentKeys, key) {
		return Result{}
	}

	res := h.signal(c, author)
	if sender := h.runs.LiveRun(c.Sender); res.Code == OK && sender != nil && sender.Waits().Inline {
		h.finalizer.updateSteps(sender, func(st *Steps) {
			w := st.editWaits()
			w.SentKeys = appendLatest(w.SentKeys, key, maxSignalKeys)
		})
	}
	return res
}
