//go:build nextformat

package store

// FormatLevel is the newest data format version that this build can read and write.
// With the nextformat build tag, the build claims a version that does not exist yet, so
// that tests can exercise rolling upgrades. The format is really that of [Level10].
const FormatLevel = Level10 + 1
