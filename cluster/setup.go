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

// Storage keeps the state on disk, written behind the log. The node owns it from
// [Open] on and closes it in [Node.Shutdown].
//
// The methods are not called concurrently, except that Backup may run beside
// Commit.
type Storage interface {
	// Image returns what was last committed, to be loaded at start. Its Meta is
	// zero if nothing ever was.
	Image() (*store.Image, error)

	// Commit writes f, f.Meta and the configuration as of f.Meta.Index in one
	// durable transaction. After an error nothing of it is kept, and the same
	// flush is committed again later.
	Commit(f *store.Flush, configuration []byte) error

	// Configuration returns what the last Commit or Restore brought, nil if
	// there was none.
	Configuration() []byte

	// Backup writes a consistent copy of everything and returns the position
	// and the configuration that the copy holds.
	Backup(w io.Writer) (store.Meta, []byte, error)

	// Restore replaces everything by a copy that Backup made, or, after an
	// error, leaves everything as it was.
	Restore(r io.Reader) error

	Close() error
}

// A Clock tells the time of day; it may step either way. One with a method Synchronised() bool
// says whether something keeps it right.
type Clock = clock.Clock

// Defaults and bounds of [Setup].
const (
	DefaultHeartbeat     = 500 * time.Millisecond
	DefaultElection      = 500 * time.Millisecond
	DefaultLease         = 400 * time.Millisecond
	DefaultMaxBatchBytes = 256 << 10
	DefaultDepth         = 2
	DefaultTrailingBytes = 256 << 20
	DefaultMaxWaiting    = 16 << 10
	DefaultMaxUnflushed  = 1 << 18

	// MaxEntryBytes bounds one log entry, and so one command.
	MaxEntryBytes = 4 << 20
)

// Setup is what a node is made of. ID and Storage are required; every other
// zero field means its default.
type Setup struct {
	// ID is the node's identity in the cluster, for ever.
	ID string

	// Dir is the folder of the log. "" keeps the log in memory: the node forgets
	// everything that Storage does not keep.
	Dir string

	// OpenLog opens the log that is kept in a folder, Dir, or makes one. Default: segments,
	// see package seglog. It is called again, after Close, when the log has failed; an error
	// that is not [ErrDamaged] means that it still fails. The simulator has disks of its own,
	// and no Dir.
	OpenLog func(dir string) (LogStore, error)

	// Cluster makes the node one of several. nil: it is a cluster of its own, without
	// a port. Heartbeat, Election and Lease of Cluster win over those here.
	Cluster *Config

	// OnSession is given the connections of other nodes' worker sessions, on a node
	// that leads. The connection is closed when it returns; it must return when ctx
	// ends.
	OnSession func(ctx context.Context, conn net.Conn, from string)

	// OnAsk answers a question that a node has asked by [Node.Ask], on the node that
	// leads, or of this very node by [Node.AskNode]. It is called without locks.
	OnAsk func(question []byte) ([]byte, error)

	Storage Storage
	Clock   Clock        // default: the system's clock
	Logger  *slog.Logger // called under locks: it must not block; default: none

	// Raft's timers. A lone node hears of nobody and is voted for by itself: its default is an hour.
	Heartbeat time.Duration // default 500 ms; must not exceed Election
	Election  time.Duration // default 500 ms
	Lease     time.Duration // default 400 ms; must not exceed Heartbeat

	// MaxBatchBytes bounds what is gathered for one entry (256 KiB). A single
	// larger call makes an entry of its own, up to MaxEntryBytes.
	MaxBatchBytes int

	// Depth is how many entries may be in flight: 1 to 4, default 2.
	Depth int

	// MaxWaiting bounds the calls that wait to be taken into an entry (16,384);
	// further ones get ErrOverloaded.
	MaxWaiting int

	// MaxUnflushed bounds the rows that are not yet in Storage (262,144), and with
	// them the memory that finished runs take: while so many wait, calls that
	// bring in work wait too, as long as their contexts last.
	MaxUnflushed int

	// TrailingBytes is about how much of the log is kept behind what Storage has
	// (256 MiB), for followers that fell behind.
	TrailingBytes int64

	// MaxLevel is the highest format level this node agrees to, and so holds the
	// whole cluster at that level. It cannot lower a level that is already active.
	// Default: [store.FormatLevel].
	MaxLevel uint16

	// Archived returns the index up to which an archive has the log. What it lacks stays in the log, up to [MaxHeldBack] bytes
	// more than otherwise. nil: there is none. It is called on the flusher's goroutine and must not block.
	Archived func() uint64

	// Prepare is called on the leader, under the state's read lock, just before
	// a batch is encoded: it may append commands to b and stamp what their bodies
	// leave open. Wall and Elapsed of b are set. A batch that was asked for by
	// Kick and stays empty becomes no entry. Prepare must not keep b.
	Prepare func(b *store.Batch, st *store.State)

	// Admit is asked on the leader whether it takes new runs, which other nodes may have forwarded. What it returns the caller gets. It
	// is called without locks, and must be short.
	Admit func(e *store.Enqueue) *OverloadedError

	// OnApply is called for each entry on the apply goroutine, under the state's
	// write lock: it must be short and may call no method of the node but Now and
	// Kick. b and its commands must not be kept; events are valid during the call,
	// their records for ever. It also runs for the entries that are replayed after a
	// start, before OnLead.
	OnApply func(st *store.State, index uint64, b *store.Batch, results []store.Result, events []store.Event)

	// OnLead is called under the state's write lock when the node begins or ends
	// to lead. It begins once all earlier entries are applied and the clocks are
	// set up. st is the state from then on; Prepare is called only between a
	// beginning and its end.
	OnLead func(st *store.State, leading bool)

	// OnDrop is called under the state's write lock, on a node that leads, after
	// an entry that Prepare has seen was not applied, or not surely: what the host
	// had reserved for it is to be decided again from st.
	OnDrop func(st *store.State)

	// OnReplace is called under the state's write lock after a copy of a leader's
	// state has taken the place of this node's: there were no events for what it
	// brought.
	OnReplace func()

	// Opened is called once, before any other function here, with the node that
	// Open is about to return.
	Opened func(n *Node)

	Observe Observe

	wrapLog func(LogStore) LogStore // tests put faults between raft and the log
}

