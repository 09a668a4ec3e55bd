// Package triggereval evaluates custom triggers: application functions that may be
// slow, hang, panic or exist only on another node. Every call has a timeout, and
// one schedule's trigger never blocks another's.
//
// An [Evaluator] routes the dispatcher's queries to a node that has the function. A
// [TriggerPreviewEvaluator] evaluates local triggers for read-only operations.
package triggereval
