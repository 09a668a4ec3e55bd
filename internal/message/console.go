package message

// Titles of HTTP problem responses.
const (
	TitleUnauthorized       = "Authentication required"
	TitleFormatLevel        = "Cluster upgrade required"
	TitleForbidden          = "Permission denied"
	TitleReadOnly           = "Console is read-only"
	TitleCrossOrigin        = "Cross-origin request rejected"
	TitleMediaType          = "Request body must be JSON"
	TitleChanged            = "Modified by another request"
	TitleTooMany            = "Too many requests"
	TitleGone               = "History no longer available"
	TitleNoRoute            = "Unknown endpoint"
	TitleRejected           = "Update rejected"
	TitleRunEnded           = "Run ended without a reply"
	TitleNoReply            = "No reply yet"
	TitleOutcomeUnknown     = "Request outcome unknown"
	TitleQuota              = "Quota exceeded"
	TitleTooLarge           = "Payload too large"
	TitleUnknownTask        = "Unknown task"
	TitleDuplicate          = "Duplicate declaration"
	TitleSyntax             = "Invalid cron expression"
	TitleZone               = "Unknown time zone"
	TitleInvalid            = "Invalid request"
	TitleNotFound           = "Not found"
	TitleConflict           = "Conflict with the current state"
	TitleNoLeader           = "Cluster has no leader"
	TitleTriggerUnavailable = "Custom trigger unavailable"
	TitleOverloaded         = "Scheduler overloaded"
	TitleStorage            = "Storage unavailable"
	TitleParked             = "Node stopped permanently"
	TitleClosed             = "Scheduler not running"
	TitleSiteOffline        = "Site is offline"
	TitleSiteOutdated       = "Site needs an upgrade"
	TitleSiteReply          = "Invalid response from the site"
	TitleSlow               = "Request timed out"
	TitleCorrupt            = "Data is corrupt"
	TitleInternal           = "Internal error"
	TitleUnique             = "Conflict with another run"
	TitleCycle              = "Dependency cycle"
)

// Errors raised by the console itself.
const (
	CrossOrigin       = "cross-origin requests are not allowed"
	ModifiedSinceRead = "the resource was modified after it was read"
	BeyondHistory     = "the requested data is older than the retained history"
	NoSuchEndpoint    = "no such endpoint"
	UnexpectedError   = "unexpected error, see the server log"
	HistoryLoading    = "history is still loading, retry shortly"
)

// Reasons why a bulk operation stopped.
const (
	BulkStopped      = "stopped by a user"
	BulkSampleFailed = "bulk retry stopped because its initial batch did not succeed"
	BulkNodeLost     = "the node running this operation stopped, and may have changed more than it counted: repeat the operation for the rest"
)
