// Package ledger reads the ledger of a schedule: what became of each of its ticks, and why a time has none. It is pure:
// the opener of a [Book] has gathered the rows and the clocks.
//
// A row of the ledger ([store.Tick]) is one tick, or a span of ticks with the same outcome: ten missed years are one row. The
// schedule's trigger says which ticks lie in such a span, so a [Book] can split it.
package ledger
