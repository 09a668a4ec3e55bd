package console

import (
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/redact"
)

func maskText(text string) string { return redact.Text(text) }

// maskProblem masks the text, or a part of the text, of a kind of health problem.
func maskProblem(kind, text string) string {
	if (health.Problem{Kind: kind}).Diagnostic() {
		return redact.Diagnostic(text)
	}
	return maskText(text)
}

// maskHealth masks the secrets in h's reasons, which may quote the errors of handlers.
func maskHealth(h scheduler.Health) scheduler.Health {
	h.Reasons, h.Problems = slices.Clone(h.Reasons), slices.Clone(h.Problems)
	kinds := make(map[string]string) // by reason
	for i, p := range h.Problems {
		kinds[p.Reason] = p.Kind
		h.Problems[i].Reason = maskProblem(p.Kind, p.Reason)
	}
	for i, reason := range h.Reasons {
		h.Reasons[i] = maskProblem(kinds[reason], reason)
	}
	return h
}
