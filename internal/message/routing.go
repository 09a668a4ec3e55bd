package message

// Messages that explain why a run has no worker, or how a custom router chose one.
const (
	ShardWorkerUnreachable = "this run is assigned to one specific worker, which is unreachable"
	NoBroadcastSupport     = "none of the matching workers supports broadcast runs, which require an up-to-date Go worker"
	RouterPrefers          = "the router currently prefers worker %q"
	RouterFailed           = "using the least-loaded worker because the router failed: %s"
)
