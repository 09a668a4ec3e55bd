package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// The tools' tasks. Each takes an order number and returns text for the model.
var (
	GetOrder  = scheduler.NewTask[int, string]("get order", scheduler.Timeout(time.Minute))
	Refund    = scheduler.NewTask[int, string]("refund", scheduler.Timeout(time.Minute))
	Summarize = scheduler.NewTask[int, string]("summarize", append(modelOptions(), scheduler.Cost(summaryTokens))...)
)

const summaryTokens = maxReplyTokens + 100 // a complaint is short

type tool struct {
	name, description string
	task              scheduler.Task[int, string]
	needsApproval     bool
}

var tools = []tool{
	{"get_order", "Returns an order's goods and price.", GetOrder, false},
	{"summarize_complaint", "Summarizes the customer's complaint about an order.", Summarize, false},
	{"refund", "Refunds an order in full, if an operator approves.", Refund, true},
}

// toolParameters is the JSON Schema of every tool's arguments.
var toolParameters = map[string]any{
	"type":       "object",
	"properties": map[string]any{"order": map[string]any{"type": "integer", "description": "The order number."}},
	"required":   []string{"order"},
}

func parseCall(c Call) (_ tool, order int, _ error) {
	i := slices.IndexFunc(tools, func(t tool) bool { return t.name == c.Tool })
	if i < 0 {
		return tool{}, 0, fmt.Errorf("unknown tool %q", c.Tool)
	}
	var arguments struct{ Order *int }
	if json.Unmarshal([]byte(c.Arguments), &arguments) != nil || arguments.Order == nil {
		return tool{}, 0, errors.New(`the arguments must be an object with the integer "order"`)
	}
	return tools[i], *arguments.Order, nil
}

type order struct{ goods, price, complaint string }

// orders replaces the shop's database.
var orders = map[int]order{
	1001: {"a desk lamp", "$35", "The lamp came two days late. It works, but I would have liked to be told."},
	1002: {"a teapot", "$48", "The box was crushed and the teapot is in pieces. I want my money back."},
}

func findOrder(number int) (order, error) {
	o, ok := orders[number]
	if !ok {
		return o, scheduler.Permanent(failure("there is no order %d", number))
	}
	return o, nil
}

func getOrder(_ context.Context, number int) (string, error) {
	o, err := findOrder(number)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("Order %d is %s for %s.", number, o.goods, o.price), nil
}

// refund may execute again after a crash. A payment provider would use the
// idempotency key to pay only once.
func refund(ctx context.Context, number int) (string, error) {
	o, err := findOrder(number)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("Refunded %s for order %d with the key %v.", o.price, number, scheduler.Current(ctx).IdempotencyKey()), nil
}
