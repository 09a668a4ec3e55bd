package store

import "github.com/escapement-go/scheduler/internal/format"

// Apply applies the log entry at index and returns one result per command, and the
// events in order. Entries must be applied in order; those without commands may be
// skipped (see [State.Advance]). An entry that was already applied is ignored and
// returns nil.
//
// The state retains the inputs, results and checkpoints of b, so the caller must
// not modify them. The events are valid until the next call.
func (s *State) Apply(index, term uint64, b *Batch) ([]Result, []Event) {
	if index <= s.meta.Index {
		return nil, nil
	}

	s.meta.Index, s.meta.Term = index, term
	if format.LogDigest.Open(s) {
		s.meta.Digest = extendDigest(s.meta.Digest, index, b)
	}
	if c := s.advanceClocks(b); c != nil {
		s.correctLeap(c)
	}
	if s.CorrectingLeap() {
		s.correctRuns()
	}

	s.queueTable.usage.sweep()
	s.expireOmittedSteps()
	s.expireUnawaited()
	s.expireExits()
	s.expireKeptNotices()
	clear(s.events)
	s.events = s.events[:0]
	s.admission.changes = s.admission.changes[:0]
	s.finalizer.batched = 0
	s.taskDefaultsTable.rescoped = nil
	s.expireStopping()
	if s.meta.Legacy != nil && b.Level >= Level2 {
		legacyCommandHandler{s}.finishMigration()
	}

	s.storeTakeovers()
	s.followObjectives()
	s.scheduleHandler.followTaskChanges()

	results := make([]Result, len(b.Commands))
	for i := range b.Commands {
		results[i] = s.applyOnce(&b.Commands[i])
		s.followObjectives()
		s.scheduleHandler.followTaskChanges()
		s.finalizer.propagate()
		s.attempts.resumeHandlers()
	}

	// Canceling the steps of a large workflow takes several entries.
	if len(s.stepIndex.canceling) > 0 {
		s.finalizer.continueCanceling()
		s.attempts.resumeHandlers()
	}

	s.runTable.objectives.continueScan(s.runTable)
	if s.meta.RestoredHub {
		s.holdRestoredRuns()
	}
	if len(s.runTable.held) == 0 {
		s.meta.Unchecked = nil
	}

	if len(s.events) > 0 {
		s.dirty.Events = append(s.dirty.Events, PackedEvents{index, packEvents(b.Wall, s.events)})
	}
	return results, s.events
}

// Advance moves the applied index past a log entry that has no commands.
func (s *State) Advance(index, term uint64) {
	if index > s.meta.Index {
		s.meta.Index, s.meta.Term = index, term
	}
}

// applyOnce applies a command, or returns the cached result of a duplicate.
func (s *State) applyOnce(c *Command) Result {
	if c.Session == 0 || c.Seq == 0 {
		return s.apply(c)
	}
	ses, cached := s.sessionTable.deduplicate(c)
	if ses == nil {
		return cached
	}
	res := s.apply(c)
	ses.results[c.Seq] = res
	s.sessionTable.dirtySessions[c.Session] = struct{}{}
	return res
}

// apply executes a command, and adds it to the audit log if it has an author (c.By).
func (s *State) apply(c *Command) Result {
	if s.meta.Legacy != nil {
		return legacyCommandHandler{s}.applyCommand(c)
	}
	if c.Guard != nil && !c.Guard.holds(s) {
		return Result{Code: CodeConflict, Text: "the schedule is of another version"}
	}
	if c.By == nil {
		return s.execute(c)
	}
	return s.applyAudited(c)
}

