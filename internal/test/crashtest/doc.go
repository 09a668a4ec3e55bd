// Package crashtest runs a scheduler in child processes, kills and freezes them,
// fills their disks and corrupts their files, and then checks that the documented
// guarantees held.
//
// A child is the test binary, re-executed with a role. It reports acknowledged
// calls to its parent through a pipe, and its handlers append events to a file;
// both survive a kill. Together with the scheduler's final state they form a
// [History], which [History.Check] verifies.
package crashtest
