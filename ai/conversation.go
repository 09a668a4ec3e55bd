package ai

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/overflow"
)

//go:embed prompt.txt
var prompt string

const (
	maxCalls      = 8 // per round
	maxResult     = 12 << 10
	maxRefits     = 4 // per question: retries of requests that exceeded the context window
	answerNow     = "Answer now, using the tool results so far. No more tool calls are available."
	readyToAnswer = "I am ready to answer."

	// reasoningTokens is the higher token limit for replies from a model that spent
	// the default limit on reasoning without producing any output.
	reasoningTokens = 25_000
)

var errTokenLimit = errors.New("the model reached its token limit before answering; increase Config.Window (the context window) and Budget.Tokens, or lower reasoning_effort in openai.Config.ExtraBody")

// A conversation is the tool-calling loop for one question.
type conversation struct {
	model    Model
	budget   Budget
	toolset  *toolset
	redact   *redactor
	fallback func(context.Context, Caller, Subject) string

	caller   Caller
	yield    func(Step) bool // returns false once the caller stops iterating
	stopped  bool
	messages []Message
	question int // index in messages
	tools    []Tool
	tokens   int
	refits   int
	answered Step    // unset if the fallback answered
	subject  Subject // subject of the latest tool call
	window   contextWindow
	reasons  bool                       // the model needs reasoningTokens
	seen     map[[sha256.Size]byte]bool // digests of tool results so far
	sources  strings.Builder            // text that the answer may legitimately quote
}

func (as *llmAssistant) newConversation(q Question, yield func(Step) bool) *conversation {
	t := &conversation{
		model: as.cfg.Model, budget: as.cfg.Budget, toolset: as.tools, redact: as.redact, fallback: as.fallbackAnswer,
		caller: Caller{Name: "model for " + q.By, Right: min(q.Right, Propose), Tenant: q.Tenant}, yield: yield,
		window: contextWindow{tokens: as.cfg.Window}, seen: make(map[[sha256.Size]byte]bool), messages: []Message{{Role: System, Text: prompt}},
	}
	t.tools = toolsFor(t.caller)
	for _, turn := range q.Before {
		t.messages = append(t.messages, Message{Role: User, Text: turn.Question}, Message{Role: Assistant, Text: turn.Answer})
		t.sources.WriteString(turn.Answer)
	}
	t.question = len(t.messages)
	t.messages = append(t.messages, Message{Role: User, Text: q.Text})
	t.sources.WriteString(q.Text)
	return t
}

// run lets the model call tools until it answers the question. If the model
// exhausts its budget or stops making progress, run sends a final request without
// tools to force an answer.
func (t *conversation) run(ctx context.Context) {
	budget := t.budget
	ctx, cancel := context.WithTimeout(ctx, budget.Time)
	defer cancel()
	toolCtx, cancel := context.WithTimeout(ctx, budget.Time*4/5)
	defer cancel()

	// The time follows the question, so that servers can cache the prompt, the tools and the
	// earlier turns.
	now := t.toolset.console.currentTime(toolCtx)
	t.messages[t.question].Text += "\n\nThe current time is " + now + "."
	t.sources.WriteString(now)

	stale := 0 // consecutive rounds without a new tool result
	for round := 0; round < budget.Rounds && stale < 2 && t.tokens < budget.Tokens*4/5 && !t.stopped; round++ {
		reply, err := t.chat(toolCtx, t.tools)
		if errors.Is(err, errTokenLimit) && round == 0 { // another request would end the same way
			t.answerWithoutModel(ctx, err)
			return
		}
		if err != nil {
			t.emit(Step{Kind: "note", Text: "model request failed: " + t.redact.clean(err.Error())})
			break
		}
		if isAnswer(reply) {
			t.answered = t.answer(reply)
			return
		}
		if stale++; t.callTools(toolCtx, reply) {
			stale = 0
		}
	}
	if t.stopped {
		return
	}

	// Some servers accept a user message only after an assistant message.
	t.messages = append(t.messages, Message{Role: Assistant, Text: readyToAnswer}, Message{Role: User, Text: answerNow})
	reply, err := t.chat(ctx, nil)
	if err != nil || strings.TrimSpace(reply.Text) == "" {
		t.answerWithoutModel(ctx, err)
		return
	}
	t.answered = t.answer(reply)
}

func isAnswer(r Reply) bool { return len(r.Calls) == 0 && strings.TrimSpace(r.Text) != "" }

