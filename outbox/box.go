package outbox

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// root reaches what a scheduler does not show its users.
var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call]()

// A Box is a table of your database that has the calls which are to become runs. It is safe for concurrent use.
type Box struct {
	database Database
	table    string
	notify   bool
	seal     func(context.Context, *store.Enqueue) error // encodes the inputs; nil: they are as they are
	err      error                                       // why the box cannot be used

	ids node.IDs

	mu     sync.Mutex // guards relays
	relays map[*relay]struct{}
}

// An Option changes what [New] makes.
type Option func(*Box)

// Table names the table, for example "app.outbox". Default: "escapement_outbox". [Once] uses a second one, whose name ends in "_done".
func Table(name string) Option { return func(b *Box) { b.table = name } }

// Notify has Postgres tell the other processes at each commit that there is something to do. The channel has the name of the table, exactly as
// [Table] has it. A process listens on a connection of its own, by LISTEN escapement_outbox or LISTEN "app.outbox", and calls [Box.Wake].
// Default: off, since Postgres lets transactions that notify commit one by one.
func Notify() Option { return func(b *Box) { b.notify = true } }

// Codec has inputs encoded before they are written. Give the box the codec that the scheduler has by [scheduler.WithCodec]: without it your
// database and its backups get the inputs in plain text, and only the relay encodes them. What [Once] stores stays as it is.
func Codec(c scheduler.Codec) Option {
	return func(b *Box) {
		if c == nil {
			b.err = fmt.Errorf("outbox: codec is nil: %w", scheduler.ErrInvalid)
			return
		}
		codec := root.Codec(scheduler.WithCodec(c))
		b.seal = func(ctx context.Context, e *store.Enqueue) error { return node.Seal(ctx, codec, e, maxPayload) }
	}
}

