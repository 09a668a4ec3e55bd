// Package trigger turns a [store.Trigger] and its exclusions into a
// [CompiledTrigger] that computes ticks. Cron expressions use engine/cron.
package trigger
