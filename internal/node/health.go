package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// Health says how a node is.
type Health struct {
	Node, Role, Leader string
	LeaderSince        time.Time
	OK                 bool // calls are accepted and runs are executed
	Volatile           bool // everything is in memory
	Applied            uint64
	Level              int
	Reasons            []string // what is wrong or unusual, a sentence each
	Backup             Backup
	Pressure           string // yellow, red; "" if every call is taken
}

// ClockDoubt is a reason in [Health] that ends by itself, within minutes of the start.
const ClockDoubt = "it is not known yet if the clock was right at the start: history is not dropped for its age, and runs that have expired by that clock wait"

// roles are the values of Health's role. A node that has won its election counts as a candidate until it has applied all earlier entries.
var roles = map[cluster.Role]string{
	cluster.Down: "stopped", cluster.Follower: "follower", cluster.Candidate: "candidate", cluster.Elected: "candidate", cluster.Leader: "leader",
}

// A reign is the time of one leader, as this node sees it.
type reign struct {
	leader string // "" if none is known
	since  time.Time
}

// Health reports how the node is. It may be called at any time.
func (n *Node) Health() Health {
	h, works := n.outline()
	if !works {
		return h
	}
	st := n.raft.Status()

	if n.past {
		h.Role, h.Applied = "past", st.Applied
		h.Reasons = []string{"it is the past, as it was at " + n.clock.Now().UTC().Format(time.RFC3339)}
		return h
	}

	h.Role, h.Leader, h.Applied, h.Volatile = roles[st.Role], st.LeaderID, st.Applied, n.cfg.Dir == ""
	if r := n.reign.Load(); r != nil && r.leader == h.Leader && h.Leader != "" {
		h.LeaderSince = r.since
	}
	var doubt bool
	n.View(func(st *store.State) {
		m := st.Meta()
		h.Level, doubt = int(m.Level), m.Leap != nil
	})

	h.Reasons = append(h.Reasons, unable(st)...)
	h.OK = len(h.Reasons) == 0

	if doubt {
		h.Reasons = append(h.Reasons, ClockDoubt)
	}
	if r := n.pressure.look(); r != nil {
		h.Pressure = r.level.String()
		takes := "no runs of class Low, and none of tenants that have more than twice their share"
		if r.level == red {
			takes = "no new runs but those of class Critical"
		}
		h.Reasons = append(h.Reasons, fmt.Sprintf("%s: while this node leads it takes %s", r.why, takes))
	}
	h.Reasons = append(h.Reasons, lost(n.raft.Members())...)
	if n.cfg.Undeclared != nil {
		h.Reasons = append(h.Reasons, n.cfg.Undeclared()...)
	}
	if b := n.copies.last.Load(); b != nil {
		h.Backup = *b
		if b.Error != "" {
			h.Reasons = append(h.Reasons, "the last backup has failed: "+b.Error)
		}
		var reasons []string
		h.Backup.Since, reasons = n.copies.archive.reasons()
		h.Reasons = append(h.Reasons, reasons...)
	}
	h.Reasons = slices.Concat(h.Reasons, n.beside.reasons(), n.host.stuck(), n.waiting())
	n.others.Range(func(_, say any) bool {
		h.Reasons = append(h.Reasons, say.(func() []string)()...)
		return true
	})
	return h
}

// unable says what keeps a node from its work.
func unable(st cluster.Status) (reasons []string) {
	if st.Parked != nil {
		reasons = append(reasons, "the node has stopped applying: "+st.Parked.Error())
	}
	if st.Fault != nil {
		reasons = append(reasons, "this node cannot write to its disk: "+st.Fault.Error())
	} else if st.LeaderID == "" { // after a fault raft is opened again, and knows no leader meanwhile
		reasons = append(reasons, "no leader is known: calls wait and nothing new starts")
	}
	if st.Waits != "" {
		reasons = append(reasons, "the node "+st.Waits)
	}
	if st.Skewed {
		reasons = append(reasons, "this machine's clock differs from the clocks of the other nodes")
	}
	return reasons
}

// lost says which voters the leader has not heard of for a while, and what that means.
func lost(members []cluster.Member) (reasons []string) {
	const while = 10 * time.Second // a deploy restarts nodes

	members = slices.DeleteFunc(members, func(m cluster.Member) bool { return !m.Voter }) // without the others all goes on
	spare := (len(members) - 1) / 2
	for _, m := range members {
		if m.Silent >= while {
			spare--
			reasons = append(reasons, fmt.Sprintf("node %q has been out of contact since %s", m.ID, time.Now().Add(-m.Silent).UTC().Format("2006-01-02 15:04:05 MST")))
		}
	}
	for i := range reasons {
		if spare <= 0 {
			reasons[i] += ": if another one is lost, nothing new starts"
		}
	}
	return reasons
}

// Also has Health say also what f returns, until the returned function is called. f must not wait.
func (n *Node) Also(f func() []string) (end func()) {
	key := new(byte)
	n.others.Store(key, f)
	return func() { n.others.Delete(key) }
}

