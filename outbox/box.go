package outbox

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// root lets this package reach the internals behind package scheduler's public types.
var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// A Box is an outbox table in your database. It is safe for concurrent use.
type Box struct {
	database Database
	table    string
	notify   bool
	codec    worker.Codec // may be nil
	edition  edition.Edition
	err      error // configuration error, returned by every call

	ids          node.IDGenerator
	onceCalls    idempotencyKeyTracker
	warnedOfPool atomic.Bool

	mu     sync.Mutex // guards relays
	relays map[*relay]struct{}
}

// An Option configures a [Box].
type Option func(*Box)

// Table sets the table name, such as "app.outbox". The default is
// "escapement_outbox". [Once] uses a second table with the suffix "_done".
func Table(name string) Option { return func(b *Box) { b.table = name } }

// Notify sends a PostgreSQL notification with each commit, on a channel named
// exactly like the [Table]. Other processes can LISTEN on it and call [Box.Wake];
// quote a qualified name, as in LISTEN "app.outbox". It is off by default because
// PostgreSQL serializes the commits of notifying transactions.
func Notify() Option { return func(b *Box) { b.notify = true } }

// Codec encodes inputs before they are written to the table. Pass the same codec as to
// [scheduler.WithCodec]. Without this option, the table holds inputs in plaintext.
// The codec does not apply to [Once] results.
func Codec(c scheduler.Codec) Option {
	return func(b *Box) {
		if c == nil {
			b.err = fmt.Errorf("outbox: codec is nil: %w", scheduler.ErrInvalid)
			return
		}
		b.codec = root.Codec(scheduler.WithCodec(c))
	}
}

// Edition applies the rules of [scheduler.WithEdition] to the calls that the Box accepts. It
// then refuses an input that JSON would change, and takes the options that a task leaves unset
// from the registered task. The edition of the relay's node does not apply to them.
func Edition(year int) Option {
	e, err := edition.Parse(year)
	payload.Follow(e)
	return func(b *Box) {
		if err != nil {
			b.err = fmt.Errorf("outbox: %w: %w", err, scheduler.ErrInvalid)
		}
		b.edition = e
	}
}

