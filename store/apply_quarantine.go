package store

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxRecentLosses limits [LossHistory].Recent, which every flush writes.
	maxRecentLosses = 64

	// minTaskSurvival is the time (ns) that a process must survive with a task before a handler
	// that returns clears the task. In a crash loop, some inputs may be fatal and others not.
	minTaskSurvival = int64(10 * time.Second)
)

func (t *sessionTable) lose(c *LoseSession) Result {
	ses := t.byID[c.ID]
	if ses == nil || ses.Lost {
		return Result{Code: CodeStale}
	}
	ses.Lost = true
	t.recordOmittedLabels()
	t.dirtySessions[c.ID] = struct{}{}

	h := t.mutableLosses()
	if !c.Explained {
		h.Unexplained++
		oldest := max(len(h.Recent)+1-maxRecentLosses, 0)
		h.Recent = append(slices.Clone(h.Recent[oldest:]), c.At)
	}
	if c.Cooldown > 0 {
		h.CrashedAt, h.Cooldown = t.meta.Elapsed, c.Cooldown
	}
	for _, q := range c.Tasks {
		h.putTask(q)
	}
	return Result{}
}

// mutableLosses replaces [Meta].Losses with a shallow copy, and returns it.
func (s *stateMachineContext) mutableLosses() *LossHistory {
	h := new(LossHistory)
	if s.meta.Losses != nil {
		*h = *s.meta.Losses
	}
	s.meta.Losses = h
	return h
}

// putTask stores the record of a task, or deletes it if it has no losses.
func (h *LossHistory) putTask(q Quarantine) {
	all := slices.Clone(h.Tasks)
	at, found := h.find(q.Task)
	if found {
		all = slices.Delete(all, at, at+1)
	}
	if q.Losses > 0 {
		all = slices.Insert(all, at, q)
	}

	if len(all) > maxCrashingTasks {
		oldest := slices.Index(all, slices.MinFunc(all, func(a, b Quarantine) int { return cmp.Compare(a.At, b.At) }))
		all = slices.Delete(all, oldest, oldest+1)
	}
	if len(all) == 0 {
		all = nil // as after loading
	}
	h.Tasks = all
}

func (r *Run) setQuarantine(q *Quarantine) {
	if q != nil || r.More != nil && r.More.Quarantine != nil {
		r.More = r.cloneMore()
		r.More.Quarantine = q
	}
}

// withholds reports whether a task is a suspect that is still paused. It stops the
// leases that were proposed before the suspicion was stored.
func (s *stateMachineContext) withholds(task string) bool {
	if s.meta.Losses == nil {
		return false
	}
	q := s.meta.Losses.Task(task)
	return q.Suspect && s.meta.Elapsed < q.At+q.Pause
}

// recordLease stores the start of n's new attempt in the quarantines of n and its task.
func (t *sessionTable) recordLease(n *Run) {
	if n.More != nil && n.More.Quarantine != nil {
		q := *n.More.Quarantine
		q.Fence, q.Since = n.Fence, t.meta.Elapsed
		n.setQuarantine(&q)
	}
	if t.meta.Losses == nil {
		return
	}

	if ses := t.byID[n.Session]; ses.Lost { // it was only disconnected
		ses.Lost = false
		t.dirtySessions[n.Session] = struct{}{}
	}
	if q := t.meta.Losses.Task(n.Spec.Task); q.Losses > 0 && q.Fence == 0 {
		q.Fence, q.Since = n.Fence, t.meta.Elapsed
		t.mutableLosses().putTask(q)
	}
}

// recordReturn clears the quarantines of n and its task, after n's handler has returned.
func (t *sessionTable) recordReturn(n *Run) {
	n.setQuarantine(nil)
	q := t.meta.Losses.Task(n.Spec.Task)
	if q.Losses == 0 {
		return
	}

	var since int64
	if ses := t.byID[n.Session]; ses != nil {
		since = ses.Opened
	}
	if q.Suspect { // the process was without the task until its trial
		since = max(since, q.Since)
	}
	switch {
	case t.meta.Elapsed-since >= minTaskSurvival:
		t.mutableLosses().putTask(Quarantine{Task: q.Task})
	case !q.Returned:
		q.Returned = true
		t.mutableLosses().putTask(q)
	}
}

// releaseTask deletes the quarantine of a task, if it has one.
func (s *stateMachineContext) releaseTask(task string) {
	if s.meta.Losses.Task(task).Losses > 0 {
		s.mutableLosses().putTask(Quarantine{Task: task})
	}
}
