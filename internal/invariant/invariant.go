// Package invariant sets how a process treats a broken invariant in derived state.
// In production, the owner of that state rebuilds it. That would hide bugs from
// tests, so they select a stricter [Mode].
package invariant

import "sync/atomic"

// A Mode is a policy for broken invariants.
type Mode int32

const (
	// Repair, the default, rebuilds the derived state and reports the fault.
	Repair Mode = iota
	// Strict panics at the first fault.
	Strict
	// Audit is like Strict, and also verifies the derived state after every change
	// while the state is small.
	Audit
)

var (
	mode  atomic.Int32
	first atomic.Pointer[error]
)

// SetMode sets the mode of the process and returns the previous one.
func SetMode(m Mode) Mode { return Mode(mode.Swap(int32(m))) }

// Auditing reports whether the mode is [Audit].
func Auditing() bool { return Mode(mode.Load()) == Audit }

// Broken reports a fault. In [Repair] mode it returns, and the caller must rebuild its
// state. Otherwise it records err for [TakeFault] and panics.
func Broken(err error) {
	if Mode(mode.Load()) != Repair {
		first.CompareAndSwap(nil, &err)
		panic(err)
	}
}

// TakeFault returns and clears the first fault for which [Broken] panicked, or nil.
// A node turns that panic into a halt, which a test might not notice.
func TakeFault() error {
	if err := first.Swap(nil); err != nil {
		return *err
	}
	return nil
}
