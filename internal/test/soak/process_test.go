//go:build unix

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// retention is the maximum age of finished runs.
const retention = time.Minute

type processArgs struct {
	ID, Dir    string
	Profiles   string // directory for heap and goroutine profiles
	Seed       uint64
	Release    release             // of the billing application, on the redeployed worker
	Bills      string              // file to which that worker appends each bill
	Customers  int                 // each has a schedule
	Raft, GRPC map[string]string   // addresses by node ID
	Proxies    map[string][]string // by process ID, the gRPC addresses behind its link
}

// A command is a request from the test to a process, which sends one [report] in reply.
type command string

const (
	awaitReady      command = "await ready"
	findLeader      command = "find leader"
	fillTables      command = "fill tables"
	addCustomers    command = "add customers"
	checkCustomers  command = "check customers"
	startLoad       command = "start load"
	takeSample      command = "take sample"
	continueBadJobs command = "continue bad jobs"
	finishBadJobs   command = "finish bad jobs"
	startBilling    command = "start billing" // under the next release
	pollBilling     command = "poll billing"
	awaitBilling    command = "await billing"
	checkBills      command = "check bills"
	stopLoad        command = "stop load" // also waits for the process's acknowledged runs
	awaitIdle       command = "await idle"
	shutDown        command = "shut down" // the process exits instead of replying
)

// A report is the reply to a command or, at any time, a problem that fails the test.
type report struct {
	Problem string
	Sample  sample
	Leader  string
	Active  bool // an episode of bad jobs or a round of billing is in progress
}

// A process is a node, a site or a remote worker, as seen from the inside.
type process struct {
	processArgs
	parent *harness.ParentProcessConn
	rnd    *rand.Rand // for the goroutine that executes commands

	client client
	node   *scheduler.Scheduler // nil on a worker
	health func() error

	load      *load
	billing   *billing
	episode   []scheduler.RunID // the unchecked runs of the current episode of bad jobs
	samples   int
	loadedCPU time.Duration // CPU time before the load started
	healthy   time.Time     // when a sample last found the process healthy

	mu       sync.Mutex
	counts   map[string]int
	problems int
}

// A client has the methods common to nodes and remote clients.
type client interface {
	scheduler.Client
	EnqueueEach(ctx context.Context, calls []scheduler.Call) ([]scheduler.EnqueueResult, error)
	Reschedule(ctx context.Context, id scheduler.RunID, opts ...scheduler.RunOption) error
}

// runProcess is the main function of every process.
func runProcess(parent *harness.ParentProcessConn) error {
	runtime.MemProfileRate = 32 << 10 // resolves leaks of the size that fails the test
	shrinkOptionCaches()
	p := &process{parent: parent, counts: make(map[string]int)}
	if err := parent.Parse(&p.processArgs); err != nil {
		return err
	}
	p.rnd = rand.New(rand.NewPCG(p.Seed, 0))

	setUp := p.setUpWorker
	if slices.Contains(nodeIDs, p.ID) {
		setUp = p.setUpNode
	}
	if p.ID == lostSite {
		setUp = p.setUpSite
	}
	logger := slog.New(logWatcher{slog.NewTextHandler(os.Stderr, nil), p})
	opts := append(badJobHandlers(p.ID), scheduler.WithLogger(logger))
	if p.ID != faultyWorker {
		opts = slices.Concat(opts, handlers(p.rnd), drawWorker(p.rnd, p.ID))
		opts = append(opts, scheduler.WithFunc(digestJob, p.sendDigest))
	}
	if p.ID == cutWorker {
		opts = append(opts, scheduler.WithFunc(paymentJob, pay))
	}
	if p.ID == deployedWorker {
		opts = append(opts, p.Release.options(p.recordBill)...)
	}
	run, err := setUp(opts)
	if err != nil {
		return err
	}

	ctx, stop := context.WithCancel(context.Background())
	go func() { // the process exits when run returns
		defer stop()
		for c := command(""); parent.Receive(&c) && c != shutDown; {
			parent.Report(p.execute(ctx, c))
		}
	}()
	if err := run(ctx); err != nil || ctx.Err() != nil {
		return err
	}
	return errors.New("stopped by itself")
}

