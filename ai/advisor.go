package ai

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

// Config is what an advisor may do. The zero Config has no model.
type Config struct {
	// Model answers questions. Default: none, and [Advisor.Ask] returns [ErrNoModel].
	Model Model

	// Window is how many tokens the model reads at a time. Default: 8,192.
	Window int

	// Budget bounds what questions cost.
	Budget Budget

	// Every is the time between two looks of [Advisor.Run]. Default: ten minutes.
	Every time.Duration

	// Approve decides which proposals of rules need no person. Proposals of models and of other people always do. At most five an
	// hour are approved so. Default: none.
	Approve func(ctx context.Context, p Proposal) bool

	// ReviewURL returns the address of the page where a person looks at a proposal, for answers to agents. Default: none.
	ReviewURL func(id string) string

	// Payloads lets tools show inputs and results of runs. Default: they do not leave the scheduler.
	Payloads bool

	// Redact takes out of a text what must not leave the scheduler, after keys, passwords and mail addresses have been taken out.
	Redact func(text string) string

	// Logger gets a line for each decision about a proposal, and for each rule that fails. Default: [slog.Default].
	Logger *slog.Logger
}

// Errors of the advisor. It also has those of package scheduler.
var (
	ErrNoModel = errors.New("no model is configured")
	ErrBudget  = errors.New("the budget for questions is used up") // of a day, or too many are asked at once

	ErrDigest = errors.New("this is not what was shown") // the digest is of another proposal
	ErrStale  = errors.New("the schedule has changed")   // since the proposal was made
)

// Keys of log lines.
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

// An Advisor reads a scheduler. [New] makes one. It is safe for concurrent use.
type Advisor struct {
	s         *scheduler.Scheduler
	cfg       Config
	hours     *memory[hour]
	days      *memory[day]
	proposals *records.Space[Proposal]
	spent     *records.Space[int] // tokens, by day
	answers   *records.Space[explained]
	asking    chan struct{}     // has an element for each question that is being answered
	last      chan look         // has what the rules have found last, unless they look just now
	budget    *cpubudget.Budget // of time

	mu        sync.Mutex
	resting   map[string]time.Time // guarded by mu: rules that have panicked, and until when they rest
	skipping  map[string]bool      // guarded by mu: schedules that have skipped ticks lately
	suggested time.Time            // guarded by mu: when the rules have last made proposals
}

// New returns the advisor of a scheduler, which may be started later. It starts nothing.
//
// Errors: [scheduler.ErrInvalid].
func New(s *scheduler.Scheduler, c Config) (*Advisor, error) {
	b := &c.Budget
	if s == nil || min(int(c.Every), c.Window, b.Rounds, b.Tokens, int(b.Time), b.Daily, b.AtOnce) < 0 {
		return nil, fmt.Errorf("ai: want a scheduler, and no number below zero: %w", scheduler.ErrInvalid)
	}
	c.Every, c.Window = cmp.Or(c.Every, 10*time.Minute), cmp.Or(c.Window, 8192)
	b.Rounds, b.Tokens, b.Time = cmp.Or(b.Rounds, 10), cmp.Or(b.Tokens, 60_000), cmp.Or(b.Time, 2*time.Minute)
	b.Daily, b.AtOnce = cmp.Or(b.Daily, 1_000_000), cmp.Or(b.AtOnce, 2)
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	a := &Advisor{
		s: s, cfg: c, proposals: records.Open[Proposal](s, "advisor.proposals"), spent: records.Open[int](s, "advisor.tokens"),
		answers: records.Open[explained](s, "advisor.answers"),
		asking:  make(chan struct{}, b.AtOnce), last: make(chan look, 1), budget: newBudget(), resting: make(map[string]time.Time),
		skipping: make(map[string]bool),
	}
	a.last <- look{}
	a.hours = newMemory(s, "advisor.hours", hoursKept, 0, a.readHour)
	a.days = newMemory(s, "advisor.days", daysKept, settled, a.readDay)
	return a, nil
}

// Run looks at the scheduler every ten minutes until ctx ends, with half a percent of a processor at most: it remembers what the
// history will forget, has the rules make proposals, and watches what was changed. Run it on each node: only the one that leads works.
//
// Without Run there are findings and proposals too, as far as the history reaches back. But nobody watches what was changed.
func (a *Advisor) Run(ctx context.Context) error {
	next := time.NewTicker(a.cfg.Every)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-next.C:
		}
		if a.s.Health(ctx).Role != "leader" {
			continue
		}
		if err := a.look(ctx); err != nil && ctx.Err() == nil {
			a.cfg.Logger.WarnContext(ctx, "the advisor could not look at everything", slog.Any(keyError, err))
		}
	}
}

// look is what the leader's advisor does every ten minutes.
func (a *Advisor) look(ctx context.Context) error {
	ctx, now := a.calmly(ctx), time.Now()
	return errors.Join(
		a.watch(ctx, now),
		a.remember(ctx, now),
		a.suggest(ctx, now),
		a.tidy(ctx, now),
		a.forgetAnswers(ctx, now),
	)
}

// outlive returns a context for what has to be written down though the one who asked may have gone. It ends soon: without a leader nothing is written.
func outlive(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
}

// schedule returns a schedule as it is. Errors: [scheduler.ErrNotFound].
func (a *Advisor) schedule(ctx context.Context, id string) (scheduler.Schedule, error) {
	for sc, err := range a.s.Schedules(ctx, id) {
		return sc, err
	}
	return scheduler.Schedule{}, fmt.Errorf("schedule %q: %w", id, scheduler.ErrNotFound)
}
