package cluster

// LogKind opens the Raft log in a data directory.
//
// Deprecated: Use a plain function, as in the OpenLog field of [Setup].
type LogKind = func(dir string) (LogStore, error)

// LogSegments opens the default Raft log, which uses preallocated segments.
//
// Deprecated: Leave the OpenLog field of [Setup] nil.
var LogSegments = openSegments
