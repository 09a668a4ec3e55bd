package console

import (
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/redact"
)

func maskText(text string) string { return redact.Text(text) }

// maskHealth masks the secrets in h's reasons, which may quote the errors of handlers.
func maskHealth(h scheduler.Health) scheduler.Health {
	h.Reasons, h.Problems = slices.Clone(h.Reasons), slices.Clone(h.Problems)
	kinds := make(map[string]string) // by reason
	for i, p := range h.Problems {
		kinds[p.Reason] = p.Kind
		h.Problems[i].Reason = alerting.MaskProblem(p.Kind, p.Reason)
	}
	for i, reason := range h.Reasons {
		h.Reasons[i] = alerting.MaskProblem(kinds[reason], reason)
	}
	return h
}
