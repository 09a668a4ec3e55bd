package console

import (
	"net/http"

	"github.com/escapement-go/scheduler"
)

// Config configures access to the console and its appearance.
//
// Set Password, Token or Authorize in any deployment. With none of them, the
// console logs a warning and serves only requests that appear to be local. That
// check is a convenience for development, not access control: it cannot exclude
// other users of the machine or a proxy that leaves no trace in the request.
type Config struct {
	// Title is the application's name, beside the product's.
	Title string

	// Path is where the handler is mounted, as a browser sees it. Default: found from the pattern of the mux and what
	// http.StripPrefix has taken away. It is needed behind a proxy that changes paths.
	Path string

	// Authorize allows an action by returning nil. It runs after Password and
	// Token are checked, and may be called several times per request and
	// concurrently. By default every action is allowed.
	Authorize func(r *http.Request, a Action, on Target) error

	// User returns the name recorded in the audit log, schedule versions and
	// approvals. With Password or Token, the default is the unverified Basic
	// authentication user name, or "token". Otherwise users are unnamed.
	User func(r *http.Request) string

	// Scope limits a user to some tenants and queues: what is outside does not exist for them. Default: everything.
	Scope func(r *http.Request) Scope

	// Mask names further fields of inputs and results that are never shown, and by which no run is found. Fields whose names say that they are secret,
	// such as password and token, are never shown anyway.
	Mask func(task, field string) bool

	// ReadOnly refuses every change, whatever Authorize says.
	ReadOnly bool

	// Advisor is what Handler of an ai.Advisor returns. Proposals are read with the action [Read], and decided with [ChangeSchedule].
	// Questions need [ReadInput] for everything: a model looks at whatever it takes to answer. Default: there is no page for proposals.
	Advisor http.Handler

	// Password, if not empty, requires HTTP Basic authentication with this
	// password and any user name. Browsers prompt for it. Failed attempts are
	// logged but not throttled, so use a long random value, and serve over TLS.
	Password string

	// Token, if not empty, requires the header "Authorization: Bearer <token>".
	// If Password is also set, a request may present either.
	Token string
}

// An Action is what a request wants to do.
type Action string

// The actions. Each route has one, see [Config.Authorize].
const (
	Read           Action = "read"            // see what there is, without inputs, results and logs
	ReadInput      Action = "read_input"      // see inputs, results and logs
	ReadAudit      Action = "read_audit"      // see who did what
	Enqueue        Action = "enqueue"         // ask for runs, also by a schedule's "run now"
	Retry          Action = "retry"           // try a run again
	Cancel         Action = "cancel"          // end a run for good, or pause it
	Bulk           Action = "bulk"            // do so with many runs at once, of which those are left alone that may not be retried or canceled one by one
	Approve        Action = "approve"         // answer a run that waits for a person, or send it another signal
	ChangeSchedule Action = "change_schedule" // make, change, pause or delete schedules and calendars
	ChangeQueue    Action = "change_queue"    // set limits; pause queues
	ChangeCluster  Action = "change_cluster"  // take nodes out
)

// actions are all of them, in the order of [Meta.Allowed].
var actions = []Action{
	Read, ReadInput, ReadAudit, Enqueue, Retry, Cancel, Bulk, Approve, ChangeSchedule, ChangeQueue, ChangeCluster,
}

// changes reports whether the action changes something: what [Config.ReadOnly] refuses.
func (a Action) changes() bool {
	switch a {
	case Read, ReadInput, ReadAudit:
		return false
	default:
		return true
	}
}

// A Target is what an action is about. A field that is empty is not known, or not meant.
type Target struct {
	Run      scheduler.RunID
	Task     string
	Queue    string
	Tenant   string
	Schedule string
	Node     string
	Count    int // how many runs, for [Bulk]
}

// A Scope is a part of all runs, schedules and queues. An empty field does not limit: a user without any tenant is for [Config.Authorize] to refuse.
type Scope struct {
	Tenants []string
	Queues  []string
}
