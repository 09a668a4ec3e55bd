package storebridge

var nextTakeover func(st any) int64

// RegisterTakeovers is like [Register] for [NextTakeover].
func RegisterTakeovers(next func(st any) int64) struct{} {
	nextTakeover = next
	return struct{}{}
}

// NextTakeover returns the elapsed time at which another release's defaults next replace those of
// a task, as after a rollback, or 0. Unstarted runs get them with the first log entry from then on.
func NextTakeover(st any) int64 { return nextTakeover(st) }
