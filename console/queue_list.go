package console

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

func (in *queuesQuery) validate() error { return checkCursorOrder(in.After, in.Busiest) }

// list returns queues and tenants.
func (h *queueHTTPHandler) list(q *apiRequest, in queuesQuery) (out Queues, err error) {
	reader, err := h.newReader(q)
	if err != nil {
		return out, err
	}
	finished, err := h.throughput(q)
	if err != nil {
		return out, err
	}

	if tenants := in.tenantNames(q, h.sched); len(tenants) > maxListedQueues {
		h.spoolTenants(q.spool("tenants"), tenants)
	} else {
		out.Tenants = statsOf(h.sched, nil, tenants).Tenants
	}

	names := reader.selectNames(in)
	if len(names) > maxListedQueues {
		return out, reader.spoolQueues(q.spool("queues"), names, finished)
	}
	out.Queues, err = reader.collect(names)
	for i := range out.Queues {
		out.Queues[i].Ended = finished.byMinute(out.Queues[i].Name)
	}
	return out, err
}

func (h *queueHTTPHandler) spoolTenants(list *spooledList, names []string) {
	for chunk := range slices.Chunk(names, maxListedQueues) {
		rows := statsOf(h.sched, nil, chunk).Tenants
		for i := range rows {
			list.add(&rows[i])
		}
	}
}

func (r *queueReader) spoolQueues(list *spooledList, names []string, finished queueThroughput) error {
	if err := r.loadAllWaiting(); err != nil {
		return err
	}
	return r.forEach(names, func(row *Queue) error {
		row.Ended = finished.byMinute(row.Name)
		list.add(row)
		return nil
	})
}

// selectNames returns the names of the queues to list, in order.
func (r *queueReader) selectNames(in queuesQuery) (names []string) {
	var ranks []listingRank
	for queue := range queuesInScope(r.q, r.h.sched) {
		if queue.Name <= in.After || !strings.HasPrefix(queue.Name, in.Prefix) {
			continue
		}
		rank := listingRank{name: queue.Name}
		switch {
		case !isTrue(in.Busiest):
		case len(r.q.scope.Tenants) > 0:
			rank.leased, rank.waiting = int(r.counts[queue.Name].leased), r.counts[queue.Name].waiting()
		default:
			rank.leased, rank.waiting = queue.Leased, queue.Waiting
		}
		if in.Limit > 0 {
			ranks = insertRank(ranks, rank, min(in.Limit, maxListedQueues))
		} else {
			ranks = append(ranks, rank)
		}
	}

	slices.SortFunc(ranks, listingRank.compare)
	names = slices.Grow(names, len(ranks))
	for _, rank := range ranks {
		names = append(names, rank.name)
	}
	return names
}

// queuesInScope yields the existing queues that the user may see, in no order.
func queuesInScope(q *apiRequest, sched *scheduler.Scheduler) iter.Seq[store.QueueStats] {
	return func(yield func(store.QueueStats) bool) {
		for queue := range node.Walk(internals.Node(sched), (*store.State).AllQueues) {
			if matchesAny(q.scope.Queues, queue.Name) && replica.QueueExists(&queue) && !yield(queue) {
				return
			}
		}
	}
}

// queueThroughput holds, by queue, the finished runs of the last hour.
type queueThroughput map[string][]minuteCount

type minuteCount struct{ minute, runs int }

const throughputMinutes = 60

func (h *queueHTTPHandler) throughput(q *apiRequest) (queueThroughput, error) {
	windowStart := h.now().UTC().Truncate(time.Minute).Add((1 - throughputMinutes) * time.Minute)
	counts, err := h.stats.finishedInLastHour(q)

	finished := make(queueThroughput)
	for _, c := range counts {
		if minute := int(c.Time.Sub(windowStart) / time.Minute); 0 <= minute && minute < throughputMinutes {
			name := cmp.Or(c.Queue, scheduler.DefaultQueue)
			finished[name] = append(finished[name], minuteCount{minute, c.N})
		}
	}
	return finished, q.allowPartial(err)
}

var noThroughput [throughputMinutes]int

// byMinute returns a read-only value for [Queue].Ended.
func (t queueThroughput) byMinute(queue string) []int {
	if len(t[queue]) == 0 {
		return noThroughput[:]
	}
	ended := make([]int, throughputMinutes)
	for _, c := range t[queue] {
		ended[c.minute] += c.runs
	}
	return ended
}
