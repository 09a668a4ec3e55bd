// Package trigger compiles a [store.Trigger] and its exclusions into a [Rule] that
// computes ticks. Cron expressions are delegated to engine/cron.
package trigger
