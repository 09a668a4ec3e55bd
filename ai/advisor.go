package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

// Errors returned by the advisor, in addition to those of package scheduler.
var (
	ErrNoModel = errors.New("no model is configured")
	ErrBudget  = errors.New("the daily token budget is spent, or too many questions are in progress")

	ErrDigest = errors.New("the digest in the request does not match the proposal's current content; review the proposal again")
	ErrStale  = errors.New("the proposal is stale because its schedule or queue has changed")
)

const (
	keyBy         = "by"
	keyError      = "error"
	keyProposal   = "proposal"
	keyRule       = "rule"
	keyScheduleID = "schedule_id"
	keyState      = "state"
	keyTool       = "tool"
	keyWhat       = "what"
)

// An Advisor analyzes a scheduler and proposes changes, such as a new queue limit;
// see [Proposal]. It is safe for concurrent use.
type Advisor struct {
	sched *scheduler.Scheduler
	cfg   *Config
	log   *slog.Logger

	budget     *cpubudget.Budget // for requests
	background *cpubudget.Budget // for cycles and analysis passes

	history   *statsHistory
	proposals *proposalStore
	analyzer  *ruleBasedAnalyzer
	reports   *reportBuilder
	planner   *proposalPlanner
	monitor   *regressionMonitor
	reviewer  *proposalReviewer
	suggester *fixSuggester
	tools     *toolset
	answers   *answerCache
	assistant *llmAssistant
	api       *httpAPI
}

// New returns an advisor for s, which need not be started yet. It starts no
// goroutines, and returns [scheduler.ErrInvalid] for an invalid configuration.
func New(s *scheduler.Scheduler, c Config) (*Advisor, error) {
	b := &c.Budget
	if s == nil || min(int(c.Every), c.Window, b.Rounds, b.Tokens, int(b.Time), b.Daily, b.AtOnce) < 0 {
		return nil, fmt.Errorf("ai: scheduler must not be nil and Config values must not be negative: %w", scheduler.ErrInvalid)
	}
	c.Every, c.Window = cmp.Or(c.Every, 10*time.Minute), cmp.Or(c.Window, 8192)
	b.Rounds, b.Tokens, b.Time = cmp.Or(b.Rounds, 10), cmp.Or(b.Tokens, 60_000), cmp.Or(b.Time, 2*time.Minute)
	b.Daily, b.AtOnce = cmp.Or(b.Daily, 1_000_000), cmp.Or(b.AtOnce, 2)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	return assemble(s, &c), nil
}

func assemble(s *scheduler.Scheduler, c *Config) *Advisor {
	a := &Advisor{sched: s, cfg: c, log: c.Logger, budget: newCPUBudget(300 * time.Millisecond), background: newCPUBudget(20 * time.Millisecond)}
	redact := &redactor{custom: c.Redact}
	reader := newConsoleReader(s)
	a.history = &statsHistory{sched: s}
	a.history.hours = newRollupStore(s, "advisor.hours", hourRetention, 0, a.history.computeHour)
	a.history.days = newRollupStore(s, "advisor.days", dayRetention, dayFinalAfter, a.history.computeDay)
	a.proposals = newProposalStore(s, c.Logger)
	a.analyzer = &ruleBasedAnalyzer{
		sched: s, log: c.Logger, budget: a.budget, passes: a.background, redact: redact,
		console: reader, history: a.history, proposals: a.proposals,
		last: make(chan analysisPassState, 1), disabledUntil: make(map[string]time.Time), skipping: make(map[string]bool),
	}
	a.analyzer.last <- analysisPassState{}
	a.reports = &reportBuilder{sched: s, budget: a.budget, redact: redact, history: a.history, analyzer: a.analyzer}

	a.planner = &proposalPlanner{sched: s, console: reader, budget: a.budget, redact: redact, proposals: a.proposals}
	applier := &proposalApplier{sched: s, redact: redact, console: reader, proposals: a.proposals}
	a.monitor = &regressionMonitor{sched: s, proposals: a.proposals, applier: applier}
	a.reviewer = &proposalReviewer{sched: s, budget: a.budget, redact: redact, proposals: a.proposals, applier: applier, monitor: a.monitor}
	a.suggester = &fixSuggester{cfg: c, proposals: a.proposals, analyzer: a.analyzer, planner: a.planner, reviewer: a.reviewer}

	a.tools = &toolset{
		sched: s, cfg: c, log: c.Logger, budget: a.budget, redact: redact, console: reader,
		history: a.history, proposals: a.proposals, analyzer: a.analyzer, planner: a.planner, reviewer: a.reviewer,
	}
	a.answers = &answerCache{log: c.Logger, records: records.Open[cachedAnswer](s, "advisor.answers")}
	a.assistant = &llmAssistant{
		sched: s, cfg: c, log: c.Logger, redact: redact, analyzer: a.analyzer,
		reports: a.reports, tools: a.tools, answers: a.answers,
		spent: records.Open[int](s, "advisor.tokens"), inFlight: make(chan struct{}, c.Budget.AtOnce),
	}
	a.api = &httpAPI{
		cfg: c, redact: redact, proposals: a.proposals, analyzer: a.analyzer, reports: a.reports,
		planner: a.planner, reviewer: a.reviewer, assistant: a.assistant,
	}
	return a
}

