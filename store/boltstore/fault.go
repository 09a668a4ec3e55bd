package boltstore

import (
	"fmt"
	"runtime/debug"
)

// recoverFaults runs fn and converts panics to errors, including memory faults on
// unreadable or truncated pages of the memory-mapped file, and a [failedCheck].
func recoverFaults(fn func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failedCheck:
			err = p.err
		default:
			err = &mmapFaultError{CorruptError{Reason: fmt.Sprintf("memory fault while reading the database: %v", p)}}
		}
	}()
	return fn()
}

type mmapFaultError struct{ CorruptError }

func (e *mmapFaultError) Unwrap() error { return &e.CorruptError }
