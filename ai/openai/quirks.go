package openai

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/ai"
)

// serverQuirks are a server's deviations from the Chat Completions API.
type serverQuirks struct {
	noTools          bool // rejects or ignores tools, so calls are emulated in text
	noStreams        bool // rejects streaming, or corrupts streamed tool calls
	noExtras         bool // rejects its own vendor-specific fields in requests
	noReasoning      bool // accepts tools only if reasoning_effort is "none"
	completionTokens bool // requires max_completion_tokens instead of max_tokens
}

// A variant is one way to send a request.
type variant struct {
	quirks serverQuirks
	limit  int // of the reply's tokens; 0 for none
}

func (v variant) withHalfLimit() variant {
	v.limit = max(v.limit/2, minReplyLimit)
	return v
}

const reasoningEffort = "reasoning_effort"

// workaround returns the variant that the reply, or the parameter that the error names,
// calls for. It returns t.variant if there is none.
func (t *chatCompletionAttempt) workaround() variant {
	v, e := t.variant, t.rejection
	switch {
	case t.malformed:
		v.quirks.noStreams = true
	case t.ignoredTools:
		v.quirks.noTools = true
	case !e.blamesRequest():
	case e.blamesLimitValue() && v.limit > minReplyLimit:
		return v.withHalfLimit()
	case e.param == "max_tokens":
		v.quirks.completionTokens = true
	case e.param == reasoningEffort && !v.quirks.noReasoning && len(t.request.Tools) > 0 && t.extraBody[reasoningEffort] == nil:
		v.quirks.noReasoning = true
	case e.param == reasoningEffort && len(t.request.Tools) > 0, strings.HasPrefix(e.param, "tool"):
		v.quirks.noTools = true
	case strings.HasPrefix(e.param, "stream"):
		v.quirks.noStreams = true
	}
	return v
}

// probes returns the variants to try, in order, after a rejection that does not name the
// feature at fault. Many servers describe it only in prose.
//
// A rejected request costs no tokens, and the first accepted one is final. Variants that
// give up less therefore come first: lower limits, then each combination of features.
func (t *chatCompletionAttempt) probes() (list []variant) {
	e := t.rejection
	if e.param != "" && e.param != "model" && !strings.HasPrefix(e.param, "messages") {
		return nil
	}

	lowest := t.variant
	for e.mayBlameLimit() && lowest.limit > minReplyLimit {
		lowest = lowest.withHalfLimit()
		list = append(list, lowest)
	}
	for _, q := range t.reducedFeatures() {
		list = append(list, variant{q, t.limit})
		lowest.quirks = q
	}
	if lowest != t.variant && !slices.Contains(list, lowest) {
		list = append(list, lowest)
	}
	return list
}

// reducedFeatures returns every way to avoid some of the optional features that the
// request used, starting with those that avoid the fewest.
func (t *chatCompletionAttempt) reducedFeatures() (list []serverQuirks) {
	var q serverQuirks
	var used []*bool
	add := func(avoid *bool, applies bool) {
		if applies {
			used = append(used, avoid)
		}
	}
	hasResults := slices.ContainsFunc(t.request.Messages, func(m ai.Message) bool { return m.Role == ai.Result })
	add(&q.noExtras, t.sentExtras)
	add(&q.noStreams, !t.quirks.noStreams)
	add(&q.completionTokens, !t.quirks.completionTokens && t.limit > 0)
	add(&q.noTools, !t.quirks.noTools && (len(t.request.Tools) > 0 || hasResults))

	var subsets []uint // of used, as bit sets
	for set := uint(1); set < 1<<len(used); set++ {
		subsets = append(subsets, set)
	}
	slices.SortStableFunc(subsets, func(a, b uint) int { return cmp.Compare(bits.OnesCount(a), bits.OnesCount(b)) })
	for _, set := range subsets {
		q = t.quirks
		for i, avoid := range used {
			*avoid = set&(1<<i) != 0
		}
		list = append(list, q)
	}
	return list
}

// omitsTools reports whether a prompt's token count covers the messages but is too
// low to include the tools. llama.cpp drops them without an error if the model's
// chat template has no place for them.
func omitsTools(r *ai.Request, promptTokens int) bool {
	const maxBytesPerToken = 8
	var messages, tools int
	for _, m := range r.Messages {
		messages += len(m.Text)
	}
	for _, t := range r.Tools {
		tools += len(t.Name) + len(t.About) + len(t.Input)
	}
	// In a longer conversation, a low count may also mean truncation.
	return tools > messages && promptTokens > messages/maxBytesPerToken && promptTokens < (messages+tools)/maxBytesPerToken
}
