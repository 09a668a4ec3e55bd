package cluster

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// commandBatcher implements group commit. An entry costs one fsync and one round trip
// however many commands it holds, so the next batch accumulates while the previous
// one is written. An idle node commits a single command immediately.
//
//	callers ─▶ proposalQueue ─▶ sender: timestamp, Setup.Prepare, encode ─▶ Raft
//	   ▲                                                                     │
//	   └───────────────────── apply goroutine: deliver ◀─────────────────────┘
//
// The sender goroutines, [Setup].Depth in number, take turns. Each builds an entry and
// submits it, which blocks until Raft's main loop is free. Entries are therefore built
// as late as possible and reach the log in timestamp order. The apply goroutine
// delivers results; a sender reports only failures.
//
// DESIGN.md lists the rejected alternatives.
type commandBatcher struct {
	node *Node

	wakeup chan struct{} // there may be something to send
	quit   chan struct{} // closed to stop the senders

	mu           sync.Mutex
	intake       proposalQueue // calls that add work
	reports      proposalQueue // workers' results, which are exempt from backpressure
	kicked       bool          // Kick requested an entry
	raft         *raft.Raft    // nil unless this node is the leader
	remote       *peerConn     // connection to the leader, or nil
	rejectErr    error         // returned while raft and remote are nil
	inflight     []*proposalBatch
	senders      *commandSenderPool // nil before start
	lastReleased chan struct{}      // the released field of the senders' last batch, or nil
	stall        proposalStallDetector

	localBatches  sync.WaitGroup // in flight and not forwarded; grows only while raft is set
	commitLatency atomic.Int64   // moving average, ns
	pool          sync.Pool      // of *pendingProposal
}

// commandSenderPool is a group of goroutines that take turns sending batches of
// commands to Raft or to a remote leader. A hung disk can block all of them inside
// Raft. The pool is then replaced, so that commands can still reach the next leader.
type commandSenderPool struct {
	token   chan struct{} // held while building and submitting an entry
	retired chan struct{} // closed when another pool takes over

	buildTime time.Duration // moving average for preparing and encoding an entry; guarded by token
	forwards  forwardWindow
}

type proposalQueue struct {
	waiters      []*pendingProposal
	bytes        int
	batchesTaken int // number of batches that took from the queue
}

// maxWaitingBytes limits the memory a proposalQueue can use while the disk hangs.
const maxWaitingBytes = 64 << 20

// pendingProposal is a proposed command awaiting its result. Values are pooled.
type pendingProposal struct {
	cmd      store.Command
	size     int
	addsWork bool // see addsWork
	queued   bool // in a proposalQueue; guarded by commandBatcher.mu
	done     chan proposalResult
}

type proposalResult struct {
	result store.Result
	err    error
}

// proposalBatch is an in-flight log entry. Its body holds the callers' commands in
// order, followed by any that the leader's Setup.Prepare hook appended.
type proposalBatch struct {
	body      store.Batch
	waiters   []*pendingProposal
	data      []byte // the encoding submitted to Raft
	started   time.Time
	claimed   bool // results will be delivered; guarded by commandBatcher.mu
	abandoned bool // callers got ErrOutcomeUnknown; guarded by commandBatcher.mu

	released chan struct{} // closed on claim or failure, so the next entry may be written
}

func newCommandBatcher(n *Node) *commandBatcher {
	b := &commandBatcher{node: n, rejectErr: ErrNotLeader, wakeup: make(chan struct{}, 1), quit: make(chan struct{})}
	b.pool.New = func() any { return &pendingProposal{done: make(chan proposalResult, 1)} } // buffered so delivery never blocks
	return b
}

// start launches the goroutines that submit batches, replacing any earlier ones.
func (b *commandBatcher) start() {
	s := &commandSenderPool{token: make(chan struct{}, 1), retired: make(chan struct{})}
	s.forwards.ended = make(chan struct{}, 1)
	s.token <- struct{}{}

	b.mu.Lock()
	previous := b.senders
	b.senders, b.lastReleased = s, nil
	b.mu.Unlock()

	if previous != nil {
		close(previous.retired)
	}
	for range b.node.cfg.Depth {
		b.node.senders.Go(func() { b.run(s) })
	}
}

// abandon gives up on the batches submitted to the local Raft after a log write
// hangs or fails asynchronously, since they may never complete. It returns err to
// their callers and replaces the blocked sender goroutines.
func (b *commandBatcher) abandon(err error) {
	b.mu.Lock()
	var abandoned []*proposalBatch
	for _, bt := range b.inflight {
		if bt.data != nil && !bt.claimed && !bt.abandoned { // forwarded batches have no data and are unaffected
			bt.abandoned = true
			abandoned = append(abandoned, bt)
		}
	}
	b.mu.Unlock()

	for _, bt := range abandoned {
		bt.fail(err)
	}
	b.start()
}

