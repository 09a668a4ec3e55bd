package store

// A ProcessExit is the record that a process left of its death, as reported by its
// successor. It is immutable, and requires format level 5.
type ProcessExit struct {
	Session uint64    `msg:"s,omitempty"` // of the dead process
	Cause   ExitCause `msg:"c,omitempty"`
	Summary string    `msg:"m,omitempty"` // the panic and the top of its stack, in one line
	Report  string    `msg:"e,omitempty"` // the panic and its stack
	Lived   int64     `msg:"l,omitempty"` // ns from the opening of its session; 0 if unknown

	// The attempt that started the goroutine that crashed, if any. For a batch of several
	// runs, Run and Fence are zero.
	Run   RunID  `msg:"r,omitzero"`
	Fence uint64 `msg:"g,omitempty"`
	Task  string `msg:"t,omitempty"`
	Queue string `msg:"q,omitempty"`

	// [State.Apply] sets these.
	Node  string `msg:"n,omitempty"` // the node or worker that reported it
	Until int64  `msg:"u,omitempty"` // ns elapsed at which it leaves [Meta].Exits
}

// A LostAttempt records how an attempt was counted when its worker was lost, so that a
// [ProcessExit] that arrives later charges it exactly once. It is kept apart from the
// [Attempt], which may be evicted. It requires format level 5.
type LostAttempt struct {
	Fence       uint64 `msg:"g"`
	Shared      bool   `msg:"s,omitempty"` // counted in [Suspicion].Shared
	Interrupted bool   `msg:"i,omitempty"` // counted in [Run].Interrupts
	Blamed      bool   `msg:"b,omitempty"` // counted in [TaskCrashes]

	// Error, if set, replaces the error of the Attempt, whose outcome is then [OutcomeCrashed].
	Error string `msg:"e,omitempty"`
}

// An ExitCause specifies why a process died.
type ExitCause uint8

// The causes of a process's death. The zero value is unknown.
const (
	_               ExitCause = iota
	ExitCrash                 // an unrecovered panic or a fatal error
	ExitOutOfMemory           // it ran out of memory
	ExitReboot                // its machine restarted
)
