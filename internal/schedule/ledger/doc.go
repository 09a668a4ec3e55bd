// Package ledger reads the recorded outcomes of a schedule's ticks and explains
// missing ones. It is pure: the caller supplies the rows and clock readings.
//
// A row ([store.Tick]) covers one tick or a span of ticks with the same outcome, so
// a long outage takes a single row. A [TickReader] expands spans using the trigger.
package ledger