func (b *commandBatcher) propose(ctx context.Context, cmd store.Command) (store.Result, error) {
	if err := ctx.Err(); err != nil {
		return store.Result{}, err
	}
	p, err := b.enqueue(cmd, false)
	if err != nil {
		return store.Result{}, err
	}

	select {
	case out := <-p.done:
		b.release(p)
		return out.result, out.err
	case <-ctx.Done():
	}

	// A call that is still queued can be withdrawn without effect. Once it is in a
	// batch, its outcome is unknown.
	if b.withdraw(p) {
		b.release(p)
		return store.Result{}, b.node.withDiskFault(ctx.Err())
	}
	select { // prefer a result that has just arrived
	case out := <-p.done:
		b.release(p)
		return out.result, out.err
	default:
		return store.Result{}, outcomeUnknown(b.node.withDiskFault(ctx.Err())) // the batch still owns p
	}
}

func (b *commandBatcher) release(p *pendingProposal) {
	p.cmd = store.Command{}
	b.pool.Put(p)
}

// addsWork reports whether a kind of command is treated as new work, which must wait
// when writes to [Storage] fall behind.
func addsWork(kind store.Kind) bool {
	// Results reduce the backlog. Delaying KindYield would stall the running
	// handler that sent it. KindStopSession comes from a worker that may soon be killed.
	return kind != store.KindComplete && kind != store.KindLateResult && kind != store.KindYield && kind != store.KindStopSession
}

// estimateSize estimates the encoded size of a command.
func estimateSize(cmd *store.Command) (int, error) {
	size := cmd.Msgsize()
	if size <= MaxEntryBytes {
		if cmd.Steps != nil && !embedsRecords(cmd.Steps) {
			size = min(size, estimateStepsSize(cmd.Steps))
		}
		return size, nil
	}

	if least := metadataBytes(cmd); least > maxRestoringBytes {
		return 0, &TooLargeError{least, MaxEntryBytes}
	}

	// Msgsize is only an upper bound, so encode before rejecting.
	data, err := store.EncodeBatch(nil, &store.Batch{Commands: []store.Command{*cmd}})
	if err != nil {
		return 0, err
	}
	limit := MaxEntryBytes
	if restoresRecords(cmd) || cmd.DeleteRuns != nil { // a workflow is deleted atomically
		limit = maxRestoringBytes
	}
	if size = len(data); size > limit {
		return 0, &TooLargeError{size, limit}
	}
	return size, nil
}

// metadataBytes returns the size of the metadata and trace contexts of cmd's new runs. They
// may share these in memory, so a small request can encode to gigabytes.
func metadataBytes(cmd *store.Command) int {
	var total int64
	add := func(n *store.NewRun) {
		total += int64(len(n.Trace))
		for _, p := range n.Meta {
			total += int64(len(p.Key) + len(p.Value))
		}
	}
	if e := cmd.Enqueue; e != nil {
		for i := range e.Runs {
			add(&e.Runs[i])
		}
	}
	if s := cmd.Steps; s != nil {
		for i := range s.Steps {
			add(&s.Steps[i].Run)
		}
	}
	return int(min(total, math.MaxInt))
}

// restoresRecords reports whether cmd brings a finished run or its signals back from
// Storage, which the state machine cannot read.
func restoresRecords(cmd *store.Command) bool {
	hasRow := cmd.Run != nil && cmd.Run.Row != nil || cmd.ChangeRun != nil && cmd.ChangeRun.Run.Row != nil
	return hasRow || cmd.Steps != nil && (embedsRecords(cmd.Steps) || cmd.Steps.HasTypedErrors())
}

// estimateStepsSize estimates the encoded size of workflow steps. Most step fields are
// omitted, so Msgsize would overestimate severalfold and keep batches small.
func estimateStepsSize(a *store.AddSteps) int {
	const stepOverhead = 64 // ID, field names and small integers
	size := stepOverhead * (1 + len(a.Steps))
	if a.Publish != nil {
		size += len(a.Publish.Value)
	}
	if p := a.Waits; p != nil && (p.Next != nil || p.Cleanup != nil || len(p.Handled)+len(p.Causes)+len(p.Withdraw) > 0) {
		size += p.Msgsize()
	}
	for _, spec := range a.Specs {
		size += len(spec)
	}
	for i := range a.Steps {
		n := &a.Steps[i]
		size += len(n.Step.Name) + len(n.Run.Input) + len(n.Result) + len(n.Error) + n.Typed.Size() + len(n.Step.Needs)*(len(store.RunID{})+2)
		if n.Overrides != nil {
			size += n.Overrides.Msgsize()
		}
		if n.Enqueue != nil {
			size += n.Enqueue.Msgsize()
		}
		for _, p := range n.Run.Meta {
			size += len(p.Key) + len(p.Value)
		}
	}
	return size
}

