package message

// Counterparts, for updates, of the messages about signals.
const (
	WaitingForUpdate = "waiting for update %q"
	NamedUpdate      = "update %q"
	UnreadUpdate     = "update %q was received, but no step is waiting for it"
	UpdateNeverRead  = "update %q was never read"
	UpdateSetAside   = "update %q could not be decoded and will not be delivered"
	UpdateTimedOut   = "timed out waiting for update %q" // package store persists this text
)
