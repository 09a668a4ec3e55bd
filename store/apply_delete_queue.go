package store

// deleteQueue removes the settings of the queue that q names. It also forgets the queue,
// unless q.Known is set or the queue is paused, declared or in use. A declaration is
// remembered so that a restart does not apply it again.
func (s *State) deleteQueue(q *Queue) Result {
	current, empty := s.queueTable.peek(q.Name), NewQueue(q.Name)
	hasRuns := current.waiting+current.leased > 0
	if current.Queue == empty && !hasRuns {
		return Result{Code: CodeNotFound}
	}

	if q.Known || hasRuns || current.Paused || current.Declared != 0 || s.scheduleUsesQueue(q.Name) {
		return s.queueTable.put(&empty, QueueConfig)
	}
	return s.queueTable.put(&empty, QueueAll)
}

func (s *State) scheduleUsesQueue(name string) bool {
	for ref := range s.Schedules() {
		if ref.current.Queue == name {
			return true
		}
	}
	return false
}
