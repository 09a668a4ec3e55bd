package exec

import (
	"fmt"
	"hash/crc32"
	"strings"
)

// WithoutCgroups disables cgroups for tasks declared until undo is called.
func WithoutCgroups() (undo func()) {
	was := ownCgroup
	ownCgroup = func() string { return "" }
	return func() { ownCgroup = was }
}

// HasCgroups reports whether cgroups can be created.
func HasCgroups() bool { return ownCgroup() != "" }

// OnMachine overrides this process's machine identity, so that only schedulers with
// the same name clean up its orphans. Call it before anything else.
func OnMachine(name string) {
	_, rest, _ := strings.Cut(string(processTag()), "-")
	other := attemptProcessTag(fmt.Sprintf("%08x-%s", crc32.ChecksumIEEE([]byte(name)), rest))
	processTag = func() attemptProcessTag { return other }
}
