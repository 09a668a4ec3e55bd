// Package sim runs a whole cluster in virtual time (testing/synctest), injects
// faults and checks invariants.
//
// The network delays, partitions and resets connections, including for the sender
// only, so retried messages arrive twice, out of order or at a deposed leader.
// Disks fail, fill up, hang and tear writes. Clocks step and drift, and loggers
// block. Nodes are killed, frozen, restarted, removed, wiped, replaced, or left
// behind until they need a snapshot. All of them may lose power at once.
//
// Corruption within a connection is left to TCP and checksums. Package crashtest
// covers corrupt disks and package harness covers mixed versions.
//
// [Run] performs one simulation. It first injects faults that leave a quorum. In
// the following stable phase the cluster must elect a leader, start everything that
// is due and shut down promptly. The seed fixes the faults and the workload but not
// goroutine scheduling, so reproducing a failure may take several runs.
//
// The result is a [History] of calls, handler events and the committed log.
// Checkers replay it against simple independent models. A simulation also fails if
// it did not exercise what it was configured to.
package sim
