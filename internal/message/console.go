package message

// Titles of HTTP problem responses.
const (
	TitleForbidden          = "You may not do that"
	TitleReadOnly           = "Nothing can be changed here"
	TitleCrossOrigin        = "Another website has sent this request"
	TitleMediaType          = "The body has to be JSON"
	TitleChanged            = "Somebody else has changed it meanwhile"
	TitleTooMany            = "Too many requests"
	TitleGone               = "It was too long ago"
	TitleNoRoute            = "There is no such call"
	TitleOutcomeUnknown     = "Nobody knows yet whether it has happened"
	TitleQuota              = "A quota is used up"
	TitleTooLarge           = "Too large"
	TitleUnknownTask        = "No node knows the task"
	TitleDuplicate          = "Declared twice"
	TitleSyntax             = "The expression cannot be read"
	TitleZone               = "There is no such time zone"
	TitleInvalid            = "That can never be accepted"
	TitleNotFound           = "There is no such thing"
	TitleConflict           = "Something else came first"
	TitleNoLeader           = "The cluster has no leader just now"
	TitleTriggerUnavailable = "The schedule's Go trigger gives no answer"
	TitleOverloaded         = "Calls come faster than they can be made durable"
	TitleStorage            = "The disk takes no writes"
	TitleParked             = "This node has stopped for good"
	TitleClosed             = "The scheduler is not running"
	TitleSlow               = "It takes longer than a request may"
	TitleCorrupt            = "The data is damaged"
	TitleInternal           = "It did not work"
	TitleUnique             = "Another run is in the way"
	TitleCycle              = "They wait for each other"
)

// Errors raised by the console itself.
const (
	CrossOrigin       = "the request comes from another website"
	ModifiedSinceRead = "it has been changed since it was read"
	BeyondHistory     = "the history does not reach back so far"
	NoSuchEndpoint    = "there is no such call"
	UnexpectedError   = "it has failed in a way that was not foreseen, and the log says how"
	HistoryLoading    = "it is still being counted, since the history has to be read first: ask again in a moment"
)

// Reasons why a bulk operation stopped.
const (
	BulkStopped      = "somebody has stopped it"
	BulkSampleFailed = "the first runs have not succeeded"
	BulkNodeLost     = "its node has gone: begin it again for what is left"
)
