// Package format names the changes to replicated behavior from format level 3 on.
//
// Every replica must apply a log entry identically, in every release. Code that
// changes what an entry does, or that proposes something an older node cannot
// apply, therefore checks the [Gate] of that change:
//
//	if format.SomeChange.Open(state) {
//		// new behavior
//	}
//
// The gates are declared in gates.go. The level of a released gate never changes.
package format

// A Gate guards one change to the data format or to the state machine. Its value is
// the format level that introduced the change.
type Gate uint16

// A Cluster reports the active format level. The state and its views implement it.
type Cluster interface {
	AtLevel(level uint16) bool
}

// Open reports whether the change is active in c. Once true, it stays true.
func (g Gate) Open(c Cluster) bool { return c.AtLevel(uint16(g)) }

// Level returns the format level that introduced the change.
func (g Gate) Level() uint16 { return uint16(g) }
