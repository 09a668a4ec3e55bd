package store

// legacyCommandHandler applies commands as the first release (commit a39920b) did;
// see [Legacy]. It implements the rules that have changed since and delegates the others.
//
// These rules are frozen, including their defects and strings. Any deviation
// cascades: rejecting a single lease shifts all later fencing tokens, which turns
// acknowledged results into stale ones and executes their runs again.
type legacyCommandHandler struct{ *State }

func (s legacyCommandHandler) applyCommand(c *Command) Result {
	switch c.Kind {
	case KindEnqueue:
		return s.enqueue(*c.Enqueue)
	case KindLease:
		return s.lease(c.Lease)
	case KindComplete:
		return s.complete(c.Complete)
	case KindEndLease:
		return s.endLease(c.EndLease)
	case KindCheckpoint:
		return s.checkpoint(c.Checkpoint)
	case KindCancel:
		return s.cancel(c.Run)
	case KindRetryNow:
		return s.retryNow(c.Run)
	case KindExpire:
		return s.expire(c.Expire)
	case KindPutSchedule:
		return s.putSchedule(c.Schedule)
	case KindPauseSchedule:
		return s.pauseSchedule(c.Pause)
	case KindDeleteSchedule:
		return s.deleteSchedule(c.Delete)
	case KindTick:
		return s.tick(c.Tick)
	case KindStart:
		return s.start(*c.Start)
	case KindRunNow:
		return s.runNow(c.RunNow)
	case KindPutQueue:
		return s.putQueue(c.Queue, c.QueuePart)
	case KindOpenSession: // sessions did not store their tasks
		return s.sessionTable.open(&OpenSession{Node: c.Open.Node, Asks: c.Open.Tasks, Below: c.Open.Below})
	default:
		return s.execute(c)
	}
}

func (s legacyCommandHandler) putQueue(q *Queue, part QueuePart) Result {
	if q.Name == "" {
		return Result{Code: CodeInvalid, Text: "queue name is empty"}
	}

	have := s.queueTable.ensure(q.Name)
	n := have.Queue
	if part != QueuePause {
		n.Limit = q.Limit
	}
	if part != QueueConfig {
		n.Paused = q.Paused
	}
	if n != have.Queue {
		n.Known = true
		s.queueTable.set(have, n)
	}
	return Result{}
}
