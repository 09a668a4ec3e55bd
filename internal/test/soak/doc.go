// Package soak tests a cluster of real processes for a long time, without faults.
//
// Three nodes and two remote workers, one of which is redeployed again and again, run
// a random mix of options, workflows, batches, schedules and operator actions. The
// test fails if a process exits or logs an unexpected error, if a run does not finish,
// or if the heap, the goroutines or the open files of a process keep growing.
//
// Run it with "make soak". ESCAPEMENT_SOAK is its duration and ESCAPEMENT_SEED selects
// the options. The compiled test needs no file from the repository.
package soak