// Observe are hooks for telemetry. They are called on the node's own goroutines,
// without locks held, and must be short.
type Observe struct {
	// Batch is called when an entry was applied, with its commands, its encoded size, and
	// the time from its encoding until its callers were answered.
	Batch func(commands, bytes int, took time.Duration)

	// Flush is called after an attempt to write rows to Storage.
	Flush func(rows int, took time.Duration, err error)

	// Leader is called when the node sees another leader, "" being none.
	Leader func(id string, term uint64)
}

// withDefaults returns the configuration to run with, or all its faults.
func (c Setup) withDefaults() (Setup, error) {
	if c.Cluster == nil {
		setDefault(&c.Heartbeat, alone)
		setDefault(&c.Election, alone)
		setDefault(&c.Lease, alone)
	}
	setDefault(&c.Heartbeat, DefaultHeartbeat)
	setDefault(&c.Election, DefaultElection)
	setDefault(&c.Lease, DefaultLease)
	setDefault(&c.MaxBatchBytes, DefaultMaxBatchBytes)
	setDefault(&c.MaxLevel, store.FormatLevel)
	setDefault(&c.Depth, DefaultDepth)
	setDefault(&c.MaxWaiting, DefaultMaxWaiting)
	setDefault(&c.MaxUnflushed, DefaultMaxUnflushed)
	setDefault(&c.TrailingBytes, DefaultTrailingBytes)
	if c.Clock == nil {
		c.Clock = clock.System
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}

	var found faults
	if c.Cluster != nil {
		c.Cluster = c.Cluster.withTimers(c.Heartbeat, c.Election, c.Lease)
		c.Heartbeat, c.Election, c.Lease = c.Cluster.Heartbeat, c.Cluster.Election, c.Cluster.Lease
		if err := c.Cluster.Validate(c.ID); err != nil {
			found = append(found, err)
		}
	} else {
		found.timers(c.Heartbeat, c.Election, c.Lease)
	}

	bad := found.bad
	bad(c.ID == "", "no ID")
	bad(c.Storage == nil, "no Storage")
	bad(c.MaxBatchBytes < 0 || c.MaxBatchBytes > MaxEntryBytes, "batch of %d bytes is not in 1…%d", c.MaxBatchBytes, MaxEntryBytes)
	bad(c.MaxLevel > store.FormatLevel, "MaxLevel must be at most %d, got %d", store.FormatLevel, c.MaxLevel)
	bad(c.Depth < 1 || c.Depth > 4, "depth %d is not in 1…4", c.Depth)
	bad(c.MaxWaiting < 0 || c.MaxUnflushed < 0 || c.TrailingBytes < 0, "negative bound")
	return c, errors.Join(found...)
}

// withTimers returns a copy with defaults, which the host cannot change any more. Its own timers
// win over the given ones.
func (c *Config) withTimers(heartbeat, election, lease time.Duration) *Config {
	own := *c
	own.Peers, own.Join = slices.Clone(own.Peers), slices.Clone(own.Join)
	setDefault(&own.MaxClockSkew, DefaultMaxClockSkew)
	own.Heartbeat, own.Election, own.Lease = cmp.Or(own.Heartbeat, heartbeat), cmp.Or(own.Election, election), cmp.Or(own.Lease, lease)
	return &own
}

// alone is the default of a lone node's raft timers, each of which wakes an idle process for nothing.
const alone = time.Hour

func setDefault[T comparable](field *T, value T) {
	if *field == *new(T) {
		*field = value
	}
}