func (t *conversation) answerWithoutModel(ctx context.Context, cause error) {
	note := "the model did not answer; showing the results of the built-in checks instead"
	if cause != nil {
		note += " (" + t.redact.clean(cause.Error()) + ")"
	}
	t.emit(Step{Kind: "note", Text: note})

	ctx, cancel := detach(ctx)
	defer cancel()
	t.answer(Reply{Text: t.fallback(ctx, t.caller, t.subject)})
}

func (t *conversation) emit(s Step) { t.stopped = t.stopped || !t.yield(s) }

// chat returns the model's next reply. A reasoning model can use up the reply's
// token limit before it starts to answer. In that case, chat retries once with a
// higher limit. It never returns truncated tool calls.
func (t *conversation) chat(ctx context.Context, tools []Tool) (Reply, error) {
	reply, limit, err := t.sendWithinWindow(ctx, tools)
	if err != nil || !reply.Truncated || isAnswer(reply) {
		return reply, err
	}

	t.reasons = true
	raised := t.replyLimit(tools)
	if raised <= limit || t.stopped {
		return Reply{}, errTokenLimit
	}
	reply, _, err = t.send(ctx, tools, raised)
	if err != nil {
		t.reasons = false // the server may not allow that many tokens
		return Reply{}, fmt.Errorf("retry with the token limit raised from %d to %d: %w", limit, raised, err)
	}
	if reply.Truncated && !isAnswer(reply) {
		return Reply{}, errTokenLimit
	}
	return reply, nil
}

// tokensLeft returns the token budget of the next model request. A fifth of the
// total is reserved for the final request, which has no tools.
func (t *conversation) tokensLeft(tools []Tool) int {
	all := t.budget.Tokens
	if len(tools) == 0 {
		return max(all-t.tokens, all/5)
	}
	return all*4/5 - t.tokens
}

func (t *conversation) replyLimit(tools []Tool) int {
	size := sizeOf(t.messages, tools)
	affordable := t.tokensLeft(tools) - t.window.estimate(size)
	limit := max(min(t.window.replyLimit(size), affordable), minReplyTokens)
	if t.reasons { // may exceed the window, since its default is too low for such models
		return max(limit, min(reasoningTokens, affordable))
	}
	return limit
}

// sendWithinWindow fits the conversation into the context window and sends it. If
// the server rejects or truncates it, sendWithinWindow repeats the request for as
// long as it can be made smaller. It also returns the reply's token limit.
func (t *conversation) sendWithinWindow(ctx context.Context, tools []Tool) (Reply, int, error) {
	t.shrink(tools)
	for ; ; t.refits++ {
		limit := t.replyLimit(tools)
		reply, overflowed, err := t.send(ctx, tools, limit)
		spent := err == nil && t.tokens >= t.budget.Tokens*4/5 // a rejection costs nothing
		if !overflowed || t.refits == maxRefits || t.stopped || spent {
			return reply, limit, err
		}
		// A lower reply limit can help a rejected request, but not a truncated one.
		if !t.shrink(tools) && (err == nil || t.replyLimit(tools) >= limit) {
			return reply, limit, err
		}
	}
}

// shrink fits the conversation into the window, and reports whether it removed text.
func (t *conversation) shrink(tools []Tool) bool {
	before, dropped := sizeOf(t.messages, tools), 0
	t.messages, dropped = t.window.fit(t.messages, t.question, tools)
	if t.question -= dropped; dropped > 0 {
		t.emit(Step{Kind: "note", Text: "the oldest questions and answers were omitted to fit the context window"})
	}
	return sizeOf(t.messages, tools) != before
}

// send makes one request and charges it to the budget. overflowed reports that the
// server rejected or truncated the conversation because of its length.
func (t *conversation) send(ctx context.Context, tools []Tool, limit int) (_ Reply, overflowed bool, _ error) {
	size, left, streamed := sizeOf(t.messages, tools), t.tokensLeft(tools), 0
	reply, err := t.model.Chat(ctx, Request{Messages: t.messages, Tools: tools, Most: limit}, func(chunk string) bool {
		t.emit(Step{Kind: "text", Text: chunk})
		streamed += max(len(chunk)/bytesPerToken, 1)
		return !t.stopped && streamed < left
	})
	t.tokens += reply.Discarded
	if rejection, ok := errors.AsType[*overflow.Error](err); ok {
		t.window.reject(size, limit, rejection)
		t.emit(Step{Kind: "note", Text: "the server rejected the conversation as too long; set Config.Window to the model's context length"})
		return reply, true, err
	}

	in, out := reply.In, reply.Out
	if in == 0 { // some servers do not report usage
		in, out = t.window.estimate(size), (len(reply.Text)+len(reply.Extra))/bytesPerToken
		if reply.Truncated {
			out = limit
		}
	} else if overflowed = t.window.observe(size, in); overflowed {
		t.emit(Step{Kind: "note", Text: fmt.Sprintf("the server truncated the conversation to %d tokens; increase the model's context length", in)})
	}
	if err != nil { // an aborted stream reports no usage but still costs tokens
		out = max(out, streamed)
	}
	t.tokens += in + out
	return reply, overflowed, err
}

