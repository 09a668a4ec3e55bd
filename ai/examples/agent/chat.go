package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// Chat is the workflow of one conversation. Its Unique key is the chat's ID.
var Chat = scheduler.NewJob[scheduler.None]("chat", scheduler.TotalTimeout(7*24*time.Hour))

var (
	// Say sends a user's message. The reply is the number of the turn.
	Say = scheduler.NewUpdate[string, int]("say")
	// Decide answers a request for approval. The reply is the recorded decision.
	Decide = scheduler.NewUpdate[Decision, bool]("decide")
	// Tokens carries the model's text while it is generated.
	Tokens = scheduler.NewStream[string]("tokens")
	// Failure is a step's error that the conversation survives. It holds the reason.
	Failure = scheduler.NewError[string]("failure")
)

// failure returns a [Failure]. Its reason is also in the message, for the log.
func failure(format string, args ...any) error {
	reason := fmt.Sprintf(format, args...)
	return fmt.Errorf("%w: %s", Failure.With(reason), reason)
}

// failureReason returns the reason for a step's error, if the conversation survives it.
func failureReason(err error) (reason string, survives bool) {
	if errors.Is(err, scheduler.ErrWorkerLost) {
		return "The program stopped repeatedly during this call, so its outcome is unknown.", true
	}
	return Failure.Match(err)
}

// Each model call stores the conversation so far, so these bound a chat's size.
const (
	maxTurns        = 20
	maxRounds       = 8 // model calls per turn
	maxMessageBytes = 4000
)

// A View is the published state of a chat.
type View struct {
	Messages []Message `json:"messages"`
	Idle     bool      `json:"idle"`               // waiting for the user's message
	Writing  string    `json:"writing,omitempty"`  // the step that is appending to Tokens
	Approval *Approval `json:"approval,omitempty"` // waiting for this decision
}

// An Approval asks a person to allow a tool call. Its ID includes the run's, because a
// chat that is started again reuses the names of steps.
type Approval struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

// A Decision answers the [Approval] with the same ID.
type Decision struct {
	ID       string `json:"id"`
	Approved bool   `json:"approved"`
}

// approvalPrefix returns how the ID of every approval of a run begins.
func approvalPrefix(run scheduler.RunID) string { return run.String() + "/" }

// A conversation is a chat's state. It is not stored: a replay rebuilds it from
// the recorded outcomes of the steps.
type conversation struct{ messages []Message }

func chat(ctx context.Context, _ scheduler.None) error {
	var c conversation
	for turn := 1; turn <= maxTurns; turn++ {
		if err := c.listen(ctx, turn); err != nil {
			return err
		}
		if err := c.answer(ctx, turn); err != nil {
			return err
		}
		if err := c.publish(ctx, View{Idle: true}); err != nil {
			return err
		}
	}
	return nil
}

func (c *conversation) publish(ctx context.Context, v View) error {
	v.Messages = c.messages
	return scheduler.Publish(ctx, v)
}

// listen waits for a valid message from the user.
func (c *conversation) listen(ctx context.Context, turn int) error {
	for try := 1; ; try++ {
		request, err := Say.Receive(ctx, fmt.Sprintf("message %d.%d", turn, try)).Wait(ctx)
		if err != nil {
			return err
		}
		if text := strings.TrimSpace(request.Value); text != "" && len(text) <= maxMessageBytes {
			c.messages = append(c.messages, Message{Role: roleUser, Text: text})
			return request.Reply(ctx, turn, nil)
		}
		if err := request.Reply(ctx, 0, fmt.Errorf("a message must have 1 to %d bytes", maxMessageBytes)); err != nil {
			return err
		}
	}
}

// answer alternates between the model and its tools until the model calls none.
func (c *conversation) answer(ctx context.Context, turn int) error {
	for round := 1; round <= maxRounds; round++ {
		step := fmt.Sprintf("model %d.%d", turn, round)
		if err := c.publish(ctx, View{Writing: step}); err != nil {
			return err
		}
		reply, err := Complete.Step(ctx, step, c.messages, scheduler.Cost(estimateTokens(c.messages))).Wait(ctx)
		if reason, ok := failureReason(err); ok {
			c.messages = append(c.messages, Message{Role: roleError, Text: reason})
			return nil
		}
		if err != nil {
			return err
		}

		if c.messages = append(c.messages, reply); len(reply.Calls) == 0 {
			return nil
		}
		if err := c.callTools(ctx, step, reply.Calls); err != nil {
			return err
		}
	}
	c.messages = append(c.messages, Message{Role: roleError, Text: fmt.Sprintf("The model did not answer within %d calls.", maxRounds)})
	return nil
}

// callTools executes the calls in parallel, and adds their results to the conversation.
func (c *conversation) callTools(ctx context.Context, modelStep string, calls []Call) error {
	results := make([]scheduler.Future[string], len(calls))
	for i, call := range calls {
		// Models reuse and omit call IDs, so steps are named by position.
		step := fmt.Sprintf("%s tool %d", modelStep, i+1)
		var err error
		if results[i], err = c.startTool(ctx, step, call); err != nil {
			return err
		}
	}
	if err := c.publish(ctx, View{}); err != nil {
		return err
	}

	for i, result := range results {
		text, err := result.Wait(ctx)
		if reason, ok := failureReason(err); ok {
			text = "Error: " + reason
		} else if err != nil {
			return err
		}
		c.messages = append(c.messages, Message{Role: roleTool, Text: text, CallID: calls[i].ID})
	}
	return nil
}

// startTool declares the step for a call, after approval if the tool needs it. The
// result of an invalid or denied call tells the model why it was not executed.
func (c *conversation) startTool(ctx context.Context, step string, call Call) (scheduler.Future[string], error) {
	tool, order, err := parseCall(call)
	if err != nil {
		return scheduler.Value("Error: " + err.Error()), nil //nolint:nilerr // the model can correct its call
	}
	if tool.needsApproval {
		approved, err := c.askApproval(ctx, step, fmt.Sprintf("%s order %d", tool.name, order))
		if err != nil || !approved {
			return scheduler.Value("Error: the operator denied this call"), err
		}
	}
	return tool.task.Step(ctx, step, order), nil
}

// askApproval waits for the decision on a step. It rejects decisions on other calls, so
// that a stale page cannot approve a different call.
func (c *conversation) askApproval(ctx context.Context, step, text string) (approved bool, err error) {
	a := Approval{ID: approvalPrefix(scheduler.Current(ctx).ID()) + step, Text: text}
	if err := c.publish(ctx, View{Approval: &a}); err != nil {
		return false, err
	}
	for try := 1; ; try++ {
		request, err := Decide.Receive(ctx, fmt.Sprintf("%s decision %d", step, try)).Wait(ctx)
		if err != nil {
			return false, err
		}
		if d := request.Value; d.ID == a.ID {
			return d.Approved, request.Reply(ctx, d.Approved, nil)
		}
		if err := request.Reply(ctx, false, errors.New("that call is not waiting for approval")); err != nil {
			return false, err
		}
	}
}
