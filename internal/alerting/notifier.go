package alerting

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/records"
)

const keyError = "error"

const (
	// DefaultDelay is the default of [Notifier].Delay.
	DefaultDelay = 30 * time.Second

	// runDetailsTimeout allows for two reads of a log while a node is unreachable.
	runDetailsTimeout = 5 * time.Second

	// The pause between checks grows with their cost, within these limits.
	minCheckInterval = 10 * time.Second
	maxCheckInterval = 20 * time.Second

	// takeoverDelay lets the previous leader finish and record its last request.
	takeoverDelay = notify.SendTimeout

	// A process that has just started may be in a crash loop, so for startupPeriod it
	// also looks for urgent alerts between the checks.
	startupPeriod   = time.Minute
	startupInterval = 200 * time.Millisecond
)

// A Notifier sends alerts from this node to one webhook, or by mail.
type Notifier struct {
	Scheduler  *scheduler.Scheduler
	Workload   Workload
	ID         string             // distinguishes receivers without revealing their URLs
	Failing    *health.Definition // reports a failed delivery
	NewSender  func() Sender
	Recipients func(context.Context, Alert) ([]string, error) // nil for a webhook
	PlainText  bool                                           // people read the messages, not a program

	// KeepsState gives incidents the labels that a receiver needs to track them.
	// NewRefresher is set if that receiver may also lose them.
	KeepsState   bool
	NewRefresher func() Refresher

	// These are as in console.Webhook.
	Source, ConsoleURL string
	Delay              time.Duration
	Filter             func(Alert) bool
	OmitOutput         bool

	evaluator *Evaluator
	testClock *timeskip.Clock // nil outside of schedulertest.RealIO
}

// A Sender sends msg once. Each attempt to send it has the same key.
type Sender func(ctx context.Context, to, key string, msg *Notification) error

// An alertSource provides alerts and the storage for their delivery status.
type alertSource struct {
	store   notify.IncidentStore[Alert]
	legacy  notify.IncidentStore[Alert] // where earlier releases keep incidents; may be nil
	merger  *symptomMerger              // may be nil
	observe func(context.Context, *Input) (notify.ActiveProblems[Alert], error)
	urgent  func() map[string]Alert // alerts to send at once, by key; it is cheap; may be nil
	filter  func(Alert) bool        // nil if observe applies it

	identify func(string, *notify.Incident[Alert]) // see [notify.IncidentTracker]; may be nil

	// tenure reports whether this node is responsible for sending these alerts, and whether it has
	// been responsible for long enough to evaluate all of them.
	tenure func(context.Context) (responsible, settled bool)
}

// Run sends alerts until ctx is done. Cluster alerts and this node's own alerts use
// separate goroutines, because recording a cluster alert blocks without a quorum.
func (n *Notifier) Run(ctx context.Context) {
	if !internals.Node(n.Scheduler).BecomesOwner(ctx) {
		return
	}

	n.testClock = timeskip.From(ctx)
	evaluator := NewEvaluator(n.Scheduler, n.Workload)
	evaluator.filter, n.evaluator = n.Filter, evaluator
	evaluator.recurrences = &recurrenceLog{replica: internals.Node(n.Scheduler).Replica, receiver: n.ID}
	space := "console.webhook." + n.ID
	cluster := alertSource{store: records.Open[notify.Incident[Alert]](n.Scheduler, space), observe: evaluator.ObserveCluster, urgent: evaluator.urgentAlerts, tenure: n.leadership}
	if n.Recipients != nil { // an earlier release would resolve the incidents of single recipients
		cluster.legacy = cluster.store
		cluster.store = records.Open[notify.Incident[Alert]](n.Scheduler, space+".recipients")
	}
	evaluator.incidents = cluster.store
	if n.PlainText {
		cluster.merger = &symptomMerger{incidents: cluster.store, recipients: n.Recipients, reported: make(map[string]time.Time)}
	}
	memory := notify.MemoryStore[Alert]{}
	own := alertSource{store: memory, observe: evaluator.observeReadiness, filter: n.Filter, tenure: func(context.Context) (_, _ bool) { return true, true }}
	if n.KeepsState {
		cluster.identify, own = n.addLabels, n.withLastingIdentity(own, memory)
	}

	var wg sync.WaitGroup
	wg.Go(func() { n.watch(ctx, cluster) })
	wg.Go(func() { n.watch(ctx, own) })
	wg.Wait()
}

func (n *Notifier) leadership(ctx context.Context) (leads, settled bool) {
	h := n.Scheduler.Health(ctx)
	leads = h.OK && h.Role == "leader"
	// Abs tolerates a clock that was set back since the election.
	return leads, leads && !h.LeaderSince.IsZero() && n.testClock.Since(h.LeaderSince).Abs() >= takeoverDelay
}