func (s *State) execute(c *Command) Result {
	switch c.Kind {
	case KindEnqueue:
		if c.Enqueue.Signal != nil {
			return s.steps.enqueueWithSignal(c.Enqueue, c.By)
		}
		return s.enqueuer.enqueue(c.Enqueue)
	case KindLease:
		return s.attempts.lease(c.Lease)
	case KindComplete:
		return s.attempts.complete(c.Complete)
	case KindLateResult:
		return s.attempts.lateResult(c.LateResult)
	case KindMove:
		return s.attempts.move(c.Move)
	case KindAcquit:
		return s.attempts.acquit(c.Acquit)
	case KindEndLease:
		return s.attempts.endLease(c.EndLease)
	case KindCheckpoint:
		return s.attempts.checkpoint(c.Checkpoint)
	case KindAppendItems:
		return s.appendItems(c.Append)
	case KindCancel:
		return s.finalizer.cancelRun(c.Run, c.By)
	case KindRetryNow:
		return s.enqueuer.retryNow(c.Run)
	case KindResolve:
		return s.finalizer.resolve(c.Resolve, c.By)
	case KindReschedule:
		return s.enqueuer.reschedule(c.Reschedule)
	case KindChangeRun:
		return s.finalizer.changeRun(c.ChangeRun)
	case KindExpire:
		s.scheduleHandler.scoreOverdue(c.Expire.Overdue)
		return s.finalizer.expire(c.Expire)
	case KindPutSchedule:
		return s.scheduleHandler.put(c.Schedule)
	case KindPauseSchedule:
		return s.scheduleHandler.pauseAs(c.Pause, c.pauseOrigin())
	case KindDeleteSchedule:
		return s.runCreator.deleteSchedule(c.Delete, c.Operation, c.authorName())
	case KindUndoSchedule:
		return s.scheduleHandler.undo(c.Undo)
	case KindTick:
		return s.runCreator.tick(c.Tick)
	case KindRearm:
		return s.scheduleHandler.rearm(c.Rearm)
	case KindPutQueue:
		return s.putQueue(c.Queue, c.QueuePart)
	case KindOpenSession:
		if c.Open.Site != nil {
			return s.openSite(c.Open)
		}
		return s.attempts.openSession(c.Open)
	case KindRemoveSite:
		return s.removeSite(c.RemoveSite, c.SiteOffline)
	case KindClaimRuns:
		return s.claimRuns(c.Claim)
	case KindAcceptRuns:
		return s.acceptRuns(c.Accept)
	case KindSetDefaults:
		return s.applyDefaults(c.Defaults)
	case KindSettleVarying:
		return s.settleVarying(c.Varying)
	case KindEndSession:
		return s.sessionTable.end(c.End)
	case KindLoseSession:
		return s.sessionTable.lose(c.Lose)
	case KindStopSession:
		return s.sessionTable.stop(c.End)
	case KindPrune:
		return s.prune(c.Prune)
	case KindDeleteRuns:
		return s.deleteRuns(c.DeleteRuns)
	case KindPurge:
		return s.purge(c.Purge)
	case KindSetCluster:
		return s.setCluster(c.Cluster)
	case KindStart:
		return s.runCreator.startQueued(c.Start)
	case KindRunNow:
		return s.runCreator.runNow(c.RunNow)
	case KindBackfill:
		return s.runCreator.backfill(c.Backfill)
	case KindPutCalendar:
		return s.calendarTable.put(c.Calendar, c.authorName(), s.scheduleTable.SchedulesWithout(c.Calendar.Calendar.Name))
	case KindCanary:
		return s.scheduleHandler.endCanary(c.Canary)
	case KindYield:
		return s.attempts.yield(c.Yield)
	case KindAddSteps:
		return s.steps.add(c.Steps)
	case KindSignal:
		return s.steps.signalOnce(c.Signal, c.By)
	case KindPauseRun:
		if r := s.LiveRun(c.Run.ID); r != nil && s.GoesToSite(r.Spec) {
			return unsupportedAtSite("PauseRun")
		}
		return s.finalizer.pauseRun(c.Run, true)
	case KindResumeRun:
		if r := s.LiveRun(c.Run.ID); r.heldAfterRestore() {
			s.releaseHold(r, r.Spec)
		}
		return s.finalizer.pauseRun(c.Run, false)
	case KindPutRecord:
		return s.documentTable.put(c.Record)
	case KindRefused:
		return Result{} // only writes to the audit log
	}
	panic("store: Apply called with an unknown command kind")
}

// prune drops history segments, schedule tombstones and expired unique keys.
func (s *State) prune(p *Prune) Result {
	for _, key := range p.Segments {
		if seg := s.historySegmentTable.segments[key]; seg != nil && !s.Pinned(key) {
			needed := &neededSteps{parents: make(map[RunID]struct{})}
			if seg.Steps > 0 {
				seg.Workflows = nil // they expire with the segment
				s.findNeededSteps(map[uint32]*neededSteps{key.Time: needed})
			}
			s.historySegmentTable.drop(seg, needed)
		}
	}

	if len(p.Segments) > 0 {
		s.chains.prune(s.historySegmentTable.segments)
	}

	for _, id := range p.Schedules {
		if old := s.scheduleTable.DeletedSchedule(id); old != nil {
			s.scheduleHandler.expireTombstone(old)
		}
	}

	for i := range p.Versions {
		s.scheduleHandler.eraseVersions(&p.Versions[i])
	}

	if p.RedactThrough != 0 {
		s.redactAudit(p)
	}

	s.uniqueKeyTable.deleteExpired()
	if len(p.Segments) > 0 {
		s.emit(Event{Kind: EventPruned})
	}
	return Result{}
}
