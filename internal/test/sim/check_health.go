package sim

import "time"

// admit is how long a disk may hang before its node has to say so.
const admit = 7 * time.Second

// checkHealth: a node whose disk has hung for some time does not say that it is well, or
// that it leads.
func checkHealth(s *Story) (b Breaches) {
	for _, w := range s.Words {
		if w.Stuck > admit && (w.OK || w.Role == "leader") {
			b.add("%s says %v that it is %s, OK: %t, when its disk has hung for %v", w.Node, w.At.Format(clockFormat), w.Role, w.OK, w.Stuck)
		}
	}
	return b
}
