package store

// Apply applies the entry at index, which must be the one after the last applied
// (entries without commands may be skipped, see [State.Advance]), and returns one
// result per command and the events in order. An entry that was applied already
// changes nothing and returns nil. The records keep the inputs, results and
// checkpoints of b, so they must not be changed any more.
//
// The returned events are valid until the next call.
func (s *State) Apply(index, term uint64, b *Batch) ([]Result, []Event) {
	if index <= s.meta.Index {
		return nil, nil
	}

	s.meta.Index, s.meta.Term = index, term
	if c := s.follow(b); c != nil {
		s.putOff(c)
	}

	s.queues.meters.tidy()
	clear(s.events)
	s.events = s.events[:0]
	s.ends.cut = 0
	if s.meta.Legacy != nil && b.Level >= Level2 {
		legacyRules{s}.finishMigration()
	}

	results := make([]Result, len(b.Commands))
	for i := range b.Commands {
		results[i] = s.once(&b.Commands[i])
		s.ends.followUp()
		s.attempts.resume()
	}

	// A run that ends badly with a million steps does not end them all in one entry.
	if len(s.families.cuts) > 0 {
		s.ends.cutOn()
		s.attempts.resume()
	}

	if len(s.events) > 0 {
		s.dirty.Events = append(s.dirty.Events, PackedEvents{index, packEvents(b.Wall, s.events)})
	}
	return results, s.events
}

// Advance moves the position over an entry that holds no batch.
func (s *State) Advance(index, term uint64) {
	if index > s.meta.Index {
		s.meta.Index, s.meta.Term = index, term
	}
}

// once applies a command unless its session has had it applied before.
func (s *State) once(c *Command) Result {
	if c.Session == 0 || c.Seq == 0 {
		return s.apply(c)
	}
	ses, before := s.sessions.seen(c)
	if ses == nil {
		return before
	}
	res := s.apply(c)
	ses.results[c.Seq] = res
	s.sessions.dirtySessions[c.Session] = struct{}{}
	return res
}

// apply carries out a command, and writes what it has changed into the audit log if it has an author.
func (s *State) apply(c *Command) Result {
	if s.meta.Legacy != nil {
		return legacyRules{s}.applyCommand(c)
	}
	if c.By == nil {
		return s.carryOut(c)
	}
	return s.applyAudited(c)
}

// carryOut does what a command asks for. The parts' methods have the contracts of the commands that they carry out.
func (s *State) carryOut(c *Command) Result {
	switch c.Kind {
	case KindEnqueue:
		if c.Enqueue.Signal != nil {
			return s.steps.enqueueWithSignal(c.Enqueue, c.By)
		}
		return s.intake.enqueue(c.Enqueue)
	case KindLease:
		return s.attempts.lease(c.Lease)
	case KindComplete:
		return s.attempts.complete(c.Complete)
	case KindEndLease:
		return s.attempts.endLease(c.EndLease)
	case KindCheckpoint:
		return s.attempts.checkpoint(c.Checkpoint)
	case KindCancel:
		return s.ends.cancelRun(c.Run, c.By)
	case KindRetryNow:
		return s.intake.retryNow(c.Run)
	case KindExpire:
		return s.ends.expire(c.Expire)
	case KindPutSchedule:
		return s.timetable.put(c.Schedule)
	case KindPauseSchedule:
		return s.timetable.pause(c.Pause)
	case KindDeleteSchedule:
		return s.starts.deleteSchedule(c.Delete)
	case KindTick:
		return s.starts.tick(c.Tick)
	case KindRearm:
		return s.timetable.rearm(c.Rearm)
	case KindPutQueue:
		return s.queues.put(c.Queue, c.QueuePart)
	case KindOpenSession:
		return s.sessions.open(c.Open)
	case KindEndSession:
		return s.sessions.end(c.End)
	case KindStopSession:
		return s.sessions.stop(c.End)
	case KindPrune:
		return s.prune(c.Prune)
	case KindSetCluster:
		return s.setCluster(c.Cluster)
	case KindStart:
		return s.starts.start(c.Start)
	case KindRunNow:
		return s.starts.runNow(c.RunNow)
	case KindBackfill:
		return s.starts.backfill(c.Backfill)
	case KindPutCalendar:
		return s.calendars.put(c.Calendar, s.schedules.SchedulesWithout(c.Calendar.Calendar.Name))
	case KindCanary:
		return s.timetable.endCanary(c.Canary)
	case KindYield:
		return s.attempts.yield(c.Yield)
	case KindAddSteps:
		return s.steps.add(c.Steps)
	case KindSignal:
		return s.steps.signal(c.Signal, c.By)
	case KindPauseRun:
		return s.ends.pauseRun(c.Run, true)
	case KindResumeRun:
		return s.ends.pauseRun(c.Run, false)
	case KindPutRecord:
		return s.records.put(c.Record)
	case KindRefused:
		return Result{} // it leaves a row in the audit log, and nothing else
	}
	panic("store: command that DecodeBatch should have refused")
}

// prune drops what is old: segments of the history, what is left of deleted schedules, unique keys whose time is over.
func (s *State) prune(p *Prune) Result {
	for _, key := range p.Segments {
		if seg := s.history.segments[key]; seg != nil && !s.Pinned(key) {
			parents, steps := s.families.workflows(key.Time)
			s.history.drop(seg, parents, steps)
		}
	}

	for _, id := range p.Schedules {
		if old := s.schedules.deleted[id]; old != nil {
			s.timetable.forgetVersions(old)
			delete(s.schedules.deleted, id)
			s.dirty.Schedules[id] = nil
		}
	}

	s.uniques.free()
	if len(p.Segments) > 0 {
		s.emit(Event{Kind: EventPruned})
	}
	return Result{}
}
