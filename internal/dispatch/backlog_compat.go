package dispatch

// Ready combines [Dispatcher.Demand] and [Dispatcher.Backlog] for all queues, as followers
// before 0.10.0 request them. It returns nil on a follower.
func (d *Dispatcher) Ready() map[string]ReadyRunStats {
	ready, backlog := d.Demand(), d.Backlog(BacklogQuery{})
	if ready == nil || backlog == nil {
		return nil
	}

	for name, queue := range backlog.Queues {
		r := ready[name]
		r.First, r.Gates, r.FirstByGate = queue.First.ID, make(map[string]int), make(map[string]BlockedRun)
		for _, g := range queue.Gates {
			r.Gates[g.Gate] = g.Runs
			if !g.First.ID.IsZero() {
				r.FirstByGate[g.Gate] = g.First
			}
		}
		ready[name] = r
	}
	for _, run := range backlog.Unschedulable {
		r := ready[run.Queue]
		r.Unschedulable = append(r.Unschedulable, run.ID)
		ready[run.Queue] = r
	}
	return ready
}

// BacklogOf answers q from the reply of a leader before 0.10.0. That reply has no tenants
// or tasks, so the result covers all tenants, and may have several runs of an unschedulable task.
func BacklogOf(ready map[string]ReadyRunStats, q BacklogQuery) *Backlog {
	wanted, waits := taskSet(q.Queues), make(map[string]QueueWait)
	var unschedulable []UnschedulableRun
	for name, r := range ready {
		if len(wanted) > 0 && !wanted[name] {
			continue
		}
		waits[name] = QueueWait{r.Runs, BlockedRun{r.First, r.Oldest}}
		for _, id := range r.Unschedulable {
			unschedulable = append(unschedulable, UnschedulableRun{BlockedRun{ID: id}, name})
		}
	}

	b, names := newBacklog(waits, q.Limit)
	for _, name := range names {
		queue := QueueBacklog{First: waits[name].First}
		for gate, n := range ready[name].Gates {
			queue.Gates = append(queue.Gates, GateBacklog{Gate: gate, Runs: n, First: ready[name].FirstByGate[gate]})
		}
		b.Queues[name] = queue
	}
	b.Unschedulable = unschedulable
	b.limitUnschedulable(q.Limit)
	return b
}
