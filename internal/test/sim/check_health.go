package sim

import "time"

// hangReportDelay is how soon a node must report a hung disk.
const hangReportDelay = 7 * time.Second

// checkHealth verifies that a node with a hung disk reports neither OK nor leadership.
func checkHealth(s *Trace) (b Violations) {
	for _, w := range s.Health {
		if w.Stuck > hangReportDelay && (w.OK || w.Role == "leader") {
			b.add("%s at %v reports role %s, OK %t, after its disk hung for %v", w.Node, w.At.Format(clockFormat), w.Role, w.OK, w.Stuck)
		}
	}
	return b
}
