package schedulertest

import "github.com/escapement-go/scheduler"

// Stub returns an option that replaces one handler among the production options.
// handler registers the replacement, for example with [scheduler.WithFunc] or
// [scheduler.WithBatch]. The task keeps the defaults, schedules and middleware of the
// production options.
//
// The original may be registered before or after the stub, also by
// [scheduler.Scheduler.Add]. If it never is, Start fails with
// [scheduler.ErrUnknownTask]. Of several stubs for a task, the last one applies.
//
// The task of [scheduler.WithCron] is scheduler.NewJob[scheduler.None](name).
func Stub(handler scheduler.Option) scheduler.Option { return internals.Stub(handler) }
