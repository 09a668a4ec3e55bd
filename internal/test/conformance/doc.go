// Package conformance runs the same scenarios against each implementation of the worker
// protocol: the Go worker, and the Python worker with sync handlers, with async handlers
// and with process isolation. Nodes listen on loopback, and each worker is a
// separate process.
//
// Run it with "make python". The scenarios take real time, so they are skipped unless
// ESCAPEMENT_PYTHON names an interpreter that has the package in python/ installed.
package conformance
