// Package workflow implements the handler side of durable workflows. It runs
// on nodes and on remote workers, and reaches the cluster through a [StepLog].
package workflow
