package node

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Config is what a process is made of. It was checked when it was filled in.
type Config struct {
	// ID names the node. "" is the name that the folder has, or else a new one.
	ID string

	Dir     string                                     // "" keeps everything in memory
	OpenLog func(dir string) (cluster.LogStore, error) // nil: segments
	Storage func() (Storage, error)                    // instead of Dir: the simulator has disks of its own
	Cluster *cluster.Config                            // nil: the node is alone
	Behind  int64                                      // bytes of the log that are kept for other nodes; 0: as usual

	MaxLevel uint16 // highest format level the node agrees to; 0: [store.FormatLevel]

	// The application, and its release.
	App        string
	Generation uint64

	Handlers   map[string]worker.Handler   // by task
	Tasks      []string                    // that are asked for here, besides those that have handlers
	Queues     map[string]store.Queue      // that are declared
	Tenants    map[string]store.Queue      // that are declared, by name
	Uses       []string                    // queues of the tasks that have handlers
	Middleware []Middleware                // the first one is the outermost
	Slots      int                         // handlers at a time; 0: none
	Packs      bool                        // some of the handlers do many runs at a time
	Labels     []store.Pair                // of the worker, sorted
	Resources  []store.Use                 // that the worker has, sorted
	Codec      worker.Codec                // nil: inputs and results are as they are
	Host       any                         // what handlers get as the host of their attempt
	MaxPayload int                         // bytes of a result and of a checkpoint
	Triggers   map[string]triggereval.Func // written in Go, by name
	Zone       string                      // default time zone of cron expressions
	Drain      time.Duration               // how long a graceful shutdown waits for handlers
	Retention  dispatch.Retention
	Backups    backup.Policy

	// Declare puts in force what the application declares. It is called at the end of the start, when this node takes part
	// and calls from outside are not taken yet.
	Declare func(ctx context.Context) error
	// Undeclared returns what of that is not in force, a sentence each, for [Node.Health].
	Undeclared func() []string

	// Failed, Recovered and Missed, if set, get the runs that have failed for good, the first of a schedule that succeeds after such
	// runs, and the ticks that do no work.
	Failed, Recovered func(ctx context.Context, r *store.Run, wall, elapsed int64)
	Missed            func(ctx context.Context, sc *store.Schedule, t *store.Tick)

	// Background are functions that are called once the node is ready, each on a goroutine of its own. The shutdown waits for them.
	Background []func(ctx context.Context) error

	Clock         clock.Clock
	LogTo         slog.Handler // gets the lines of the scheduler, on a goroutine of its own
	HandlerLogger *slog.Logger // is for handlers alone, who may wait for it
	Meters        metric.MeterProvider
	Tracers       trace.TracerProvider
}

// Storage is what a node keeps its state in and reads its history from.
type Storage interface {
	cluster.Storage
	FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error)
	Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error]
	Count(ctx context.Context, q *store.Query, by store.Field, but []store.Unflushed) (store.Tally, error)
	Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error]
	Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error]
	Events(fromIndex uint64) iter.Seq2[store.PackedEvents, error]
}

// author names the application as the author of a change.
func (c *Config) author() string {
	if c.App == "" {
		return ""
	}
	return fmt.Sprintf("%s/%d", c.App, c.Generation)
}

// executes reports whether the node has a worker.
func (c *Config) executes() bool { return c.Slots > 0 && len(c.Handlers) > 0 }

// Keys of log lines.
const (
	keyNode     = "node_id"
	keyPeer     = "peer"
	keyError    = "error"
	keyReason   = "reason"
	keyRun      = "run_id"
	keySchedule = "schedule_id"
	keyQueue    = "queue"
	keyLimit    = "limit"
	keySlots    = "slots"
	keySince    = "since"
	keyStack    = "stack"
	keyOption   = "option"
	keyLeftOut  = "left_out" // how many
	keyHandlers = "handlers" // that run
	keyWithin   = "within"   // the time that they have
)