func (p *process) setUpNode(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	// The timeouts suit a machine that is busy with other tests.
	member := cluster.Config{
		ID: p.ID, Bind: p.Raft[p.ID], Secret: "shared by the nodes of the soak test",
		Heartbeat: 2 * time.Second, Election: 2 * time.Second, Lease: 2 * time.Second,
	}
	for _, id := range nodeIDs {
		member.Peers = append(member.Peers, cluster.Peer{ID: id, Address: p.Raft[id]})
	}
	s, err := scheduler.New(append(slices.Concat(opts, shortLog()),
		internals.Override(bridge.TestOverrides{Clock: drawClock(p.rnd, nodeClockError)}),
		scheduler.WithDataDir(p.Dir), scheduler.WithCluster(member),
		scheduler.WithTasks(fatalJob.Name(), hungJob.Name(), neighborJob.Name(), paymentJob.Name()),
		scheduler.WithQueue(faultyQueue, scheduler.Queue{}),
		scheduler.WithRetention(scheduler.Retention{MaxAge: retention}),
		scheduler.WithRunCache(pick(p.rnd, 4<<10, 64<<10, 1<<20)),
	)...)
	if err != nil {
		return nil, err
	}
	p.setNode(s)

	listener, err := net.Listen("tcp", p.GRPC[p.ID])
	if err != nil {
		return nil, err
	}
	server := grpc.NewServer()
	remote.Register(server, s, remote.AcceptSites(""))
	go func() { p.fail("gRPC server stopped: %v", server.Serve(listener)) }() // serves until the process exits
	return s.Run, nil
}

func (p *process) setNode(s *scheduler.Scheduler) {
	p.client, p.node, p.billing = s, s, newBilling(p)
	p.health = func() error {
		if h := s.Health(context.Background()); !h.OK {
			return fmt.Errorf("%s: %q", h.Role, h.Reasons)
		}
		return nil
	}
}

func (p *process) setUpWorker(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	cfg := remote.Config{Name: p.ID, Dir: pick(p.rnd, "", p.Dir), Patience: pick(p.rnd, 10*time.Second, time.Minute)}
	if p.ID == faultyWorker { // each of its crashes takes this long to be noticed
		cfg.Patience = 10 * time.Second
	}
	for _, i := range p.rnd.Perm(len(nodeIDs)) {
		cfg.Addresses = append(cfg.Addresses, p.GRPC[nodeIDs[i]])
	}
	if p.ID == cutWorker { // the default patience must cover its outages
		cfg.Addresses, cfg.Patience = p.Proxies[p.ID], 0
	}
	w, err := remote.NewWorker(cfg, opts...)
	if err != nil {
		return nil, err
	}
	p.client, p.health = w.Client(), w.Health
	return w.Run, nil
}

func (p *process) execute(ctx context.Context, c command) (r report) {
	var err error
	switch c {
	case awaitReady:
		err = eventually(ctx, p.health)
	case findLeader:
		err = eventually(ctx, func() error {
			r.Leader = p.node.Health(ctx).Leader
			if r.Leader == "" {
				return scheduler.ErrNoLeader
			}
			return nil
		})
	case fillTables:
		err = fillBoundedTables(ctx, p.node)
	case addCustomers:
		err = p.addCustomers(ctx)
	case checkCustomers:
		err = p.checkCustomers(ctx)
	case startLoad:
		p.loadedCPU, p.healthy = cpuTime(), time.Now()
		p.load = newLoad(p)
		p.load.start(ctx)
	case takeSample:
		r.Sample, err = p.sample(ctx)
	case continueBadJobs, finishBadJobs:
		r.Active, err = p.advanceEpisode(ctx, c == continueBadJobs)
	case startBilling:
		p.billing.startRound(ctx)
	case pollBilling:
		r.Active = p.billing.active.Load()
	case awaitBilling:
		p.billing.round.Wait()
	case checkBills:
		err = p.billing.check()
	case stopLoad:
		p.load.stop(ctx)
	case awaitIdle:
		err = awaitNoLiveRuns(ctx, p.node)
	case shutDown:
	}
	if err != nil {
		p.fail("%s: %v", c, err)
	}
	return r
}

