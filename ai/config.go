package ai

import (
	"context"
	"log/slog"
	"time"
)

// Config configures an [Advisor]. The zero value uses only statistical rules.
type Config struct {
	// Model answers questions. If it is nil, [Advisor.Ask] returns [ErrNoModel].
	Model Model

	// Window is the model's context window in tokens. Default: 8,192.
	Window int

	// Budget limits the cost of questions.
	Budget Budget

	// Every is the interval between cycles of [Advisor.Run]. Default: ten minutes.
	Every time.Duration

	// OnObserver makes [Advisor.Run] also work if its node is an observer, for a cluster
	// whose voters have no advisor. Run then lifts the advisor's CPU limit. Set it on only
	// one observer, which should execute no runs.
	OnObserver bool

	// Approve, if set, can approve up to five rule-generated proposals per hour
	// automatically. Proposals from models and users always need a reviewer.
	Approve func(ctx context.Context, p Proposal) bool

	// ReviewURL, if set, returns the URL of a proposal's review page, which is
	// included in tool results.
	ReviewURL func(id string) string

	// Payloads lets tools return run inputs and results. By default they are omitted.
	Payloads bool

	// Redact, if set, removes additional sensitive text. It runs after keys,
	// passwords and email addresses are redacted.
	Redact func(text string) string

	// Logger records proposal decisions and rule failures. Default: [slog.Default].
	Logger *slog.Logger
}

// A Budget limits the model usage of [Advisor.Ask]. Zero fields take their defaults.
type Budget struct {
	Rounds int           // tool-calling rounds per question. Default: 10
	Tokens int           // per question. Default: 60,000
	Time   time.Duration // per question. Default: two minutes
	Daily  int           // cluster-wide tokens per UTC day. Default: 1,000,000
	AtOnce int           // concurrent questions per node. Default: 2
}
