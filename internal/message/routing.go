package message

// Messages that explain why a run has no worker, or how a custom router chose one.
const (
	ShardWorkerUnreachable = "this run is assigned to one specific worker, which is unreachable"
	NoBroadcastSupport     = "none of the matching workers supports broadcast runs, which require an up-to-date Go worker"
	RouterPrefers          = "the router currently prefers worker %q"
	RouterFailed           = "using the least-loaded worker because the router failed: %s"
)

// Runs that require a site.
const (
	RunAtSite           = "the run is held by site %q, which makes its attempts"
	RunAtSilentSite     = "the run is held by site %q, which is disconnected and keeps the run until it reports or is removed"
	RunWaitsAtSite      = "the site last reported that it is waiting: %s"
	RunRetriedAtSite    = "the site is at attempt %d, and the last error was: %s"
	RunCancelAwaitsSite = "a request to cancel the run is waiting for the site's response"
	RunAwaitsSilentSite = "every matching site is disconnected: %s"
	RunLacksSiteLabel   = "only sites have a handler for this task, but the run does not require a site"
)
