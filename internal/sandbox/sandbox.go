// Package sandbox keeps a scheduler under schedulertest away from production,
// although it is given production's options.
//
// [Policies] declares what happens to each option. A destination is kept if it is
// the test's own: a temporary directory, a loopback address or an in-process transport.
package sandbox

import (
	"fmt"
	"sync"
)

// A Test is the part of testing.TB that a sandbox needs.
type Test interface {
	Name() string
	TempDir() string
	Log(args ...any)
}

// A Sandbox holds the decisions for one test, so that they last through restarts of
// its scheduler. It is safe for concurrent use.
type Sandbox struct {
	test Test

	mu     sync.Mutex
	dirs   map[string]string // by option
	logged map[string]bool
}

// New returns the sandbox of a test.
func New(t Test) *Sandbox {
	return &Sandbox{test: t, dirs: make(map[string]string), logged: make(map[string]bool)}
}

// Redirect returns the temporary directory that replaces an option's dir.
func (s *Sandbox) Redirect(option, dir string) string {
	s.report(option, Redirected, fmt.Sprintf("a temporary directory replaces %q", dir))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dirs[option] == "" {
		s.dirs[option] = s.test.TempDir()
	}
	return s.dirs[option]
}

// Drop logs why an option has no effect.
func (s *Sandbox) Drop(option, reason string) { s.report(option, Dropped, reason) }

// DropRemote is [Sandbox.Drop] for an option that would contact host.
func (s *Sandbox) DropRemote(option, host string) {
	s.Drop(option, host+" is neither a loopback address nor served in this process")
}

func (s *Sandbox) report(option string, applied Policy, reason string) {
	if Policies[option] != applied {
		panic(fmt.Sprintf("sandbox: %s is %s, but declared as %q", option, applied, Policies[option]))
	}

	line := fmt.Sprintf("schedulertest: %s is %s: %s", option, applied, reason)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.logged[line] {
		s.logged[line] = true
		s.test.Log(line)
	}
}
