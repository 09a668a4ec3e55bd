package objective_test

import (
	"container/heap"
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

const (
	second = time.Second
	minute = time.Minute
	hour   = time.Hour
	day    = 24 * time.Hour
	never  = 1000 * day

	checkInterval = 10 * second
	alertDelay    = minute // for which a webhook waits by default
)

type target struct {
	within   time.Duration
	tolerate float64
	every    time.Duration
}

func (t target) convert() objective.Target {
	return objective.Target{Within: int64(t.within), Tolerate: t.tolerate, Every: int64(t.every)}
}

type outcome int

const (
	succeeds outcome = iota
	fails
	isCanceled
)

// A fate holds the time and outcome with which a run finishes.
type fate struct {
	at time.Duration
	outcome
}

type event struct {
	fate
	run objective.Run
}

type eventHeap []event

func (h eventHeap) Len() int           { return len(h) }
func (h eventHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h eventHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *eventHeap) Push(x any)        { *h = append(*h, x.(event)) }

func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// A page is a period in which a problem was reported.
type page struct {
	from, to time.Duration // to is never while it lasts
	first    objective.Finding
}

// A model drives the rule for one task as the state machine and the leader do.
type model struct {
	*testing.T
	rng *rand.Rand
	now time.Duration

	summary    *objective.Summary
	unfinished objective.Unfinished
	verdict    objective.Verdict
	finding    objective.Finding

	runs    uint64
	endings eventHeap
	failed  []objective.Run
	traffic func() // called before each check; may be nil

	violated time.Duration // since when, or never
	pages    []page
}

func newModel(t *testing.T, goal target, seed uint64) *model {
	t.Helper()
	return &model{T: t, rng: rand.New(rand.NewPCG(seed, 1)), summary: objective.NewSummary(goal.convert(), 1, 0), violated: never}
}

// start adds a run that is due now.
func (m *model) start(tenant string, f fate) {
	m.runs++
	r := objective.Run{Tenant: objective.TenantOf(tenant), Due: int64(m.now)}
	binary.BigEndian.PutUint64(r.ID[:], m.runs)
	m.unfinished.Add(r, m.summary.Target.Within, r.Due)
	heap.Push(&m.endings, event{f, r})
}

// add starts n runs that end in the same way after the given time.
func (m *model) add(n int, tenant string, o outcome, after time.Duration) {
	for range n {
		m.start(tenant, fate{m.now + after, o})
	}
}

func (m *model) chance(p float64) bool { return m.rng.Float64() < p }

// repair is an operator's successful retry of all failed runs.
func (m *model) repair() {
	for _, r := range m.failed {
		m.summary.Repair(r, int64(m.now))
	}
	m.failed = nil
}

// failOver passes the state through its stored form.
func (m *model) failOver() {
	m.Helper()
	summary, err := objective.Decode(m.summary.Encode())
	if err != nil {
		m.Fatal(err)
	}
	data, err := json.Marshal(m.verdict)
	if err != nil {
		m.Fatal(err)
	}
	m.summary, m.verdict = summary, objective.Verdict{}
	if err := json.Unmarshal(data, &m.verdict); err != nil {
		m.Fatal(err)
	}
}

func (m *model) advance(d time.Duration) {
	for end := m.now + d; m.now < end; {
		if m.traffic != nil {
			m.traffic()
		}
		m.now += checkInterval
		m.finishRuns()
		m.check()
	}
}

func (m *model) finishRuns() {
	for len(m.endings) > 0 && m.endings[0].at <= m.now {
		e := heap.Pop(&m.endings).(event)
		m.unfinished.Remove(e.run)
		switch e.outcome {
		case succeeds:
			m.summary.Succeed(e.run, int64(e.at), int64(e.at))
		case fails:
			m.summary.Fail(e.run, int64(e.at))
			m.failed = append(m.failed, e.run)
		case isCanceled:
		}
	}
}

func (m *model) check() {
	now := int64(m.now)
	m.verdict, m.finding = objective.Judge(m.verdict, objective.Facts{Summary: m.summary, Unfinished: m.unfinished.AppendDue(nil, now, 0), Now: now})

	isPaging := len(m.pages) > 0 && m.pages[len(m.pages)-1].to == never
	switch {
	case !m.finding.Violated():
		m.violated = never
		if isPaging {
			m.pages[len(m.pages)-1].to = m.now
		}
	case m.violated == never:
		m.violated = m.now
	case !isPaging && m.now-m.violated >= alertDelay:
		m.pages = append(m.pages, page{m.now, never, m.finding})
	}
}

// want advances by d, and then checks whether there is a problem.
func (m *model) want(violated bool, d time.Duration, when string) {
	m.Helper()
	m.advance(d)
	if got := m.finding.Violated(); got != violated {
		m.Fatalf("%s (%v): violated = %t, want %t: %+v", when, m.now, got, violated, m.finding)
	}
}

func (m *model) wantPages(n int) {
	m.Helper()
	if len(m.pages) != n {
		m.Errorf("got %d pages, want %d: %+v", len(m.pages), n, m.pages)
	}
}
