// Package bridge is the one way into a scheduler for packages beside the root: tests, the console, remote workers. The root's
// users do not see it, neither on the package page nor in the types of their values.
package bridge

import (
	"context"
	"io"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Root is what the root package lets others do. S, O and C are its types *Scheduler, Option and Call, which this package cannot
// name: the root imports it.
type Root[S, O, C any] struct {
	Node  func(S) *node.Node                 // what works behind a scheduler
	Call  func(*store.Spec, *store.NewRun) C // the reverse of Calls, for one of them
	Codec func(O) worker.Codec               // that an option sets

	// Task returns a task by its name, as the root's Task[json.RawMessage, json.RawMessage], and what it says for all of its runs; nil if it
	// has no handler here, where nobody knows that.
	Task func(s S, name string) (task any, defaults *store.Spec)

	Worker func([]O) (Worker, error) // what options say of a process that only executes runs
	Test   func(Parts) O             // has a node made of other parts
	Zone   func(S) string            // of cron expressions that name none
	Drain  func(S) time.Duration     // how long Run lets handlers finish
	Fault  func(error) O             // has New refuse an option, for this reason

	// Calls returns calls as they travel, at least one. Those of a handler, which ctx tells, are for the tenant of its run. If they are for its own
	// scheduler, none can have the ID of that run.
	Calls func(ctx context.Context, calls []C, maxPayload int, own bool) (*store.Enqueue, error)

	// By is the root's By, with a network address.
	By func(ctx context.Context, author, note, from string) context.Context
	// Say adds a line to the log of the run whose handler has ctx.
	Say func(ctx context.Context, source, line string)
	// Refuse writes into the audit log what the author of ctx was refused.
	Refuse func(ctx context.Context, s S, action, target string, times int) error
	// RunNow is the root's RunNow for who has named the run, so that the call may be repeated.
	RunNow func(ctx context.Context, s S, schedule string, run [16]byte) error
	// WithItsRun reports whether CancelMany would leave a step, a *Run of the root, to a run above it that its RunFilter and keeps choose.
	WithItsRun func(s S, step, filter any, keeps func(run any) bool) bool
	// Replay plays what the root's Export has written, with these options, and returns how it is at the end and what was decided otherwise.
	Replay func(ctx context.Context, recording io.Reader, opts []O) (S, []node.Difference, error)
	// Settings says what the options are.
	Settings func(S) []Setting
}

// A Setting is what an option says.
type Setting struct {
	Name  string `json:"name"`            // of the option: "WithZone"
	Value string `json:"value,omitempty"` // "" if nothing is set
	Usual bool   `json:"usual,omitempty"` // it is the default
}

// ClockDoubt is [node.ClockDoubt].
const ClockDoubt = node.ClockDoubt

// ChangeMany is [node.ChangeMany].
func ChangeMany[ID any](ctx context.Context, list iter.Seq2[ID, error], change func(context.Context, ID) error) (done int, err error) {
	return node.ChangeMany(ctx, list, change)
}

// A Worker is what a process is made of that only executes runs. Of the node's fields it has those that matter to it.
type Worker struct {
	node.Config
	Drain time.Duration // how long handlers may take to finish
}

// Parts take the place of a node's own. A zero field changes nothing.
type Parts struct {
	Clock   clock.Clock                      // the time of day
	OpenLog func() (cluster.LogStore, error) // together with Storage: a disk without a folder; called for each opening
	Storage func() (node.Storage, error)
	Behind  int64 // bytes of the log that one of several nodes keeps for the others
	Alone   bool  // whatever the options say of a cluster

	MaxLevel uint16 // highest format level the node agrees to
}

// root is written once, while the root package is initialised.
var root any

// Open is called by the root package, as a value of a variable without a name.
func Open[S, O, C any](r Root[S, O, C]) struct{} {
	root = r
	return struct{}{}
}

// Of returns what the root package has opened:
//
//	var root = door.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call]()
func Of[S, O, C any]() Root[S, O, C] { return root.(Root[S, O, C]) }
