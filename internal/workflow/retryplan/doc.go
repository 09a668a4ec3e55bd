// Package retryplan decides how a manual retry of a workflow treats each of its
// steps: keep it, resume it or repeat it, with which idempotency key, and why. It is
// the only owner of those rules. Its decisions depend on nothing but step records.
//
//   - A [Planner] decides the steps of a workflow that continues. The handler consults
//     it as the replay reaches each step.
//   - A [Restart] decides the steps of a child workflow that runs again from the top
//     with its original idempotency key. The node consults it for the child's handler.
//   - [Make] applies both to a whole tree of workflows before a retry, so that the node
//     can show the retry or reject it.
//
// Each retry begins a new generation of step records; see [StepID]. legacy.go infers
// the facts that records from before format level 3 lack.
package retryplan
