package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
)

// UnschedulableRuns counts a task's runs that no live worker can execute.
type UnschedulableRuns struct {
	Task string
	Why  health.Text // the unmet requirement
	Runs int
}

// Unschedulable counts the due runs that no live worker can execute or that can never fit
// their quota, in no order. A task with more than [health.MaxListed] reasons has one entry,
// with the reason of its oldest run. It scans every partition of the ready queue if some
// runs lack a worker or use resources, and is empty on a follower.
func (d *Dispatcher) Unschedulable() []UnschedulableRuns { return scanned(d, (*scan).unschedulable) }

func (s *scan) unschedulable() (all []UnschedulableRuns) {
	mayBlock := func(g *workerGroup) bool {
		mayUseResources := len(g.sizeClass) > 0 || g.coordinates
		return g.partitions > 0 && (len(g.workers) == 0 || mayUseResources)
	}
	if !slices.ContainsFunc(s.d.index.groups, mayBlock) {
		return nil
	}

	tasks := make(map[string]*unschedulableTask)
	for p := range s.partitions() {
		_, _, oversized := p.tenant.Oversized(p.at.uses())
		if len(p.group.workers) > 0 && !oversized {
			continue
		}
		if tasks[p.at.task] == nil {
			tasks[p.at.task] = &unschedulableTask{reasonOf: make(map[*workerRequirements]int)}
		}
		tasks[p.at.task].add(p, oversized, s.start)
	}
	for name, t := range tasks {
		s.step()
		if len(t.reasons) > health.MaxListed {
			why := health.Join(t.oldest.whyUnschedulable(), health.Plain(message.OtherRequirements))
			t.reasons = []UnschedulableRuns{{name, why, t.runs}}
		}
		all = append(all, t.reasons...)
	}
	return all
}

// An unschedulableTask collects the reasons why runs of a task cannot start. There may be
// one for each label value, so it stops after [health.MaxListed] + 1.
type unschedulableTask struct {
	reasons []UnschedulableRuns
	runs    int
	first   BlockedRun
	oldest  pendingRunPartition // a copy of the one that has first, since workers may change during the scan

	// reasonOf caches indexes of reasons, since each of many tenants has its own partition.
	reasonOf map[*workerRequirements]int
}

func (t *unschedulableTask) add(p *pendingRunPartition, oversized bool, now clockReading) {
	n, first := p.waiting(now)
	t.runs += n
	if first.compare(t.first) < 0 {
		t.first, t.oldest = first, *p
	}
	if len(t.reasons) > health.MaxListed {
		return
	}

	if i, cached := t.reasonOf[p.at.requires]; cached && !oversized {
		t.reasons[i].Runs += n
		return
	}

	why := p.whyUnschedulable()
	i := slices.IndexFunc(t.reasons, func(r UnschedulableRuns) bool { return r.Why.English == why.English })
	if i < 0 {
		i = len(t.reasons)
		t.reasons = append(t.reasons, UnschedulableRuns{Task: p.at.task, Why: why})
	}
	t.reasons[i].Runs += n
	if !oversized && len(t.reasonOf) < health.MaxListed {
		t.reasonOf[p.at.requires] = i
	}
}

func (l *pendingRunPartition) whyUnschedulable() health.Text {
	if use, limit, oversized := l.tenant.Oversized(l.at.uses()); oversized {
		return health.Detail(message.RunExceedsQuota, use.N, use.Name, l.tenant.name(), limit)
	}
	run := runStartCandidate{at: l.at, group: l.group}
	if run.lackedGate() == "handler" {
		return health.Plain(message.TaskNoHandler)
	}
	return run.lacking()
}
