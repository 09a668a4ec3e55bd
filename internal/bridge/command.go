package bridge

import "errors"

// Commands gives "escapement serve" access to internals of package exec. The type
// parameters are its command task, exec.Program and scheduler.Option.
type Commands[Task, Program, Option any] struct {
	// PerAttempt is like exec.WithCommand, but calls program and looks up its executable,
	// user and cgroup for each attempt. If one is missing, only that attempt fails.
	PerAttempt func(task Task, program func() Program) Option

	// CheckHost returns the error with which such an attempt would fail now.
	CheckHost func(Program) error
}

// ErrUserRequired means that a process running as root has a command without a user.
var ErrUserRequired = errors.New("running as root requires a user for each command")
