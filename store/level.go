//go:build !nextformat

package store

// FormatLevel is the newest data format version that this build can read and write.
// A cluster writes only versions that all its members support. A node stops at a log
// entry with a newer version or an unknown command, because skipping the entry would
// make replicas diverge.
const FormatLevel = Level10
