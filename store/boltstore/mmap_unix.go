//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package boltstore

import (
	"errors"
	"syscall"
)

// outOfAddressSpace reports whether a smaller mmap might succeed.
func outOfAddressSpace(err error) bool { return errors.Is(err, syscall.ENOMEM) }