// Run does the advisor's background work every [Config.Every] until ctx is done:
//   - It stores run statistics, so that they outlast the runs' own history.
//   - It looks for known problems and suggests fixes, each as a [Proposal].
//   - It checks whether applied proposals have made things worse.
//
// Call it on every node; only the leader works, using at most 0.5% of a CPU core.
// To work on a non-voter instead, see [Config.OnObserver].
// Without Run, the advisor analyzes only retained runs and checks no applied proposals.
func (a *Advisor) Run(ctx context.Context) error {
	if a.isDedicated(ctx) {
		a.budget.Lift()
		a.background.Lift()
	}

	next := time.NewTicker(a.cfg.Every)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-next.C:
		}
		if !a.runsCycles(ctx) {
			continue
		}
		if err := a.runCycle(ctx); err != nil && ctx.Err() == nil {
			a.log.WarnContext(ctx, "advisor cycle failed", slog.Any(keyError, err))
		}
	}
}

// runsCycles reports whether this node should do the background work now.
func (a *Advisor) runsCycles(ctx context.Context) bool {
	if a.sched.Health(ctx).Role == "leader" {
		return true
	}

	// The read waits for the replica to catch up. One that lags would store incomplete statistics.
	ctx, cancel := context.WithTimeout(ctx, a.cfg.Every)
	defer cancel()
	return a.isDedicated(scheduler.Linearizable(ctx))
}

// isDedicated reports whether [Config.OnObserver] applies. It may wait for the node to start.
func (a *Advisor) isDedicated(ctx context.Context) bool {
	if !a.cfg.OnObserver {
		return false
	}
	select {
	case <-a.sched.Ready():
	case <-ctx.Done():
		return false
	}
	self := a.sched.Health(ctx).Node
	nodes, err := a.sched.Nodes(ctx)
	return err == nil && slices.ContainsFunc(nodes, func(n scheduler.Node) bool { return n.ID == self && n.Observer })
}

func (a *Advisor) runCycle(ctx context.Context) error {
	ctx, now := throttle(ctx, a.background), time.Now()
	return errors.Join(
		a.monitor.checkAll(ctx, now),
		a.history.persist(ctx, now),
		a.suggester.suggest(ctx, now),
		a.proposals.prune(ctx, now),
		a.answers.prune(ctx, now),
	)
}

// Findings returns the scheduler's current health problems and those that the analysis
// rules find. Observed faults and warnings come first, then those of the linter, then notes.
// The rules are throttled and can be slow on a busy cluster, so their result is cached
// for nine times the duration of the evaluation.
//
// If a rule fails, Findings returns its error along with the other rules' findings.
func (a *Advisor) Findings(ctx context.Context) (found []Finding, err error) {
	return a.analyzer.findings(ctx, a.analyzer.evaluate)
}

