// Package engine implements a hierarchical timing wheel with nanosecond precision.
//
// It has no goroutines, locks or clock. The caller supplies the time and the loop:
//
//	for {
//		for {
//			p, due, ok := w.Pop(now())
//			if !ok {
//				break
//			}
//			fire(p, due)
//		}
//		at, ok := w.Next()
//		... sleep until at (indefinitely if !ok) or the next Set
//	}
//
// Guarantees:
//
//   - Pop returns exactly the timers that are due, and Next is never later than the
//     next due time.
//   - Timers are returned by due time, then in the order they were set.
//   - Cascading between levels is incremental, so there are no long pauses.
//
// Times are int64 nanoseconds from any origin; all values are valid.
package engine
