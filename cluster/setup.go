package cluster

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// Storage persists the replicated state asynchronously, so it may lag the Raft log.
// The node owns the Storage after [Open] succeeds and closes it in [Node.Shutdown].
//
// Methods are never called concurrently, except Backup with Commit.
type Storage interface {
	// Image returns the last committed state. Its Meta is zero if there is none.
	Image() (*store.Image, error)

	// Commit durably writes f, f.Meta and the Raft configuration at f.Meta.Index in
	// one transaction. On error it must have no effect; the same flush is retried.
	Commit(f *store.Flush, configuration []byte) error

	// Configuration returns the configuration from the last Commit or Restore, or nil.
	Configuration() []byte

	// Backup writes a consistent snapshot and returns its log position and configuration.
	Backup(w io.Writer) (store.Meta, []byte, error)

	// Restore atomically replaces the contents with a snapshot written by Backup.
	Restore(r io.Reader) error

	Close() error
}

// A Clock returns wall time, which may step in either direction. It may also
// implement Synchronised() bool to report synchronization, for example by NTP.
type Clock = clock.Clock

// Defaults and limits of [Setup].
const (
	DefaultHeartbeat     = 500 * time.Millisecond
	DefaultElection      = 500 * time.Millisecond
	DefaultLease         = 400 * time.Millisecond
	DefaultMaxBatchBytes = 256 << 10
	DefaultDepth         = 2
	DefaultTrailingBytes = 256 << 20
	DefaultMaxWaiting    = 16 << 10
	DefaultMaxUnflushed  = 1 << 18

	// MaxEntryBytes is the maximum size of a log entry, and thus of a command. A
	// command that carries a finished run or its signals, such as a retry, may be larger.
	MaxEntryBytes = 4 << 20

	// maxRestoringBytes replaces MaxEntryBytes for such commands. Their sender cannot
	// split them, and a run may hold 8 MiB each of unread and undecodable signals, plus
	// those that it inherited. It must stay below the 64 MiB limit of a backup frame.
	maxRestoringBytes = 48 << 20
)

// Setup holds a node's dependencies, limits and hooks. ID and Storage are required;
// other zero fields take their defaults.
type Setup struct {
	// ID is the node's permanent identity in the cluster.
	ID string

	// Dir is the log directory. If it is empty, the log is held in memory and only
	// what Storage has survives a restart.
	Dir string

	// OpenLog opens or creates the log in Dir. The default is package seglog. After
	// a log failure it is called again, following Close, until it succeeds or
	// returns [ErrDamaged]. It is called even if Dir is empty.
	OpenLog func(dir string) (LogStore, error)

	// Cluster configures replication. If it is nil, the node runs alone and opens
	// no port. Its Raft timeouts override those of Setup.
	Cluster *Config

	// OnSession serves another node's worker session on the leader. It must return
	// when ctx is done. The connection is closed afterward.
	OnSession func(ctx context.Context, conn net.Conn, from string)

	// OnAsk handles queries sent with [Node.Ask] or [Node.AskNode]. No locks are held.
	OnAsk func(query []byte) ([]byte, error)

	Storage Storage
	Clock   Clock        // default: the system clock
	Logger  *slog.Logger // called under locks, so it must not block; default: discard

	// Raft timeouts. Without Cluster, all three default to one hour.
	Heartbeat time.Duration // default 500 ms; must not exceed Election
	Election  time.Duration // default 500 ms
	Lease     time.Duration // default 400 ms; must not exceed Heartbeat

	// MaxBatchBytes limits the size of a batch (default 256 KiB), with two
	// exceptions. A single call may be as large as MaxEntryBytes, and one call may
	// share an entry with workers' results up to four times this size in total.
	MaxBatchBytes int

	// Depth is how many entries may be in flight: 1 to 4, default 2. If it is not set,
	// a follower forwards more batches than that while commits are slow.
	Depth int

	// MaxWaiting limits the calls queued for batching (default 16,384). Further
	// calls fail with ErrOverloaded.
	MaxWaiting int

	// MaxUnflushed limits the rows not yet written to Storage (default 262,144),
	// and thus the memory held by finished runs. At the limit, calls that add work
	// block until a flush completes or their context is done. A follower whose
	// flushes are failing stops applying entries until one succeeds.
	MaxUnflushed int

	// Eviction, if set, limits the memory of pending runs. Its Source must read
	// from Storage. Records from the state and its events may then be
	// [store.Run.Evicted]; see [Node.LoadPayloads]. Storage always receives
	// complete records.
	Eviction *store.Eviction

	// FindPayloads, if set, searches other nodes or backups for the evicted payloads
	// of runs; see [Node.Repair]. It passes found any encoded records or log entries
	// that may hold them, and can stop once found returns true. It blocks flushes
	// and shutdown, so its requests must time out.
	//
	// An error means that the search was incomplete and may succeed later. Payloads
	// that are still missing are then not marked as lost.
	FindPayloads func(ctx context.Context, runs []*store.Run, found func(data []byte) (done bool)) error

	// TrailingBytes is the approximate amount of flushed log retained for lagging
	// followers (default 256 MiB).
	TrailingBytes int64

	// MaxLevel is the highest data format version that this node supports. The
	// cluster does not upgrade beyond it, but a level that is already active is
	// never lowered. Default: [store.FormatLevel].
	MaxLevel uint16

	// Archived, if set, returns the last archived index. Later entries are
	// retained, up to [MaxHeldBack] extra bytes. It runs on the flusher's goroutine
	// and must not block.
	Archived func() uint64

	// Prepare is called on the leader, under the state's read lock, just before b
	// is encoded and after its timestamps are set. It may append commands and fill
	// in existing ones, but must not retain b. An empty batch is discarded.
	Prepare func(b *store.Batch, st *store.State)

	// Admit is called on the leader for each enqueue, including forwarded ones. A
	// non-nil result is returned to the caller. It runs without locks and must be fast.
	Admit func(e *store.Enqueue) *OverloadedError

	// OnApply is called for each entry, including those replayed at startup, under
	// the state's write lock. It must be fast and may call only Now and Kick on the
	// node. It may retain the records in events, but not events, b or its commands.
	OnApply func(st *store.State, index uint64, b *store.Batch, results []store.Result, events []store.Event)

	// OnLead is called under the state's write lock when the node gains or loses
	// leadership. Leadership starts once all earlier entries are applied and the
	// clocks are initialized, and st is valid from then on. Prepare is called only
	// while leading.
	OnLead func(st *store.State, leading bool)

	// OnDrop is called on the leader, under the state's write lock, when a prepared
	// entry failed or its outcome is unknown. Reservations made in Prepare must be
	// rebuilt from st.
	OnDrop func(st *store.State)

	// OnReplace is called under the state's write lock after a snapshot has
	// replaced the state. A snapshot produces no events.
	OnReplace func()

	// BeforeBootstrap is called when the node is about to create a new cluster,
	// because neither it nor any peer has data. It may instead restore a backup
	// into Storage and the empty log; see [RestoredLog]. An error stops the node.
	BeforeBootstrap func(ctx context.Context, log LogStore) error

	// Opened is called once, before any other hook, with the node that Open will return.
	Opened func(n *Node)

	Observe Observe

	maxForwarded int                     // see [forwardWindow]
	wrapLog      func(LogStore) LogStore // fault injection for tests
}

