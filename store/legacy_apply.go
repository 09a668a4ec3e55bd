package store

// legacyCommandHandler applies commands as the first release (0.1.0) did;
// see [Legacy]. It implements the rules that have changed since and delegates the others.
//
// These rules are frozen, including their defects and strings. Any deviation
// cascades: rejecting a single lease shifts all later fencing tokens, which turns
// acknowledged results into stale ones and executes their runs again.
type legacyCommandHandler struct{ *State }

func (h legacyCommandHandler) applyCommand(c *Command) Result {
	switch c.Kind {
	case KindEnqueue:
		return h.enqueue(*c.Enqueue)
	case KindLease:
		return h.lease(c.Lease)
	case KindComplete:
		return h.complete(c.Complete)
	case KindEndLease:
		return h.endLease(c.EndLease)
	case KindCheckpoint:
		return h.checkpoint(c.Checkpoint)
	case KindCancel:
		return h.cancel(c.Run)
	case KindRetryNow:
		return h.retryNow(c.Run)
	case KindExpire:
		return h.expire(c.Expire)
	case KindPutSchedule:
		return h.putSchedule(c.Schedule)
	case KindPauseSchedule:
		return h.pauseSchedule(c.Pause)
	case KindDeleteSchedule:
		return h.deleteSchedule(c.Delete)
	case KindTick:
		return h.tick(c.Tick)
	case KindStart:
		return h.start(*c.Start)
	case KindRunNow:
		return h.runNow(c.RunNow)
	case KindPutQueue:
		return h.putQueue(c.Queue, c.QueuePart)
	case KindOpenSession: // sessions did not store their tasks
		return h.sessionTable.open(&OpenSession{Node: c.Open.Node, Asks: c.Open.Tasks, Below: c.Open.Below})
	default:
		return h.execute(c)
	}
}

func (h legacyCommandHandler) putQueue(q *Queue, part QueuePart) Result {
	if q.Name == "" {
		return Result{Code: CodeInvalid, Text: "queue name is empty"}
	}

	current := h.queueTable.ensure(q.Name)
	n := current.Queue
	if part != QueuePause {
		n.Limit = q.Limit
	}
	if part != QueueConfig {
		n.Paused = q.Paused
	}
	if n != current.Queue {
		n.Known = true
		h.queueTable.set(current, n)
	}
	return Result{}
}
