// Package workflowops implements the node's side of workflows: signals, updates, streams,
// published state, retries and step logs. Its [Service] owns the callers that wait for
// replies, stream items and published state. Package workflow is the handler's side.
package workflowops
