//go:build !nextformat

package store

// FormatLevel is the newest format this build can read and write. A cluster writes
// nothing above the lowest level of its members. A newer batch or an unknown
// command stops the node, because skipping it would make replicas diverge.
const FormatLevel = Level2
