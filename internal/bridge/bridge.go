// Package bridge lets the module's packages call unexported functions of the root
// package, worker/exec and console, which keeps those out of the public API. Most convert
// opaque public types or build options. The rest are operations that need the root's
// types, such as Replay and SendUpdate; any other operation belongs on [node.Node].
package bridge

import (
	"context"
	"io"
	"iter"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// PublicTypeConverters gives other packages access to the root package's internals. The
// type parameters stand for root package types, since importing them would be a cycle.
type PublicTypeConverters[Scheduler, Option, Call, Filter, Run any] struct {
	Node     func(Scheduler) *node.Node
	Settings func(Scheduler) []Setting

	// Task returns a Task[json.RawMessage, json.RawMessage] with the given defaults,
	// which may be nil. Defaults returns those of a task declared with a []RunOption.
	Task     func(name string, defaults *store.TaskDefaults) any
	Defaults func(name string, opts any) (*store.TaskDefaults, error)

	// WithRawInput replaces a call's input with JSON that a client has encoded. Unlike
	// Task.With, it adds no escapes, so the input never grows.
	WithRawInput func(c Call, input []byte) Call

	// WithHandlerTenant gives a call that has no tenant that of the handler which enqueues it.
	WithHandlerTenant func(c Call, tenant string) Call

	// DefaultRetention returns an option that restores the retention of production.
	DefaultRetention func() Option

	// Get and Await also return the stored run, whose payloads have their trailers.
	Get, Await func(ctx context.Context, s Scheduler, id store.RunID) (Run, *store.Run, error)

	Reconciler func(Scheduler) *reconcile.Reconciler

	// DescribeTrigger is like the method DescribeIn of a scheduler.Trigger, but names its exclusions.
	DescribeTrigger func(trigger any, lang cron.Lang) string

	// OutlineSchedules yields the matches of a scheduler.ScheduleFilter, for counting.
	OutlineSchedules func(ctx context.Context, s Scheduler, filter any) iter.Seq2[reconcile.Outline, error]

	// EncodeQueue and DecodeQueue convert to and from the JSON of a scheduler.Queue. The former
	// also converts a tenant.
	EncodeQueue func(store.Queue) ([]byte, error)
	DecodeQueue func(name string, data []byte) (store.Queue, error)

	// DescribeInput says whether this node's handler of a task rejects input or
	// ignores some of its fields. The text is empty if it does neither.
	DescribeInput func(s Scheduler, task string, input []byte) (text string, rejected bool)

	// CommandInfo extends the option that registers a command's handler with its description.
	CommandInfo func(handler Option, task string, describe func(*store.CommandInfo)) Option

	// Replay turns an exported recording into a read-only scheduler, and returns
	// the decisions that opts changed.
	Replay func(ctx context.Context, recording io.Reader, opts []Option) (Scheduler, []node.ReplayMismatch, error)

	Codec         func(Option) worker.Codec
	Worker        func([]Option) (node.Config, *reconcile.WorkerDeclarations, error) // rejects options that remote workers do not support
	Override      func(TestOverrides) Option
	Offsite       func(create func() backup.OffsiteUploader) Option
	BackupKeys    func(crypt.Keys) Option
	Commands      func(*taskinfo.Catalog) Option // describes the tasks of "escapement serve"
	InvalidOption func(error) Option             // makes New fail with the error
	Stub          func(handler Option) Option    // see schedulertest.Stub
	EnqueueOnly   func() Option                  // as the last option, makes a scheduler for schedulertest.Client

	// InSandbox adapts all options of a scheduler to a test. Sandboxed returns an option
	// that there applies the result of confined, if not nil, in place of usual.
	InSandbox func(*sandbox.Sandbox, []Option) []Option
	Sandboxed func(usual Option, confined func(*sandbox.Sandbox) Option) Option

	// ScrapedMeters adds a provider that WithMeterProvider does not replace.
	ScrapedMeters func(metric.MeterProvider) Option

	// Inspect returns what options configure, and their scheduler.Codec. It ignores errors.
	Inspect func(opts ...Option) (cfg node.Config, codec any)

	// AfterDrain makes a remote worker call f when it stops, while its client still works.
	AfterDrain func(f func()) Option

	// Standby implements remote.WithStandby. Start calls newLink.
	Standby func(newLink func(Scheduler) (node.StandbyLink, error)) Option

	// Site makes the scheduler a site, and runs link in the background. opts must be
	// WithLabel or WithConcurrency, and set the labels and capacity.
	Site func(name string, opts []Option, link func(ctx context.Context, s Scheduler, labels []store.Pair, capacity int) error) Option

	// HandlerSet validates options that register handlers. HandlerFeed makes a node or
	// remote worker take its handlers from a feed, and a node's schedule files authoritative.
	HandlerSet  func(handlers []Option) (*node.HandlerSet, error)
	HandlerFeed func(*node.HandlerFeed) Option

	// Calls encodes calls as an enqueue command. In a handler they inherit the
	// run's tenant. Set own if they go to the scheduler that runs the handler,
	// where they must not reuse that run's ID. client is the scheduler.Client that
	// sends them, or nil, and e is the sender's edition.
	Calls func(ctx context.Context, client any, e edition.Edition, calls []Call, maxPayload int, own bool) (*store.Enqueue, error)
	Call  func(*store.Spec, *store.NewRun) Call

	// StepResult returns the JSON of a value that a handler records like an inline step.
	StepResult func(context.Context, payload.Encoded) ([]byte, error)
	Usage      func(Scheduler) *usage.Reporter

	// DeliverStart takes the place of EnqueueMany for the call of a SendOrStart or CallOrStart.
	DeliverStart func(ctx context.Context, calls []Call) (recipient store.RunID, handled bool, err error)

	// DeliverEach takes the place of EnqueueMany for the calls of scheduler.EnqueueEach. client
	// must have the method EnqueueEach, and ids is a []scheduler.RunID.
	DeliverEach func(ctx context.Context, client any, calls []Call) (ids any, handled bool, err error)

	// RunOption converts runspec.OptionValues to a scheduler.RunOption.
	RunOption func(values map[string]any) any

	// Reschedule builds the command for a run and its []RunOption.
	Reschedule func(id store.RunID, opts any) (*store.Reschedule, error)

	// SendRequest sends the scheduler.SignalRequest of an update, which must have a key,
	// and returns its recipient without waiting for the reply.
	SendRequest func(ctx context.Context, s Scheduler, req any) (store.RunID, error)
	// SendUpdate sends an untyped request of an update, and waits for its reply.
	SendUpdate func(ctx context.Context, s Scheduler, req any) (recipient store.RunID, reply Run, err error)

	Query func(Scheduler, *Filter) *store.Query
	Run   func(Scheduler, *store.Run) Run

	// RetriedByDefault reports whether a bulk retry that names no state selects a run.
	RetriedByDefault func(*Run) bool

	// Stats returns a scheduler.Stats that lists only the given tenants, and those of the
	// given queues that exist. The caller waits until the state is readable.
	Stats func(s Scheduler, queues, tenants []string) any

	// Workers returns a []scheduler.Worker, with the status of those that are sites.
	Workers func(context.Context, Scheduler, []node.WorkerInfo) (any, error)

	Lookup func(Scheduler) RunLookup[Run]

	// Tick converts one of [reconcile.TickExplanations] to a scheduler.Tick.
	Tick func(*store.Tick, *time.Location) any

	// Error returns the public form of a node error, prefixed with the formatted
	// operation, or nil if err is nil.
	Error func(err error, format string, args ...any) error
}

// A Setting is the effective value of a scheduler option.
type Setting struct {
	Name  string `json:"name"`            // for example "WithZone"
	Value string `json:"value,omitempty"` // empty if unset
	Usual bool   `json:"usual,omitempty"` // Value is the default
}

// TestOverrides replaces node components in tests. Zero fields have no effect.
type TestOverrides struct {
	Clock         clock.Clock
	OpenLog       func() (cluster.LogStore, error) // with Storage, replaces the data directory; called on every open
	Storage       func() (replica.Storage, error)
	TrailingBytes int64  // log bytes retained for lagging followers
	MaxLevel      uint16 // highest format level the node agrees to

	Dispatch func(*dispatch.Config) // adjusts the dispatcher's configuration
	Load     func() load.Report     // replaces the measured load, also of a remote worker
}
