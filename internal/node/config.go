package node

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Config configures a [Node]. The caller must have validated it.
type Config struct {
	// ID identifies the node. If empty, the data directory's ID or a new one is used.
	ID string

	// Usage reports the application's probable mistakes.
	Usage *usage.Reporter

	Dir           string                                     // data directory; empty means in memory
	OpenLog       func(dir string) (cluster.LogStore, error) // nil means the segment log
	Storage       func() (replica.Storage, error)            // replaces Dir in the simulator
	Cluster       *cluster.Config                            // nil for a single node
	TrailingBytes int64                                      // log bytes retained for followers; 0 means the default
	RunCache      int                                        // bytes of pending runs cached in memory; 0 means the default
	NoOvertaking  bool                                       // see [dispatch.Config]
	DiskReserve   *int64                                     // available bytes below which runs are rejected; nil means an estimate

	// Standby, if set, lets the node start while another process owns Dir. It is passed Host.
	Standby func(host any) (StandbyLink, error)

	MaxLevel uint16 // highest data format version to activate; 0 means [store.FormatLevel]

	AdjustDispatch func(*dispatch.Config) // set only by tests
	Load           func() load.Report     // replaces the measured load in tests

	// The application's name and release number.
	App        string
	Generation uint64

	// Edition selects the defaults of this process.
	Edition edition.Edition

	// AcceptedFindings holds the names from scheduler.WithAcceptedFindings.
	AcceptedFindings []string

	Registry

	// Feed, if set, replaces the handlers of Registry while the process runs. Redeclare is
	// then called, and must not block.
	Feed      *HandlerFeed
	Redeclare func()

	// DescribeInput checks an input for another node; see [TaskQuery]. It may be nil.
	DescribeInput func(task string, input []byte) (text string, rejected bool)

	Slots        int           // concurrent handlers; 0 disables the worker
	Labels       []store.Pair  // worker labels, sorted
	Resources    []store.Use   // worker resources, sorted
	Codec        worker.Codec  // optional
	Host         any           // returned by [worker.Execution.Host]
	MaxPayload   int           // in bytes
	Zone         string        // default time zone of cron expressions
	DrainTimeout time.Duration // how long a graceful shutdown waits for handlers
	AfterDrain   func()        // if set, a remote worker calls it before closing its client
	Retention    dispatch.RetentionPolicy
	Backups      backup.Policy
	Offsite      backup.OffsiteUploader // nil if disabled
	BackupKeys   crypt.Keys             // for every kind of backup
	AutoRestore  bool                   // restore the latest backup instead of creating an empty cluster

	Site string // the name under which the cluster attaches to a hub, if it does

	// CrashReports makes a node or remote worker that has a directory set Recorder.
	CrashReports bool
	Recorder     *postmortem.Recorder

	// Declare stores the schedules and other settings declared in the application's
	// code. It runs after the node has joined and before it accepts calls.
	Declare func(ctx context.Context) error
	// Undeclared returns a [Node.Health] problem for each declaration not yet applied.
	Undeclared func() []health.Problem

	// Optional callbacks for a permanently failed run, a schedule's first success
	// after failures, and a tick that started no run.
	Failed, Recovered func(ctx context.Context, r *store.Run, wall, elapsed int64)
	Missed            func(ctx context.Context, sc *store.Schedule, t *store.Tick)

	// Commands describes the tasks of "escapement serve". It is nil in other programs.
	Commands *taskinfo.Catalog

	// Background functions each run on a goroutine once the node is ready. Shutdown
	// waits for them.
	Background []func(ctx context.Context) error

	Clock         clock.Clock
	LogHandler    slog.Handler // receives the scheduler's logs asynchronously
	HandlerLogger *slog.Logger // used by handlers; may block
	Meters        metric.MeterProvider
	ScrapedMeters metric.MeterProvider // behind a service's /metrics; gets the same as Meters
	Tracers       trace.TracerProvider
}

// AppAuthor returns the author that is recorded for an application's own changes,
// or "" for an unnamed application.
func AppAuthor(app string, generation uint64) string {
	if app == "" {
		return ""
	}
	return fmt.Sprintf("%s/%d", app, generation)
}

// MaxSlots caps concurrency so that arithmetic on slot counts cannot overflow.
const MaxSlots = 1 << 20

func (c *Config) hasWorker() bool { return c.Slots > 0 && len(c.Handlers) > 0 }

const (
	keyNode     = "node_id"
	keyPeer     = "peer"
	keyError    = "error"
	keyReason   = "reason"
	keyProblem  = "problem"
	keySubject  = "subject"
	keyRun      = "run_id"
	keySchedule = "schedule_id"
	keyQueue    = "queue"
	keyLimit    = "limit"
	keySlots    = "slots"
	keySince    = "since"
	keyStack    = "stack"
	keyOption   = "option"
	keyDropped  = "left_out"
	keyHandlers = "handlers"
	keyWithin   = "within"
)

func (c *Config) logsPath() string {
	if c.Dir == "" {
		return ""
	}
	return filepath.Join(c.Dir, storageops.RunLogsFile)
}
