//go:build !darwin && !dragonfly && !freebsd && !linux && !netbsd && !openbsd

package disk

import "os"

// Lock does nothing on these systems: bbolt could not lock a file that is already locked.
func Lock(*os.File) error { return nil }

// Unlock does nothing.
func Unlock(*os.File) error { return nil }
