// Package runlog collects, stores and merges the log output of runs.
//
// Each attempt has a writer ([Voice]), which numbers lines from 1 and never blocks.
// A [Sender] batches a process's lines to a local or remote [Store]. A [PageMerger]
// combines the stores of several nodes into one log.
//
// Run logs are not replicated, and every stage may drop lines to stay bounded. Line
// numbers are consecutive, so readers detect losses and insert a [Gap] line.
package runlog
