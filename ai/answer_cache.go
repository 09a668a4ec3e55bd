package ai

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// A cachedAnswer is a model's explanation of a failure, shared by all runs with the
// same cause.
type cachedAnswer struct {
	Text   string    `json:"text"`
	Doubts []string  `json:"doubts,omitempty"`
	At     time.Time `json:"at"`
}

const answerTTL = 30 * 24 * time.Hour

// answerCache shares failure explanations across users and nodes.
type answerCache struct {
	log *slog.Logger

	records *records.Space[cachedAnswer]
}

func (ac *answerCache) get(ctx context.Context, key string) (step Step, known bool) {
	r, err := ac.records.Get(ctx, key)
	if err != nil || time.Since(r.Value.At) > answerTTL {
		return Step{}, false // treat errors as a cache miss
	}
	return Step{Kind: "answer", Text: r.Value.Text, Doubts: r.Value.Doubts}, true
}

func (ac *answerCache) put(ctx context.Context, key string, answer Step) {
	r, err := ac.records.Get(ctx, key)
	if err == nil || errors.Is(err, scheduler.ErrNotFound) {
		_, err = ac.records.Put(ctx, key, cachedAnswer{answer.Text, answer.Doubts, time.Now().UTC().Round(0)}, r.Version)
	}
	if err != nil && !errors.Is(err, scheduler.ErrConflict) {
		ac.log.WarnContext(ctx, "failed to cache the model's answer", slog.Any(keyError, err))
	}
}

func (ac *answerCache) prune(ctx context.Context, now time.Time) error {
	for r, err := range ac.records.All(ctx) {
		if err != nil {
			return err
		}
		if now.Sub(r.Value.At) <= answerTTL {
			continue
		}
		if err := ac.records.Delete(ctx, r.Key, r.Version); err != nil && !errors.Is(err, scheduler.ErrConflict) {
			return err
		}
	}
	return nil
}
