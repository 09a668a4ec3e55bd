// Package replica holds one node's copy of the state, with its Raft log and storage.
// Every other component of the node reads and writes through it.
//
//	Replica    proposes commands, and waits for the state to catch up
//	RunReader  finds and lists runs, in memory and in storage
//	Waiters    wakes the callers that wait for a change to a run
package replica