// callTools executes the tool calls in a model's reply. It reports whether any call
// produced a result not seen earlier in the conversation.
func (t *conversation) callTools(ctx context.Context, reply Reply) (progress bool) {
	if len(reply.Calls) == 0 { // servers may reject an empty assistant message
		return false
	}

	reply.Calls = reply.Calls[:min(len(reply.Calls), maxCalls)]
	t.messages = append(t.messages, Message{Role: Assistant, Text: reply.Text, Calls: reply.Calls, Extra: reply.Extra})
	for _, c := range reply.Calls {
		if t.stopped {
			return false
		}
		t.emit(Step{Kind: "call", Tool: c.Tool, Data: c.Input})
		text, proposal := t.callTool(ctx, c)
		t.emit(Step{Kind: "result", Tool: c.Tool, Data: text, Proposal: proposal})

		t.messages = append(t.messages, Message{Role: Result, Of: c.ID, Text: string(text)})
		t.sources.Write(text)
		if sum := sha256.Sum256(text); !t.seen[sum] {
			t.seen[sum], progress = true, true
		}
	}
	return progress
}

// callTool executes a tool call and returns its result, truncated to fit the
// context window, and the ID of the proposal that the call created, if any.
func (t *conversation) callTool(ctx context.Context, c Call) (text json.RawMessage, proposal string) {
	text, err := t.toolset.call(ctx, t.caller, c.Tool, c.Input)
	if about := subjectOf(c); err == nil && about != (Subject{}) {
		t.subject = about
	}
	if err != nil {
		text, _ = json.Marshal(map[string]string{"error": t.redact.clean(err.Error())})
	}
	var made struct{ Proposal struct{ ID string } }
	if strings.HasPrefix(c.Tool, "propose_") && json.Unmarshal(text, &made) == nil {
		proposal = made.Proposal.ID
	}
	if limit := min(maxResult, t.window.tokens*3/4); len(text) > limit {
		text, _ = json.Marshal(map[string]string{
			"cut":  cutResult(string(text), limit),
			"note": "result truncated; narrow the request by name, time range or limit",
		})
	}
	return text, proposal
}

func (t *conversation) answer(reply Reply) Step {
	if reply.Truncated {
		t.emit(Step{Kind: "note", Text: "the answer was cut off at the token limit; increase Config.Window or ask a narrower question"})
	}
	text := strings.TrimSpace(reply.Text)
	last := Step{Kind: "answer", Text: text, Doubts: unsupportedClaims(text, t.sources.String()), Tokens: t.tokens, Truncated: reply.Truncated}
	t.emit(last)
	return last
}

func subjectOf(c Call) (about Subject) {
	var in struct{ ID, Task, Schedule, Queue string }
	_ = json.Unmarshal(c.Input, &in) // the tool validates its input
	about = Subject{Task: in.Task, Schedule: in.Schedule, Queue: in.Queue}
	switch c.Tool {
	case "get_run":
		about.Run, _ = scheduler.ParseRunID(in.ID)
	case "get_schedule":
		about.Schedule = in.ID
	}
	return about
}

// claims matches the quotations, run IDs and proposal IDs in a model's answer.
var claims = regexp.MustCompile("\"[^\"\n]{8,}\"|“[^”\n]{8,}”|`[^`\n]{8,}`|\\b[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}\\b|\\bp-[2-9a-z]{5}\\b")

// unsupportedClaims returns the quotations and IDs in answer that do not occur in
// sources and may be hallucinated.
func unsupportedClaims(answer, sources string) (list []string) {
	sources = strings.ToLower(strings.ReplaceAll(sources, `\"`, `"`))
	for _, claim := range claims.FindAllString(answer, -1) {
		if !strings.Contains(sources, strings.ToLower(strings.Trim(claim, "\"“”`"))) {
			list = append(list, claim)
		}
	}
	return list
}