// Analyze reports the status, failures and findings of a run, task, schedule or queue.
// Unlike [Advisor.Findings], it waits at most five seconds for the analysis rules. It then
// uses their previous findings and adds the fact "missing", while the rules continue.
//
// It returns [scheduler.ErrInvalid] for an empty subject and
// [scheduler.ErrNotFound] for an unknown one.
func (a *Advisor) Analyze(ctx context.Context, s Subject) (r Report, err error) {
	return a.reports.build(ctx, s)
}

// Forecast predicts the hourly load in [from, to), excluding paused schedules.
//
// It returns [scheduler.ErrInvalid] if the range is empty, in the past or longer
// than two weeks, and the errors of [scheduler.Scheduler.Forecast].
func (a *Advisor) Forecast(ctx context.Context, from, to time.Time) ([]Load, error) {
	return a.analyzer.forecast(ctx, from, to, false)
}

// Propose validates a change, predicts its effect and stores it for review.
//
// For an existing schedule, only its timing and execution options may change, and an
// explicitly set execution option may at most be doubled or halved. A new schedule needs a
// known task and an input that its handler accepts, and starts paused.
//
// Propose simulates the change on last week's ticks, and rejects it
// if it would have skipped more ticks or terminated runs that succeeded.
//
// Propose returns [scheduler.ErrInvalid], [scheduler.ErrNotFound],
// [scheduler.ErrConflict] if the schedule is not at the draft's version, or
// [scheduler.ErrOverloaded] if 100 proposals of the author are open, or 500 in all.
func (a *Advisor) Propose(ctx context.Context, d Draft) (p Proposal, err error) {
	return a.planner.propose(ctx, d)
}

// Proposal returns the proposal with the given ID, or [scheduler.ErrNotFound].
func (a *Advisor) Proposal(ctx context.Context, id string) (Proposal, error) {
	return a.planner.review(ctx, Caller{}, id)
}

// Proposals yields the proposals in any of the given states, or all if none is
// given, newest first.
func (a *Advisor) Proposals(ctx context.Context, states ...State) iter.Seq2[Proposal, error] {
	return a.proposals.list(ctx, states...)
}

// Approve applies an open proposal. digest must be the [Proposal.Digest] that the
// reviewer saw. by names the approver, who cannot be the author.
//
// [Advisor.Run] then monitors the change for at least a day and reverts it if
// failures increase. It never reverts a change of timing other than the minute, zone or jitter.
//
// An [Action] with a filter changes only the previewed schedules that nobody has changed
// since. If Approve is interrupted, the proposal stays [Watched] until Run completes it.
//
// If the change would by now repeat or drop a tick, Approve adds that warning to the
// proposal and returns [ErrDigest], so that it is reviewed again.
//
// Approve returns [ErrDigest], [ErrStale] if the schedule's version has changed,
// [scheduler.ErrConflict] if the proposal is not open or the schedule has another
// monitored change or a canary, [scheduler.ErrInvalid], [scheduler.ErrNotFound], or
// the error from applying the change.
func (a *Advisor) Approve(ctx context.Context, id, digest, by string) (Proposal, error) {
	return a.reviewer.approve(ctx, id, digest, by, false)
}

// Try approves a change to run options, such as a timeout, as a canary: half of the
// schedule's runs use the new options until 20 of those finish. If too many fail,
// the scheduler discards the change, even if no advisor is running. Otherwise the
// change applies to all runs and is monitored as after [Advisor.Approve].
//
// Try returns the errors of Approve, and [scheduler.ErrInvalid] if
// [Proposal.MayTry] is false.
func (a *Advisor) Try(ctx context.Context, id, digest, by string) (Proposal, error) {
	return a.reviewer.approve(ctx, id, digest, by, true)
}