// plainName is a name that needs no quotes, perhaps with the one of its schema.
var plainName = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*\.)?[A-Za-z_][A-Za-z0-9_]{0,50}$`)

// New makes a box for a kind of database. It asks the database for nothing. If an option is not valid, each call that uses the box returns
// [scheduler.ErrInvalid].
func New(database Database, opts ...Option) *Box {
	b := &Box{database: database, table: "escapement_outbox", relays: make(map[*relay]struct{})}
	for _, o := range opts {
		o(b)
	}

	switch {
	case database < Postgres || database > SQLite:
		b.err = fmt.Errorf("outbox: database %d is none of Postgres, MySQL and SQLite: %w", database, scheduler.ErrInvalid)
	case !plainName.MatchString(b.table):
		b.err = fmt.Errorf("outbox: table %q needs a name of letters, digits and _, of 51 at most: %w", b.table, scheduler.ErrInvalid)
	case b.notify && database != Postgres:
		b.err = fmt.Errorf("outbox: only Postgres can notify: %w", scheduler.ErrInvalid)
	}
	return b
}

// A Tx is a transaction: a [sql.Tx], or what [Exec] makes of another kind.
type Tx interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Exec makes a [Tx] of a function, for transactions that are not of database/sql. With pgx it is
//
//	outbox.Exec(func(ctx context.Context, query string, args ...any) error {
//		_, err := tx.Exec(ctx, query, args...)
//		return err
//	})
type Exec func(ctx context.Context, query string, args ...any) error

// ExecContext implements [Tx].
func (f Exec) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	return nil, f(ctx, query, args...)
}

// Enqueue writes a call into your transaction, and returns the ID of its run. If the transaction commits, there will be a run with this ID,
// also if no scheduler can be reached now.
//
// A call with [scheduler.In] is due so long after Enqueue, by the clock of this process. A call with [scheduler.Unique] makes no run if
// another one has the key when a relay hands it over, also if that one has begun before your transaction.
//
// Errors: [scheduler.ErrInvalid], [scheduler.ErrPayloadTooLarge], those of the database. What only a scheduler can know is found later,
// for example that no process has a handler for the task; see [Box.Relay].
func (b *Box) Enqueue(ctx context.Context, tx Tx, call scheduler.Call) (scheduler.RunID, error) {
	ids, err := b.EnqueueMany(ctx, tx, []scheduler.Call{call})
	if err != nil {
		return scheduler.RunID{}, err
	}
	return ids[0], nil
}

const (
	maxPayload = 1 << 20 // more than a scheduler takes, which says what is too much
	maxInsert  = 128     // rows in one statement
)

// EnqueueMany writes several calls, see [Box.Enqueue]. The IDs are in the order of the calls. It needs one statement for 128 calls, or
// for 2 MiB of inputs: MySQL takes no statement of any length.
func (b *Box) EnqueueMany(ctx context.Context, tx Tx, calls []scheduler.Call) ([]scheduler.RunID, error) {
	if b.err != nil || len(calls) == 0 {
		return nil, b.err
	}
	e, err := root.Calls(ctx, calls, maxPayload, true)
	if err != nil {
		return nil, fmt.Errorf("outbox: %w", err)
	}
	if b.seal != nil {
		if err := b.seal(ctx, e); err != nil {
			return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[0].Task(), err)
		}
	}

	ids, args := make([]scheduler.RunID, len(calls)), make([]any, 0, 3*len(calls))
	now := time.Now()
	for i := range e.Runs {
		run := &e.Runs[i]
		if run.ID.IsZero() {
			run.ID = b.ids.Next(now)
		}
		// A delay begins now, and not when a relay comes. One without an end has no time of day.
		if at := now.UnixNano(); run.Clock == store.Elapsed && run.Due > 0 && run.Due < math.MaxInt64-at {
			run.Clock, run.Due = store.Wall, at+run.Due
		}
		body, err := encode(e.Specs[run.Spec], *run)
		if err != nil {
			return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[i].Task(), err)
		}
		ids[i] = scheduler.RunID(run.ID)
		args = append(args, run.ID.String(), calls[i].Task(), body)
	}

	for len(args) > 0 {
		n := 0
		for size := 0; n < len(args) && n < 3*maxInsert && size < maxBytes; n += 3 {
			size += len(args[n+2].([]byte))
		}
		some := args[:n]
		args = args[n:]
		rows := strings.Repeat(", (?, ?, ?)", len(some)/3)[2:]
		if _, err := tx.ExecContext(ctx, b.sql("INSERT INTO {box} (id, task, body) VALUES "+rows), some...); err != nil {
			return nil, fmt.Errorf("outbox: enqueue %q: %w", calls[0].Task(), err)
		}
	}
	if b.notify {
		if _, err := tx.ExecContext(ctx, b.sql("SELECT pg_notify(?, '')"), b.table); err != nil {
			return nil, fmt.Errorf("outbox: notify: %w", err)
		}
	}
	return ids, nil
}

// Wake has the relays of this process look at once. Call it after a commit if milliseconds count. It never waits.
func (b *Box) Wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for r := range b.relays {
		r.wake()
	}
}

// encode returns a call as a row has it: as it travels to other processes, too.
func encode(spec []byte, run store.NewRun) ([]byte, error) {
	run.Spec = 0
	return store.EncodeCommand(store.Command{
		Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec}, Runs: []store.NewRun{run}},
	})
}

// decode returns the call of a row. It may have been tried since a time of day, ns; 0: it was not.
func decode(body []byte, specs *store.Specs, tried int64) (scheduler.Call, error) {
	b, err := store.DecodeBatch(body)
	if err != nil {
		return scheduler.Call{}, err
	}
	if len(b.Commands) != 1 || b.Commands[0].Enqueue == nil || len(b.Commands[0].Enqueue.Specs) != 1 || len(b.Commands[0].Enqueue.Runs) != 1 {
		return scheduler.Call{}, fmt.Errorf("%w: not one call", store.ErrFormat)
	}

	e := b.Commands[0].Enqueue
	spec, err := specs.Intern(e.Specs[0])
	if err != nil {
		return scheduler.Call{}, err
	}
	run := &e.Runs[0]
	run.Tried = tried
	return root.Call(spec, run), nil
}
