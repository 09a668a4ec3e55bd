// Package soak tests a cluster of real processes for a long time.
//
// Four nodes and several remote workers run a random mix of options, workflows, batches,
// schedules and operator actions. The leader is killed once. Throughout the test, one
// worker is redeployed, bad jobs crash another, and a third and one node are killed. A site
// executes some of the runs, and is killed and disconnected too. A fourth worker loses its
// link briefly while it executes at-most-once runs. No node's clock is synchronized, and
// 100,000 customers have a daily schedule each. The redeployed worker alternates between two
// releases of a billing application, which differ in a task's name and default timeout.
// One node also repeats four scenarios: a backlog with an urgent run, a payroll workflow with
// branches, a repair of stored runs with ChangeRuns, and a bad deploy with its rollback.
// About half of the processes name the edition, and three tasks have objectives.
//
// The test fails if a process exits or logs an unexpected error, if a run does not finish,
// if a brief outage fails an at-most-once run, if a customer's schedule is lost or overdue,
// if a day is not billed exactly once with the options of the deployed release,
// if urgent runs do not overtake most backlogs, if a payroll does not pay everyone once,
// if ChangeRuns misses a run or changes another, if a bad deploy loses or repeats a charge,
// if its missed objective is not reported or that of a healthy task is,
// or if the heap, the goroutines or the open files of a process keep growing.
//
// Run it with "make soak". ESCAPEMENT_SOAK is its duration and ESCAPEMENT_SEED selects
// the options. The compiled test needs no file from the repository.
//
// Each process that stays up writes heap and goroutine profiles at every tenth sample,
// or five minutes of a one-hour soak. They are kept under ESCAPEMENT_SOAK_PROFILES, if
// it is set. To list what grew on node a in the second half:
//
//	go tool pprof -top -base a-060.heap a-110.heap
//
// Expect steps of 2 MiB as the cache of history frames fills and empties, and pooled
// flush buffers of 1 MiB each.
package soak
