package message

// Messages that explain why a run has no worker, or how a custom router chose one.
const (
	ShardWorkerUnreachable = "the worker that this shard is assigned to is unreachable"
	NoBroadcastSupport     = "no matching worker supports broadcasts, which require an up-to-date Go worker"
	RouterPrefers          = "the router currently prefers worker %q"
	RouterFailed           = "using the least-loaded worker because the router failed: %s"
)
