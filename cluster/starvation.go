package cluster

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// Go has no goroutine priorities. With 32 computing handlers on two cores, a goroutine
// that the network or the disk wakes waits about 300 ms for its turn, and a heartbeat
// needs several turns. Each node therefore measures that wait, and the cluster adds
// slack to its Raft timeouts for as long as it lasts.
const (
	probeInterval = 100 * time.Millisecond
	delayPerStep  = 50 * time.Millisecond  // scheduling delay that adds a step of slack
	slackStep     = 500 * time.Millisecond // ten turns
	slackHold     = 4 * time.Second        // how long a measurement counts

	// maxSlackSteps keeps a deposed leader's workers within the 3 s margin between
	// canceling their exclusive runs and the reassignment of those runs.
	maxSlackSteps = 4
)

// A slackSource is a node, or a group of them, whose goroutines may be starved.
type slackSource uint8

const (
	thisNode slackSource = iota
	theLeader
	theFollowers // that are voters
	slackSources
)

// A starvationTracker holds the slack that each source has recently needed, in steps. The
// zero value is ready, and safe for concurrent use.
type starvationTracker struct {
	changes chansync.Broadcast // the slack rose, or disconnected changed

	mu           sync.Mutex
	until        [slackSources][maxSlackSteps]time.Time // when each step lapses
	disconnected string                                 // see setDisconnected
}

// measure records this process's scheduling delay until ctx is done.
func (t *starvationTracker) measure(ctx context.Context) {
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()
	var probes sync.WaitGroup
	defer probes.Wait()

	// The probe's age is recorded while it still waits, because by the time it gets its
	// turn, the timeouts may have passed.
	var due time.Time
	var turn chan struct{} // nil unless a probe is waiting
	for {
		select {
		case tick := <-ticker.C:
			if turn == nil {
				done := make(chan struct{})
				due, turn = tick, done
				probes.Go(func() {
					runtime.Gosched() // to the back of the global run queue
					close(done)
				})
			}
		case <-turn:
			turn = nil
		case <-ctx.Done():
			return
		}
		t.record(thisNode, uint8(min(time.Since(due)/delayPerStep, maxSlackSteps)))
	}
}

// record notes that a source needs the given steps of slack for the next slackHold.
func (t *starvationTracker) record(from slackSource, steps uint8) {
	if steps = min(steps, maxSlackSteps); steps == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if !now.Before(t.until[from][steps-1]) {
		t.changes.Send()
	}
	for i := range steps {
		t.until[from][i] = now.Add(slackHold)
	}
}

// steps returns the slack that a source needs now.
func (t *starvationTracker) steps(of slackSource) (steps uint8) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for now := time.Now(); steps < maxSlackSteps && now.Before(t.until[of][steps]); {
		steps++
	}
	return steps
}

// slack returns the time to allow for a round trip between this node and a source.
func (t *starvationTracker) slack(peer slackSource) time.Duration {
	return time.Duration(max(t.steps(thisNode), t.steps(peer))) * slackStep
}

// setDisconnected records that the connection to a leader broke or, for "", that this no
// longer matters. A starved process keeps its connections open, so that leader has
// probably crashed and gets no slack.
func (t *starvationTracker) setDisconnected(leader string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if leader != "" {
		clear(t.until[theLeader][:])
	}
	if t.disconnected != leader {
		t.disconnected = leader
		t.changes.Send()
	}
}

// leaderSlack returns the extra time to wait for a leader's heartbeat.
func (t *starvationTracker) leaderSlack(leader string) time.Duration {
	t.mu.Lock()
	crashed := leader != "" && leader == t.disconnected
	t.mu.Unlock()
	if crashed {
		return 0
	}
	return t.slack(theLeader)
}