// Reject closes an open proposal. The advisor does not suggest the same change
// again for 30 days. Reject returns the same errors as [Advisor.Approve].
func (a *Advisor) Reject(ctx context.Context, id, by, why string) (Proposal, error) {
	return a.reviewer.reject(ctx, id, by, why)
}

// Withdraw closes an open proposal on behalf of its author, whose name and tenant by must have.
//
// It returns [scheduler.ErrInvalid] for another caller, [scheduler.ErrConflict] if the
// proposal is not open, or [scheduler.ErrNotFound].
func (a *Advisor) Withdraw(ctx context.Context, id string, by Caller) (Proposal, error) {
	return a.reviewer.withdraw(ctx, id, by)
}

// Revert undoes an applied change. It reverts a pause by filter, even an unfinished one, with
// [scheduler.Scheduler.UndoSchedules]. For two weeks after a resume by filter, it pauses the
// schedules that were resumed and have not changed since. No other [Action] can be reverted.
//
// It returns [ErrStale] if the schedule has changed again, [scheduler.ErrConflict]
// if the proposal was not applied or is already reverted, or [scheduler.ErrNotFound].
func (a *Advisor) Revert(ctx context.Context, id, by string) (Proposal, error) {
	return a.reviewer.revert(ctx, id, by)
}

// Ask answers a question with the language model, yielding its tool calls and then
// the answer. If the model fails, Ask answers from [Advisor.Findings] instead.
// Callers restricted to one tenant get no findings, which cover all tenants.
//
// An error is yielded in place of the first step: [ErrNoModel], [ErrBudget],
// [scheduler.ErrNotFound], [scheduler.ErrInvalid] if q.Text or q.By is missing or
// q.Run has not failed, or an error from reserving the token budget.
func (a *Advisor) Ask(ctx context.Context, q Question) iter.Seq2[Step, error] {
	return a.assistant.ask(ctx, q)
}

// Tools returns the tools that a caller may use.
func (a *Advisor) Tools(c Caller) []Tool { return toolsFor(c) }

// Call invokes a tool and returns its redacted result. Error messages are suitable
// for the calling model. A panic is returned as an error, so untrusted input cannot
// crash the application.
//
// Call returns [scheduler.ErrNotFound] if the tool is unavailable to the caller,
// [scheduler.ErrInvalid] for invalid input, or the tool's own error.
func (a *Advisor) Call(ctx context.Context, c Caller, name string, input json.RawMessage) (result json.RawMessage, err error) {
	return a.tools.call(ctx, c, name, input)
}

// Handler serves the advisor's JSON API, which the console uses. It calls who to
// identify each request's caller, and responds 403 if who returns an error.
//
//	GET  findings
//	GET  forecast?days=7
//	GET  analyze?task=…  (or schedule, queue, run)
//	GET  proposals?state=open, proposals/{id}
//	POST proposals/{id}/approve {"digest"}, …/try {"digest"}, …/reject {"why"}, …/revert, …/withdraw
//	POST ask {"text", "before"} or {"run"}
//
// To POST to a proposal, the caller needs [Decide], or [Propose] to withdraw. "digest" is the
// [Proposal]'s Digest. The try endpoint tests the change on some runs; see [Advisor.Try].
//
// The ask endpoint queries the language model; "before" is the conversation so far. Each
// [Step] of the answer is streamed as a server-sent event. Posting to ask?right=read
// forbids the model to propose changes, and the header "Escapement-Deny: read_audit" to
// read the audit log.
//
// Cross-origin writes and unknown parameters or fields are rejected.
func (a *Advisor) Handler(who func(r *http.Request) (Caller, error)) http.Handler {
	return a.api.handler(who)
}

// detach returns a context for a write that must survive the caller's cancellation.
// Its timeout prevents blocking while there is no leader.
func detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
}

func findSchedule(ctx context.Context, sched *scheduler.Scheduler, id string) (scheduler.Schedule, error) {
	for sc, err := range sched.Schedules(ctx, id) {
		return sc, err
	}
	return scheduler.Schedule{}, fmt.Errorf("schedule %q: %w", id, scheduler.ErrNotFound)
}