func (n *Notifier) watch(ctx context.Context, source alertSource) {
	// A request in flight at shutdown gets a moment to finish and be recorded.
	deliveryCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { clock.Sleep(deliveryCtx, time.Second); cancel() })
	defer stop()

	sender := n.NewSender()
	tracker := &notify.IncidentTracker[Alert]{Store: source.store, Legacy: source.legacy, Delay: n.Delay, Recipients: n.Recipients, Identify: source.identify}
	tracker.Send = func(ctx context.Context, incident notify.Incident[Alert]) error {
		if err := source.checkTenure(ctx); err != nil {
			return err
		}
		_ = n.evaluator.recurrences.add(ctx, &incident) // at worst, a suggestion comes later
		return n.send(ctx, sender, incident)
	}
	if n.NewRefresher != nil {
		tracker.Refresh = n.newRefresh(source.checkTenure)
	}

	var problems atomic.Pointer[[]health.Problem]
	problems.Store(new([]health.Problem))
	removeCheck := internals.Node(n.Scheduler).AddHealthCheck(func() []health.Problem { return *problems.Load() })
	defer removeCheck()

	poller := n.testClock.NewPoller("a webhook")
	defer poller.Stop()

	var lastWarning time.Time
	started := n.testClock.Now()
	for nextCheck := started.Add(minCheckInterval); poller.Sleep(ctx, source.pause(n.testClock.Now(), started, nextCheck)); {
		checkDue := !n.testClock.Now().Before(nextCheck)
		responsible, settled := source.tenure(ctx)
		if checkDue {
			nextCheck = n.testClock.Now().Add(minCheckInterval)
		}
		if !responsible {
			tracker.Reset()
			problems.Store(new([]health.Problem))
			continue
		}

		var urgent map[string]Alert
		if source.urgent != nil {
			urgent = source.urgent()
		}
		err := tracker.OpenNow(ctx, urgent)
		switch {
		case checkDue && settled:
			pause, checkErr := n.check(ctx, source, tracker)
			err = errors.Join(err, checkErr, tracker.Deliver(deliveryCtx))
			nextCheck = n.testClock.Now().Add(pause)
		case len(urgent) > 0 && (checkDue || len(tracker.Failures()) == 0): // failures are retried at the usual pace
			err = errors.Join(err, tracker.Deliver(deliveryCtx))
		}

		problems.Store(new(n.describeFailures(tracker.Failures())))
		if err != nil && ctx.Err() == nil && n.testClock.Since(lastWarning) >= 5*time.Minute {
			lastWarning = n.testClock.Now()
			internals.Node(n.Scheduler).Logger().WarnContext(ctx, "notification failed; retrying", slog.Any(keyError, err))
		}
	}
}

// checkTenure returns an error unless this node may send the alerts of s.
func (s *alertSource) checkTenure(ctx context.Context) error {
	if responsible, _ := s.tenure(ctx); !responsible {
		return fmt.Errorf("this node is no longer the leader, so %w", notify.ErrPaused)
	}
	return nil
}

// pause returns the time to sleep before the next poll, for a watcher that began at started.
func (s *alertSource) pause(now, started, nextCheck time.Time) time.Duration {
	if s.urgent != nil && now.Sub(started) < startupPeriod {
		return min(nextCheck.Sub(now), startupInterval)
	}
	return nextCheck.Sub(now)
}

// check passes all alerts of source to tracker, and returns the pause until the next check.
func (n *Notifier) check(ctx context.Context, source alertSource, tracker *notify.IncidentTracker[Alert]) (pause time.Duration, err error) {
	started := n.testClock.Now()
	in := new(Input)
	active, err := source.observe(ctx, in)
	pause = min(max(10*n.testClock.Since(started), minCheckInterval), maxCheckInterval)
	if err != nil {
		return pause, err
	}
	if source.filter != nil {
		maps.DeleteFunc(active.Problems, func(_ string, a Alert) bool { return !source.filter(a) })
	}
	if source.merger != nil {
		if err := source.merger.merge(ctx, in, active.Problems); err != nil {
			return pause, err
		}
	}
	if err := tracker.Observe(ctx, active); err != nil {
		return pause, err
	}
	return pause, n.evaluator.updateOutages(ctx, in)
}

// describeFailures returns a health problem for the latest failed delivery. That problem raises an
// alert of its own. A failure to deliver that alert is ignored, or the alert would keep itself
// open.
func (n *Notifier) describeFailures(failures []notify.Failure[Alert]) []health.Problem {
	for _, f := range failures {
		if !f.Problem.problem().Is(n.Failing) {
			return []health.Problem{n.Failing.New(n.ID, f.Problem.Title, f.Err)}
		}
	}
	return nil
}

func (n *Notifier) send(ctx context.Context, send Sender, incident notify.Incident[Alert]) error {
	msg := n.newNotification(ctx, incident)
	key := msg.FirstKey()
	switch {
	case !incident.Resolved.IsZero():
		key = msg.ID + "-resolved"
	case incident.Repeats > 0:
		key += "-" + strconv.Itoa(incident.Repeats)
	}
	return send(ctx, incident.To, key, msg)
}

func (n *Notifier) newNotification(ctx context.Context, incident notify.Incident[Alert]) *Notification {
	msg := &Notification{
		ID: incident.ID, Status: "firing", Source: n.Source, ConsoleURL: n.ConsoleURL,
		FiredAt: incident.Opened, ResolvedAt: incident.Resolved, Alert: incident.Problem, Labels: incident.Labels,
	}
	commands, task := internals.Node(n.Scheduler).Commands(), msg.Alert.Values.Task
	msg.Alert.Text, msg.Alert.Proof = commands.MaskOutput(task, msg.Alert.Text), commands.MaskOutput(task, msg.Alert.Proof) // they may quote stderr
	if n.OmitOutput {
		msg.Alert.removeRunErrors()
	}
	run := msg.Alert.Values.Run
	if !run.IsZero() && n.ConsoleURL != "" && msg.Alert.Values.Site == "" {
		msg.RunURL, _ = url.JoinPath(n.ConsoleURL, "runs", run.String()) // empty if the URL is invalid
	}
	if !incident.Resolved.IsZero() {
		msg.Status = "resolved"
	} else if !n.OmitOutput {
		msg.addRunDetails(ctx, n.Scheduler, n.Workload)
	}
	return msg
}
