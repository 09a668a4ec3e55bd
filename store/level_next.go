//go:build nextformat

package store

// FormatLevel is raised by the nextformat tag, without format changes, to test
// rolling upgrades.
const FormatLevel = Level2 + 1
