package message

// The at-most-once runs that a restored hub holds.
const (
	RunHeldAfterRestore = "the hub was restored, so the at-most-once run is paused until you resume it or these sites report whether they have it: %s"
	RestoredRunsHeld    = "at-most-once runs paused since the hub was restored: %d, such as %s, which waits until you resume it or these sites report whether they have it: %s"
)