// outline returns what Health can say by the phase that a node is in. It reports whether the node works: then there is more to
// say.
func (n *Node) outline() (h Health, works bool) {
	n.mu.Lock()
	phase, step, raft, id := n.phase, n.step, n.raft, n.id
	n.mu.Unlock()
	select {
	case <-n.ready:
		works = phase != stopped
	default:
	}
	if works || phase == idle || phase == stopped { // else the start settles it just now
		h.Node = id
	}

	h.Role = "stopped"
	switch phase {
	case idle:
		h.Reasons = []string{"it has not been started"}
	case starting:
		h.Role, h.Reasons = "starting", []string{"it " + step}
		if raft != nil {
			st := raft.Status()
			h.Node, h.Leader, h.Applied, h.Reasons = st.ID, st.LeaderID, st.Applied, []string{"it " + cmp.Or(st.Waits, step)}
		}
	case running:
	case stopping:
		h.Reasons = []string{"it is shutting down"}
	case stopped:
		h.Reasons = []string{"it was shut down"}
	}
	return h, works
}

// waiting says what stands still: schedules for their Go triggers and runs for a handler, which the leader knows, and schedules
// for a run that does not end.
func (n *Node) waiting() []string {
	var unasked, silenced, lacking, unfit, unread, shut []string
	for _, u := range n.dispatch.Unanswered() {
		unasked = append(unasked, fmt.Sprintf("schedule %q waits: %s", u.Schedule, unanswered(u)))
	}

	for sc := range Walk(n, (*store.State).Silenced) {
		silenced = append(silenced, fmt.Sprintf("schedule %q %s", sc.ID, forecast.Silenced(sc)))
	}
	for l := range Walk(n, (*store.State).Lacks) {
		lacking = append(lacking, fmt.Sprintf("schedule %q does not tick: it waits for schedule %q, which does not exist", l.Schedule, l.After))
	}
	for run := range Walk(n, (*store.State).Misfits) {
		unfit = append(unfit, fmt.Sprintf("run %v waits for code that fits its steps: %s", run.ID, FirstLine(errorOf(run))))
	}
	for u := range Walk(n, (*store.State).Unread) {
		unread = append(unread, fmt.Sprintf("%d runs of task %q wait for code that can read their input: %s", u.Runs, u.Task, FirstLine(u.Error)))
	}
	for q := range Walk(n, (*store.State).AllQueues) {
		if q.Shut.Pause > 0 {
			shut = append(shut, fmt.Sprintf("queue %q is closed, since %d of %d attempts have failed: it lets one run through every %v",
				q.Name, q.Shut.Failed, q.Shut.Of, time.Duration(q.Shut.Pause)))
		}
	}

	return slices.Concat(few(shut, "further queues are closed"), few(n.canariesOver(), "further releases have failed"), few(unasked, "further schedules wait for their triggers"),
		n.unmanned(), few(silenced, "further schedules skip their ticks"), few(lacking, "further schedules wait for others that do not exist"),
		few(unfit, "further runs wait for code that fits their steps"), few(unread, "further tasks wait for code that can read their input"))
}

// unmanned says for which tasks runs wait that no live worker could have, on the leader.
func (n *Node) unmanned() (reasons []string) {
	for of, runs := range n.dispatch.Unmanned() {
		reasons = append(reasons, fmt.Sprintf("%d runs of task %q wait: %s", runs, of.Task, cmp.Or(of.Why, "no live worker has a handler")))
	}
	return few(reasons, "further tasks have no worker")
}

// warnOfUnmanned logs what unmanned says: once the workers have had time to come after a start, and then each hour. A task that was renamed with runs
// in its queue fails nothing, so nobody would look for it.
func (n *Node) warnOfUnmanned(ctx context.Context) {
	look := time.NewTimer(lostAfter)
	defer look.Stop()
	for {
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
		for _, reason := range n.unmanned() {
			n.log.Warn("runs have no worker", keyReason, reason)
		}
		look.Reset(time.Hour)
	}
}

// stuck lists this node's handlers that go on though their contexts have ended: they keep their slots.
func (h *host) stuck() (reasons []string) {
	if h.pool == nil {
		return nil
	}
	for _, x := range h.pool.Stuck() {
		reasons = append(reasons, fmt.Sprintf("handler of task %q ignores the end of its context: run %v, since %s; the log has its stack",
			x.Task, x.ID, x.Since.UTC().Format("2006-01-02 15:04 MST")))
	}
	return few(reasons, "further handlers ignore the end of their contexts")
}

// few returns the first ten reasons, sorted, and how many further ones there are.
func few(reasons []string, further string) []string {
	const most = 10
	slices.Sort(reasons)
	if n := len(reasons) - most; n > 0 {
		reasons = append(reasons[:most], fmt.Sprintf("%d %s", n, further))
	}
	return reasons
}

// queueGauges measures the queues, on the leader.
func (n *Node) queueGauges() []telemetry.QueueGauge {
	if !n.raft.Leading() {
		return nil
	}
	ready := n.dispatch.Ready()
	var gauges []telemetry.QueueGauge
	for q := range Walk(n, (*store.State).AllQueues) {
		r := ready[q.Name]
		gauges = append(gauges, telemetry.QueueGauge{
			Queue: q.Name, Scheduled: max(q.Waiting-r.Runs, 0), Ready: r.Runs, Running: q.Leased, OldestAge: r.Oldest,
		})
	}
	return gauges
}

// nodeGauges measures the leader's contact to the others.
func (n *Node) nodeGauges() []telemetry.NodeGauge {
	if !n.raft.Leading() {
		return nil
	}
	var gauges []telemetry.NodeGauge
	for _, m := range n.raft.Members() {
		if m.ID != n.id && m.Contact >= 0 {
			gauges = append(gauges, telemetry.NodeGauge{Node: m.ID, Contact: m.Contact, Offset: m.Offset, Drift: m.Drift, Clock: m.Error > 0})
		}
	}
	return gauges
}
