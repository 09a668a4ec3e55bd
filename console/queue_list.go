package console

import (
	"bufio"
	"cmp"
	"encoding/json"
	"io"
	"iter"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

func (in *queuesQuery) validate() error { return checkCursorOrder(in.After, in.Busiest) }

// list returns queues and tenants. It streams the response if there are many of either.
func (h *queueHTTPHandler) list(q *apiRequest, in queuesQuery) (out Queues, err error) {
	reader, err := h.newReader(q)
	if err != nil {
		return out, err
	}
	finished, err := h.throughput(q)
	if err != nil {
		return out, err
	}

	l := queueListing{reader: reader, finished: finished, queues: reader.selectNames(in), tenants: in.tenantNames(q, h.sched)}
	if max(len(l.queues), len(l.tenants)) > maxListedQueues {
		q.stream = &streamResponse{mediaType: "application/json", write: func(w io.Writer, flush func() error) error {
			if err := l.write(w); err != nil {
				panic(http.ErrAbortHandler) // so that a partial list does not look complete
			}
			return flush()
		}}
		return out, nil
	}

	out.Queues, err = reader.collect(l.queues)
	for i := range out.Queues {
		finished.addTo(&out.Queues[i])
	}
	out.Tenants = statsOf(h.sched, nil, l.tenants).Tenants
	return out, err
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
			rank.leased, rank.waiting = r.counts[queue.Name].leased, r.counts[queue.Name].waiting()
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

// A queueListing is a [Queues] response whose rows have not been built.
type queueListing struct {
	reader          *queueReader
	finished        queueThroughput
	queues, tenants []string
}

// write encodes the listing row by row.
func (l *queueListing) write(w io.Writer) error {
	h, q := l.reader.h, l.reader.q
	ctx, cancel := h.shutdown.watch(q.untimed)
	defer cancel()
	q.http = q.http.WithContext(ctx)

	buf := bufio.NewWriterSize(w, 64<<10) // a write error recurs in each later call
	enc := json.NewEncoder(buf)
	enc.SetEscapeHTML(false)
	separator := ""
	writeRow := func(row any) error {
		_, _ = buf.WriteString(separator)
		separator = ","
		return enc.Encode(row)
	}

	_, _ = buf.WriteString(`{"queues":[`)
	err := l.reader.forEach(l.queues, func(row *Queue) error {
		l.finished.addTo(row)
		return writeRow(row)
	})
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}

	separator = `],"tenants":[`
	for names := range slices.Chunk(l.tenants, maxListedQueues) {
		rows := statsOf(h.sched, nil, names).Tenants
		for i := range rows {
			if err := writeRow(&rows[i]); err != nil {
				return err
			}
		}
	}
	_, _ = buf.WriteString("]}\n")
	return buf.Flush()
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

func (t queueThroughput) addTo(row *Queue) {
	row.Ended = make([]int, throughputMinutes)
	for _, c := range t[row.Name] {
		row.Ended[c.minute] += c.runs
	}
}
