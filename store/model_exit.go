package store

// A ProcessExit is the record that a process left of its death, as reported by its
// successor. It is immutable, and requires format level 5.
type ProcessExit struct {
	Cause  ExitCause `msg:"c,omitempty"`
	Report string    `msg:"e,omitempty"` // the panic and its stack
	Lived  int64     `msg:"l,omitempty"` // ns from the opening of its session; 0 if unknown

	// The attempt that started the goroutine that crashed, if any.
	Run   RunID  `msg:"r,omitzero"`
	Fence uint64 `msg:"g,omitempty"`
	Task  string `msg:"t,omitempty"`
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