// validTableName matches an unquoted, optionally schema-qualified table name.
var validTableName = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*\.)?[A-Za-z_][A-Za-z0-9_]{0,50}$`)

// New creates a Box without accessing the database. If an option is invalid, calls
// that use the Box return [scheduler.ErrInvalid].
func New(database Database, opts ...Option) *Box {
	b := &Box{database: database, table: "escapement_outbox", relays: make(map[*relay]struct{})}
	for _, o := range opts {
		o(b)
	}

	switch {
	case database < Postgres || database > SQLite:
		b.err = fmt.Errorf("outbox: database must be Postgres, MySQL or SQLite, got %d: %w", database, scheduler.ErrInvalid)
	case !validTableName.MatchString(b.table):
		b.err = fmt.Errorf("outbox: table name %q must be an identifier of at most 51 letters, digits and underscores: %w", b.table, scheduler.ErrInvalid)
	case b.notify && database != Postgres:
		b.err = fmt.Errorf("outbox: Notify requires Postgres: %w", scheduler.ErrInvalid)
	}
	return b
}

// Enqueue adds a row to the outbox in tx, requesting a run of call. It returns the ID
// that the run will have. A relay creates the run after tx commits, so no scheduler
// needs to be reachable now. A [scheduler.In] delay starts now, by the local clock.
//
// A call with [scheduler.Unique] is dropped if another run holds its key when it is
// relayed, even a run that started before tx committed. The relay logs and counts
// dropped calls. If a run must follow every commit, use [scheduler.Debounce] instead.
// If a call is dropped or merged into another run, no run ever has the returned ID.
//
// Errors: [scheduler.ErrInvalid], [scheduler.ErrPayloadTooLarge] and database
// errors. Others, such as an unknown task, surface in [Box.Relay].
func (b *Box) Enqueue(ctx context.Context, tx Tx, call scheduler.Call) (scheduler.RunID, error) {
	ids, err := b.EnqueueMany(ctx, tx, []scheduler.Call{call})
	if err != nil {
		return scheduler.RunID{}, err
	}
	return ids[0], nil
}

const (
	maxPayload       = 1 << 20 // upper bound; the scheduler enforces its own limit
	maxRowsPerInsert = 128
)

// EnqueueMany is like [Box.Enqueue] for several calls, and returns their IDs in
// order. To fit MySQL's packet limit, it uses one statement per 128 calls or 2 MiB.
func (b *Box) EnqueueMany(ctx context.Context, tx Tx, calls []scheduler.Call) ([]scheduler.RunID, error) {
	if b.err != nil || len(calls) == 0 {
		return nil, b.err
	}
	e, err := root.Calls(ctx, nil, b.edition, calls, maxPayload, true)
	if err != nil {
		return nil, fmt.Errorf("outbox: %w", err)
	}
	if err := node.EncodeInputs(ctx, b.codec, e, maxPayload); err != nil {
		return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[0].Task(), err)
	}

	ids, args := make([]scheduler.RunID, len(calls)), make([]any, 0, 3*len(calls))
	tuples, now := make([]string, len(calls)), time.Now()
	for i := range e.Runs {
		run := &e.Runs[i]
		if run.ID.IsZero() {
			run.ID = b.ids.Next(now)
		}
		if e.SharesTrace(i) {
			run.Trace = telemetry.CaptureTrace(ctx)
		}
		// Anchor delays to the present rather than to delivery, unless that overflows.
		var delayStart int64
		if at := now.UnixNano(); run.Clock == store.Elapsed && run.Due > 0 && run.Due < math.MaxInt64-at {
			run.Clock, run.Due, delayStart = store.Wall, at+run.Due, at
		}
		body, err := encodeBody(e.Specs[run.Spec], *run, delayStart)
		if err != nil {
			return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[i].Task(), err)
		}
		ids[i] = scheduler.RunID(run.ID)
		args = append(args, run.ID.String(), calls[i].Task(), body)
		if tuples[i] = "(?, ?, ?)"; run.Debounce != nil {
			tuples[i] = "(?, ?, " + b.withTimestamp("?") + ")"
		}
	}

	b.warnIfPool(ctx, tx, calls[0].Task())
	for len(args) > 0 {
		n := 0
		for size := 0; n < len(args) && n < 3*maxRowsPerInsert && size < maxBatchBytes; n += 3 {
			size += len(args[n+2].([]byte))
		}
		batchArgs, rows := args[:n], strings.Join(tuples[:n/3], ", ")
		args, tuples = args[n:], tuples[n/3:]
		if _, err := tx.ExecContext(ctx, b.expandSQL("INSERT INTO {box} (id, task, body) VALUES "+rows), batchArgs...); err != nil {
			return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[0].Task(), err)
		}
	}
	if b.notify {
		if _, err := tx.ExecContext(ctx, b.expandSQL("SELECT pg_notify(?, '')"), b.table); err != nil {
			return nil, fmt.Errorf("outbox: notify: %w", err)
		}
	}
	return ids, nil
}

// Wake makes this process's relays poll immediately. Call it after a commit to
// reduce latency. It does not block.
func (b *Box) Wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for r := range b.relays {
		chansync.Notify(r.wakeCh)
	}
}

// encodeBody returns an outbox row's body, in the format that remote clients also use.
// delayStart is the Unix time in ns to which a delay was added, or 0; see [delayRebaser].
func encodeBody(spec []byte, run store.NewRun, delayStart int64) ([]byte, error) {
	run.Spec = 0
	c := store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec}, Runs: []store.NewRun{run}}}
	level, _ := c.RequiredLevel()
	return store.EncodeBatch(nil, &store.Batch{Level: level, Wall: delayStart, Commands: []store.Command{c}})
}

func (row *claimedRow) decode(body []byte, specs *store.Specs, delays *delayRebaser) error {
	body, written, claimed := splitTimestamps(body)
	b, err := store.DecodeBatch(body)
	if err != nil {
		return err
	}
	if len(b.Commands) != 1 || b.Commands[0].Enqueue == nil || len(b.Commands[0].Enqueue.Specs) != 1 || len(b.Commands[0].Enqueue.Runs) != 1 {
		return fmt.Errorf("%w: outbox row must contain exactly one enqueue request", store.ErrFormat)
	}

	e := b.Commands[0].Enqueue
	spec, err := specs.Intern(e.Specs[0])
	if err != nil {
		return err
	}
	run := &e.Runs[0]
	delays.rebase(run, b.Wall)
	run.Tried = earliestDelivery(row.tried)
	if d := run.Debounce; d != nil {
		d.Relayed, d.Redelivered = true, claimed != 0
		d.Written, d.Committed = written, claimed
		row.needsTimestamp = claimed == 0
	}
	row.call, row.unique = root.Call(spec, run), spec.ScopeUnique(run.Unique)
	return nil
}
