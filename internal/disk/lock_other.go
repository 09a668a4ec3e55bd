//go:build !darwin && !dragonfly && !freebsd && !linux && !netbsd && !openbsd

package disk

import "os"

// Lock does nothing, because bbolt's lock is not reentrant on these systems.
func Lock(*os.File) error { return nil }

// Unlock does nothing.
func Unlock(*os.File) error { return nil }