// enqueue queues cmd for the next batch. If forwarded is set, cmd came from another
// node and is not passed on again. It fails with ErrTooLarge, ErrOverloaded,
// ErrStorage, ErrNotLeader, ErrParked or ErrClosed.
func (b *commandBatcher) enqueue(cmd store.Command, forwarded bool) (*pendingProposal, error) {
	size, err := estimateSize(&cmd)
	if err != nil {
		return nil, err
	}
	p := b.pool.Get().(*pendingProposal)
	p.cmd, p.size, p.addsWork = cmd, size, addsWork(cmd.Kind)

	var overload *OverloadedError
	if admit := b.node.cfg.Admit; admit != nil && cmd.Kind == store.KindEnqueue && !cmd.Again { // a retry must get through to learn its outcome
		overload = admit(cmd.Enqueue)
	}
	first, err := b.admit(p, forwarded, overload)
	if err != nil {
		b.release(p)
		return nil, err
	}
	if first {
		chansync.Notify(b.wakeup)
	}
	return p, nil
}

// admit queues command p for a later batch. The result first is true if the queue was
// empty. A non-nil overload means that this node is too busy, and admit returns it as
// the error. A follower that will pass p on to the leader ignores overload.
func (b *commandBatcher) admit(p *pendingProposal, forwarded bool, overload *OverloadedError) (first bool, err error) {
	fault := b.node.flusher.fault.Load()
	b.mu.Lock()
	defer b.mu.Unlock()

	// Local faults do not affect a call that will be forwarded.
	q := b.queueFor(p)
	forwarding := b.raft == nil && b.remote != nil && !forwarded && errors.Is(b.rejectErr, ErrNotLeader)
	switch {
	case b.raft == nil && !forwarding:
		return false, b.rejectErr
	case fault != nil && !forwarding:
		return false, b.node.storageRejection(fault)
	case overload != nil && !forwarding:
		return false, overload
	case len(q.waiters) >= b.node.cfg.MaxWaiting || q.bytes > maxWaitingBytes:
		return false, b.overloadErrorLocked(p)
	}

	q.waiters = append(q.waiters, p)
	q.bytes += p.size
	p.queued = true
	return len(q.waiters) == 1, nil
}

func (b *commandBatcher) queueFor(p *pendingProposal) *proposalQueue {
	if p.addsWork {
		return &b.intake
	}
	return &b.reports
}

// kick makes the leader build a log entry even if no command is queued, so that
// the Setup.Prepare hook can add commands of its own.
func (b *commandBatcher) kick() {
	b.mu.Lock()
	updated := b.raft != nil && !b.kicked
	b.kicked = b.kicked || updated
	b.mu.Unlock()

	if updated {
		chansync.Notify(b.wakeup)
	}
}

func (b *commandBatcher) overloadErrorLocked(p *pendingProposal) error {
	entries := int64(b.queueFor(p).bytes/b.node.cfg.MaxBatchBytes + 1)
	delay := min(max(time.Duration(entries*b.commitLatency.Load()), 10*time.Millisecond), 5*time.Second)

	if p.addsWork && b.node.flusher.throttlesIntake() {
		return &OverloadedError{"too many requests are waiting for a storage flush", max(delay, flushInterval)}
	}
	return &OverloadedError{"too many requests are waiting to be written to the Raft log", delay}
}

func (b *commandBatcher) queueLengths() (waiting, inflight int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.intake.waiters) + len(b.reports.waiters), len(b.inflight)
}

// withdraw dequeues a proposal and reports whether it was still queued.
func (b *commandBatcher) withdraw(p *pendingProposal) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	if !p.queued {
		return false
	}
	q := b.queueFor(p)
	at := slices.Index(q.waiters, p)
	q.waiters = slices.Delete(q.waiters, at, at+1)
	q.bytes -= p.size
	p.queued = false
	return true
}

func (q *proposalQueue) drain() []*pendingProposal {
	waiters := q.waiters
	*q = proposalQueue{}
	for _, p := range waiters {
		p.queued = false
	}
	return waiters
}
