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
// With [scheduler.WithEdition], it also requires AllowLocal.
type Config struct {
	// Title is the application name shown in the UI.
	Title string

	// Path is the mount path as seen by browsers. By default it is derived from
	// [http.StripPrefix] and [http.Request.Pattern], which [http.ServeMux], chi and
	// echo v5 set. Set Path under other routers, such as gin and echo v4, and behind
	// a proxy that rewrites paths.
	Path string

	// Authorize allows an action by returning nil. It runs after Password and
	// Token are checked, and may be called several times per request and
	// concurrently. By default every action is allowed.
	Authorize func(r *http.Request, a Action, on Target) error

	// User returns the name recorded in the audit log, schedule versions and
	// approvals. With Password or Token, the default is the unverified Basic
	// authentication user name, or "token". Otherwise users are unnamed.
	User func(r *http.Request) string

	// Scope restricts a user to certain tenants and queues, hiding all others. By
	// default users are unrestricted.
	Scope func(r *http.Request) Scope

	// Mask reports whether to redact a field of an input or result, which also
	// excludes it from search. Fields with names such as password and token are
	// always redacted.
	Mask func(task, field string) bool

	// ReadOnly rejects every write, regardless of Authorize.
	ReadOnly bool

	// Advisor is the result of ai.Advisor.Handler and enables the proposals page.
	// Reading proposals requires [Read], and deciding them [ChangeSchedule].
	// Questions require unrestricted [ReadInput], because the model may read any run.
	Advisor http.Handler

	// Password, if not empty, requires HTTP Basic authentication with this
	// password and any user name. Browsers prompt for it. Failed attempts are
	// logged but not throttled, so use a long random value, and serve over TLS.
	Password string

	// Token, if not empty, requires the header "Authorization: Bearer <token>".
	// If Password is also set, a request may present either.
	Token string

	// AllowLocal lets a console without Password, Token or Authorize serve local
	// requests although its scheduler has an edition. Otherwise such a console logs an
	// error and rejects every request. It has no effect if one of the three is set.
	AllowLocal bool

	// AllowBackup enables backup downloads, which contain all data without
	// redaction. A user also needs an unrestricted scope and the actions [Backup],
	// [ReadInput] and [ReadAudit]. It is off by default, because an Authorize
	// function may allow actions that it does not recognize.
	AllowBackup bool

	// AllowDelete enables the action [Delete], which permanently deletes finished runs.
	// It is off by default, for the same reason as AllowBackup.
	AllowDelete bool

	// AllowResolve enables the action [Resolve], which makes a failed run succeed with a
	// result that the user supplies. It is off by default, for the same reason.
	AllowResolve bool
}

// An Action is a permission checked by [Config.Authorize].
type Action string

// Each route requires one of these actions.
const (
	Read           Action = "read"            // view everything except inputs, results and logs
	ReadInput      Action = "read_input"      // view inputs, results and logs
	ReadAudit      Action = "read_audit"      // view the audit log and settings, and export recordings
	Enqueue        Action = "enqueue"         // enqueue runs, or run a schedule manually
	Retry          Action = "retry"           // retry or reschedule a run, or give it its task's options; other values also need Enqueue
	Cancel         Action = "cancel"          // cancel, pause or resume a run
	Bulk           Action = "bulk"            // change runs or schedules by filter; skips those for which the single action is denied
	Approve        Action = "approve"         // send an approval, another signal or an update to a run
	ChangeSchedule Action = "change_schedule" // create, edit, pause or delete schedules and calendars
	ChangeQueue    Action = "change_queue"    // configure or pause queues and tenants
	ChangeCluster  Action = "change_cluster"  // remove nodes, and start or end worker canaries
	Backup         Action = "backup"          // download a backup; requires [Config.AllowBackup]
	Delete         Action = "delete"          // delete finished runs and purge their data; requires [Config.AllowDelete]
	Resolve        Action = "resolve"         // record the result of a failed run, and continue its workflow; requires [Config.AllowResolve]
)

// actions lists every action, in the order of [Meta.Allowed].
var actions = []Action{
	Read, ReadInput, ReadAudit, Enqueue, Retry, Cancel, Bulk, Approve, ChangeSchedule, ChangeQueue, ChangeCluster, Backup, Delete, Resolve,
}

// isWrite reports whether [Config.ReadOnly] rejects the action.
func (a Action) isWrite() bool {
	switch a {
	case Read, ReadInput, ReadAudit, Backup:
		return false
	default:
		return true
	}
}

// A Target identifies the resource an action applies to. Fields that are unknown or
// irrelevant are empty.
type Target struct {
	Run      scheduler.RunID
	Task     string
	Queue    string
	Tenant   string
	Schedule string
	Node     string
	Count    int // number of runs or schedules, for [Bulk]

	// Site is set if a hub forwards the request to that site. The action must be allowed
	// both with only this field set, and on the resource at the site.
	Site string
}

// A Scope lists the tenants and queues a user can access. An empty list grants access
// to all of them, so [Config.Authorize] must reject users who belong to no tenant.
type Scope struct {
	Tenants []string
	Queues  []string
}