// Observe holds telemetry hooks. They run on the node's goroutines without locks
// and must be fast.
type Observe struct {
	// Batch reports an applied entry's command count, encoded size and commit latency.
	Batch func(commands, bytes int, took time.Duration)

	// Flush is called after an attempt to write rows to Storage.
	Flush func(rows int, took time.Duration, err error)

	// Leader is called when the leader changes; id is "" if there is none.
	Leader func(id string, term uint64)
}

func (c Setup) withDefaults() (Setup, error) {
	if c.Cluster == nil {
		c.Heartbeat = cmp.Or(c.Heartbeat, singleNodeTimeout)
		c.Election = cmp.Or(c.Election, singleNodeTimeout)
		c.Lease = cmp.Or(c.Lease, singleNodeTimeout)
	}
	c.Heartbeat = cmp.Or(c.Heartbeat, DefaultHeartbeat)
	c.Election = cmp.Or(c.Election, DefaultElection)
	c.Lease = cmp.Or(c.Lease, DefaultLease)
	c.MaxBatchBytes = cmp.Or(c.MaxBatchBytes, DefaultMaxBatchBytes)
	c.MaxLevel = cmp.Or(c.MaxLevel, store.FormatLevel)
	c.maxForwarded = cmp.Or(c.Depth, maxForwardedBatches)
	c.Depth = cmp.Or(c.Depth, DefaultDepth)
	c.MaxWaiting = cmp.Or(c.MaxWaiting, DefaultMaxWaiting)
	c.MaxUnflushed = cmp.Or(c.MaxUnflushed, DefaultMaxUnflushed)
	c.TrailingBytes = cmp.Or(c.TrailingBytes, DefaultTrailingBytes)
	c.Clock = cmp.Or[Clock](c.Clock, clock.System)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))

	var errs validationErrors
	if c.Cluster != nil {
		c.Cluster = c.Cluster.withTimeouts(c.Heartbeat, c.Election, c.Lease)
		c.Heartbeat, c.Election, c.Lease = c.Cluster.Heartbeat, c.Cluster.Election, c.Cluster.Lease
		if err := c.Cluster.Validate(c.ID); err != nil {
			errs = append(errs, err)
		}
	} else {
		errs.checkTimeouts(c.Heartbeat, c.Election, c.Lease)
	}

	rejectIf := errs.addIf
	rejectIf(c.ID == "", "ID is required")
	rejectIf(c.Eviction != nil && c.Eviction.CacheBytes < 0, "Eviction.CacheBytes must not be negative")
	rejectIf(c.Storage == nil, "Storage is required")
	rejectIf(c.MaxBatchBytes < 0 || c.MaxBatchBytes > MaxEntryBytes, "MaxBatchBytes is %d, must be between 1 and %d", c.MaxBatchBytes, MaxEntryBytes)
	rejectIf(c.MaxLevel > store.FormatLevel, "MaxLevel must be at most %d, got %d", store.FormatLevel, c.MaxLevel)
	rejectIf(c.Depth < 1 || c.Depth > 4, "Depth must be between 1 and 4, got %d", c.Depth)
	rejectIf(c.MaxWaiting < 0 || c.MaxUnflushed < 0 || c.TrailingBytes < 0, "MaxWaiting, MaxUnflushed and TrailingBytes must not be negative")
	return c, errors.Join(errs...)
}

func (c *Config) withTimeouts(heartbeat, election, lease time.Duration) *Config {
	clone := *c
	clone.Peers, clone.Join = slices.Clone(clone.Peers), slices.Clone(clone.Join)
	clone.MaxClockSkew = cmp.Or(clone.MaxClockSkew, DefaultMaxClockSkew)
	clone.Heartbeat, clone.Election, clone.Lease = cmp.Or(clone.Heartbeat, heartbeat), cmp.Or(clone.Election, election), cmp.Or(clone.Lease, lease)
	return &clone
}

// singleNodeTimeout is the default for Raft's heartbeat, election and leader lease
// timeouts when there is no cluster. It is long so that an idle node rarely wakes.
const singleNodeTimeout = time.Hour