func (p *process) sample(ctx context.Context) (sample, error) {
	s, err := measure()
	p.samples++
	if p.samples%samplesPerProfile == 0 {
		err = errors.Join(err, writeProfiles(filepath.Join(p.Profiles, fmt.Sprintf("%s-%03d", p.ID, p.samples))))
	}
	s.CPU -= p.loadedCPU
	s.Finished = int(p.load.runs.finished.Load())

	// An election or a slow disk may briefly make a process unhealthy.
	if problem := p.health(); problem == nil {
		p.healthy = time.Now()
	} else if time.Since(p.healthy) > 90*time.Second {
		p.fail("unhealthy since %s: %v", p.healthy.Format(time.TimeOnly), problem)
	}

	if p.node != nil {
		h := p.node.Health(ctx)
		s.Leader = h.Leader == p.ID
		if missesObjective(h, transferTask.Name()) {
			p.fail("a healthy task missed its objective: %q", h.Reasons)
		}
		for _, reason := range h.Reasons {
			p.count("health reason: " + withoutNumbers(reason))
		}
		stats, statsErr := p.node.Stats(ctx)
		s.Live, err = stats.Live, errors.Join(err, statsErr)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	s.Counts = maps.Clone(p.counts)
	return s, err
}

// count adds one to a total that the test prints at its end.
func (p *process) count(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.counts[name]++
}

// fail fails the test, which continues. Only the first problems are reported.
func (p *process) fail(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.problems++; p.problems <= 20 {
		p.parent.Report(report{Problem: fmt.Sprintf(format, args...)})
	}
}

// A logWatcher fails the test on unexpected errors in the log, such as a halted node
// or a rebuilt dispatcher, and counts the warnings.
type logWatcher struct {
	slog.Handler
	p *process
}

// plannedFailures are the messages about the failures that the handlers cause on purpose.
var plannedFailures = []string{"attempt failed", "run failed permanently"}

// lateResult is logged when a run that cannot be repeated is canceled or times out while its
// result is undelivered, which the mix causes. [process.checkPayment] covers runs that are not.
const lateResult = "late result needs an operator; it is kept with its run"

func (w logWatcher) Handle(ctx context.Context, r slog.Record) error {
	switch {
	case slices.Contains(plannedFailures, r.Message):
		return nil
	case r.Message == lateResult:
		w.p.count("late results")
	case r.Level >= slog.LevelError:
		text := r.Message
		r.Attrs(func(a slog.Attr) bool {
			text += " " + a.String()
			return true
		})
		w.p.fail("logged an error: %s", text)
	case r.Level >= slog.LevelWarn:
		w.p.count("warning: " + r.Message)
	}
	return w.Handler.Handle(ctx, r)
}

func (w logWatcher) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logWatcher{w.Handler.WithAttrs(attrs), w.p}
}

func (w logWatcher) WithGroup(name string) slog.Handler {
	return logWatcher{w.Handler.WithGroup(name), w.p}
}

// withoutNumbers drops the words that contain a digit, so that similar messages are equal.
func withoutNumbers(text string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(text), func(word string) bool {
		return strings.ContainsFunc(word, unicode.IsDigit)
	}), " ")
}

// eventually calls f until it succeeds, and returns its last error after [patience].
func eventually(ctx context.Context, f func() error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		if err := f(); err == nil || harness.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}
