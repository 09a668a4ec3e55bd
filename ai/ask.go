package ai

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// A Question is the input of [Advisor.Ask].
type Question struct {
	Text   string
	Run    scheduler.RunID // instead of Text: explain this run's failure; cached per cause for 30 days
	By     string          // the user's name, recorded on resulting proposals
	Right  Right           // [Read] or [Propose]; higher rights are capped at Propose
	Tenant string          // see [Caller]
	Before []Turn          // earlier turns, oldest first; used only with Text
}

// A Turn is an earlier question to the advisor and its answer.
type Turn struct {
	Question string `json:"question"`
	Answer   string `json:"answer"`
}

// A Step is one event in answering a question. The last step is the answer.
type Step struct {
	Kind     string          `json:"kind"`              // text (a streamed chunk), call, result, note or answer
	Text     string          `json:"text,omitzero"`     // for text, note and answer
	Tool     string          `json:"tool,omitzero"`     // for call and result
	Data     json.RawMessage `json:"data,omitempty"`    // a call's input, or a result as sent to the model
	Proposal string          `json:"proposal,omitzero"` // for result: ID of the proposal created
	Doubts   []string        `json:"doubts,omitempty"`  // for answer: quotes and IDs found in no tool result
	Tokens   int             `json:"tokens,omitzero"`   // for answer: total tokens used

	// Truncated marks an answer that was cut off by a token limit.
	Truncated bool `json:"truncated,omitzero"`
}

// llmAssistant runs model conversations within the token and concurrency budget.
type llmAssistant struct {
	sched    *scheduler.Scheduler
	cfg      *Config
	log      *slog.Logger
	redact   *redactor
	analyzer *ruleBasedAnalyzer
	reports  *reportBuilder
	tools    *toolset
	answers  *answerCache

	spent    *records.Space[int] // tokens by UTC day
	inFlight chan struct{}       // semaphore for [Budget.AtOnce]
}

func (as *llmAssistant) ask(ctx context.Context, q Question) iter.Seq2[Step, error] {
	return func(yield func(Step, error) bool) {
		if as.cfg.Model == nil {
			yield(Step{}, ErrNoModel)
			return
		}

		// A cached explanation costs no budget.
		ctx, key := ctx, ""
		if q.Text == "" && !q.Run.IsZero() {
			var err error
			if key, err = as.failureQuestion(ctx, &q); err != nil {
				yield(Step{}, fmt.Errorf("ai: ask: %w", err))
				return
			}
			if known, is := as.answers.get(ctx, key); is {
				yield(known, nil)
				return
			}
			ctx = context.WithValue(ctx, sharedAnswerKey{}, true)
		}

		if q.By == "" || strings.TrimSpace(q.Text) == "" {
			yield(Step{}, fmt.Errorf("ai: ask: Text and By are required: %w", scheduler.ErrInvalid))
			return
		}
		select {
		case as.inFlight <- struct{}{}:
			defer func() { <-as.inFlight }()
		default:
			yield(Step{}, fmt.Errorf("ai: ask: %d questions are already in progress: %w", cap(as.inFlight), ErrBudget))
			return
		}

		today := time.Now().UTC().Format(time.DateOnly) // the refund goes to the same day, even after midnight
		if err := as.spend(ctx, today, as.cfg.Budget.Tokens); err != nil {
			yield(Step{}, fmt.Errorf("ai: ask: %w", err))
			return
		}

		t := as.newConversation(q, func(s Step) bool { return yield(s, nil) })
		defer func() { // refund the unused reservation
			ctx, cancel := detach(ctx)
			defer cancel()
			if err := as.spend(ctx, today, t.tokens-as.cfg.Budget.Tokens); err != nil && !errors.Is(err, ErrBudget) {
				as.log.WarnContext(ctx, "failed to return unused model tokens to the budget", slog.Any(keyError, err))
			}
		}()
		if t.run(ctx); key != "" && t.answered.Text != "" && !t.answered.Truncated {
			ctx, cancel := detach(ctx)
			defer cancel()
			as.answers.put(ctx, key, t.answered)
		}
	}
}

// spend adds model tokens to a day's usage. A negative count is a refund.
func (as *llmAssistant) spend(ctx context.Context, day string, tokens int) error {
	for {
		r, err := as.spent.Get(ctx, day)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return err
		}
		if tokens > 0 && r.Value+tokens > as.cfg.Budget.Daily {
			return fmt.Errorf("%d of the %d tokens in the daily budget for %s are spent or reserved for questions in progress: %w", r.Value, as.cfg.Budget.Daily, day, ErrBudget)
		}
		_, err = as.spent.Put(ctx, day, max(r.Value+tokens, 0), r.Version)
		if !errors.Is(err, scheduler.ErrConflict) || ctx.Err() != nil {
			return err
		}
	}
}

// fallbackAnswer answers a question from the analysis rules alone, without a model.
func (as *llmAssistant) fallbackAnswer(ctx context.Context, c Caller, about Subject) string {
	if c.Tenant != "" {
		return "The model is unavailable, and the built-in analysis requires access to all tenants. Try again later."
	}
	if r, err := as.reports.build(ctx, about); about != (Subject{}) && err == nil {
		return as.redact.clean(r.Text)
	}
	found, warning, err := as.analyzer.partialFindings(ctx)
	if err != nil {
		return "Analysis failed: " + as.redact.clean(err.Error())
	}
	if len(found) == 0 && warning == "" {
		return "The built-in checks found no problems."
	}
	var b strings.Builder
	grouped := groupFindings(found)
	for _, f := range grouped[:min(len(grouped), 5)] {
		subject := f.Schedule + f.Task
		if f.Schedules > 0 {
			subject = fmt.Sprintf("%s and %s more schedules", f.Schedule, formatCount(f.Schedules-1))
		}
		fmt.Fprintf(&b, "%s: %s: %s.\n", f.Severity, subject, f.Text)
	}
	if warning != "" {
		fmt.Fprintf(&b, "note: %s.\n", warning)
	}
	return b.String()
}

// failureQuestion sets q's text to ask why q.Run failed, and returns the cache key
// for the answer. The key includes the tenant, because an answer may quote run logs.
func (as *llmAssistant) failureQuestion(ctx context.Context, q *Question) (key string, err error) {
	r, err := as.sched.Get(ctx, q.Run)
	if err == nil && q.Tenant != "" && r.Tenant != q.Tenant {
		err = fmt.Errorf("run %v: %w", q.Run, scheduler.ErrNotFound)
	}
	if err != nil {
		return "", err
	}
	if r.Cause() == "" {
		return "", fmt.Errorf("run %v has not failed: %w", q.Run, scheduler.ErrInvalid)
	}
	q.Before = nil // the answer is shared, so one user's history must not influence it
	q.Text = fmt.Sprintf("Why did run %v of task %s fail, and how can it be fixed?", q.Run, r.Task)
	sum := sha256.Sum256([]byte(q.Tenant + "\x00" + r.Cause()))
	return hex.EncodeToString(sum[:16]), nil
}
