package outbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// How a relay spends its time.
const (
	soonest = 20 * time.Millisecond // between two looks into the table, while rows come
	latest  = time.Second           // and when none has come for ten seconds, or after an error

	answerTime = 5 * time.Second  // for the database, and for the scheduler
	takenFor   = 15 * time.Second // then the rows of a relay that is gone may be taken by another one; longer than all it does with them

	chores  = time.Minute         // between two looks at what was refused
	doneFor = 30 * 24 * time.Hour // what [Once] has stored is kept so long
	doneMax = 10_000              // about so much of it is deleted by one statement
)

// A relay is a call of [Box.Relay].
type relay struct {
	box   *Box
	db    *sql.DB
	to    scheduler.Client
	log   *slog.Logger
	woken chan struct{} // a look is wanted

	// Of the goroutine that runs it.
	specs store.Specs
	next  time.Time // for the chores
	most  int       // rows to take at a time
	begun bool      // what was set aside gets another try

	here, there time.Time // the same moment, by the clock of this process and by that of the database

	mu      sync.Mutex // guards what follows
	trouble string     // why nothing goes on; "" if all is well
	refused []string   // the calls of which no run could be made
}

// Relay hands the rows of the box over to a scheduler until ctx ends, and then returns nil. Call it by [scheduler.WithBackground] in each process that
// has a scheduler and the database, or in one: more than one share the work, and if one dies, the others take over its rows after 15 s. to may be a client
// of package worker/remote.
//
// A row that was written is found after 20 ms at most while rows come, and after a second if none has come for a while; after [Box.Wake]
// at once. An error of the database or of the scheduler does not end the relay. It tries again each second, and the log and
// [scheduler.Scheduler.Health] say why. Health knows of a relay only in the process of a [*scheduler.Scheduler] that was given to it: if to is a
// client, only the log of its process says what is wrong.
//
// A call that the scheduler refuses, because it knows no such task or the input is too large, holds up no other. It is tried ten times
// within nine minutes, and then set aside: the row stays, with its reason, and is tried once more whenever a relay starts. One for which nobody can
// say whether it has had its run is set aside for good: its relay died while it was handed over, and then no relay came until the history was gone.
// Health names them. To have one tried again, set its due, tried and tries to 0; else delete it.
//
// A call that is refused for another reason, such as a queue that is full, holds up no other either. It is tried again until it is taken, once a
// minute in the end.
//
// The scheduler needs [scheduler.WithDataDir]: a row is deleted once it has the call, and without a folder it forgets that with the process.
//
// Errors: [scheduler.ErrInvalid].
func (b *Box) Relay(ctx context.Context, db *sql.DB, to scheduler.Client) error {
	s, local := to.(*scheduler.Scheduler)
	switch {
	case b.err != nil:
		return b.err
	case db == nil || to == nil || local && s == nil:
		return fmt.Errorf("outbox: relay: the database or the scheduler is nil: %w", scheduler.ErrInvalid)
	}

	r := &relay{box: b, db: db, to: to, woken: make(chan struct{}, 1), most: maxRows}
	if local {
		r.log = root.Node(s).Logger()
		if root.Node(s).Dir() == "" {
			r.log.Warn("outbox hands its calls to a scheduler that has everything in memory: they are lost with the process, unless it gets WithDataDir")
		}
		forget := root.Node(s).Also(r.reasons)
		defer forget()
		select {
		case <-s.Ready():
		case <-ctx.Done():
			return nil
		}
	} else {
		r.log = slog.New(telemetry.Standard(slog.LevelWarn))
	}

	b.mu.Lock()
	b.relays[r] = struct{}{}
	b.mu.Unlock()
	r.run(ctx)
	b.mu.Lock()
	delete(b.relays, r)
	b.mu.Unlock()
	return nil
}

func (r *relay) wake() {
	select {
	case r.woken <- struct{}{}:
	default:
	}
}

// now returns the time of day by the clock of the database. What a relay writes down, others go by, and their machines may disagree about the time.
func (r *relay) now() time.Time { return r.there.Add(time.Since(r.here)) }

// compare compares the clocks.
func (r *relay) compare(ctx context.Context) error {
	var now int64
	err := r.db.QueryRowContext(ctx, r.box.sql("SELECT {now}")).Scan(&now)
	if err == nil {
		r.here, r.there = time.Now(), time.UnixMilli(now)
	}
	return err
}

// run looks for rows and hands them over. The longer none has come, the longer it waits until the next look.
func (r *relay) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	last := time.Now() // when there was a row
	for {
		n, err := r.round(ctx)
		if ctx.Err() != nil {
			return
		}
		r.note(err)

		pause := latest
		switch {
		case err != nil:
			r.most = max(r.most/2, 1) // so many may take longer than there is time, and would do so for ever
		case n > 0:
			r.most = min(r.most+r.most/8+1, maxRows)
			last = time.Now()
			continue
		default:
			pause = min(max(time.Since(last)/10, soonest), latest)
		}

		timer.Reset(pause)
		select {
		case <-ctx.Done():
			return
		case <-r.woken:
		case <-timer.C:
		}
	}
}

// round takes some rows and hands them over. It returns how many there were.
func (r *relay) round(ctx context.Context) (int, error) {
	looking, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if !time.Now().Before(r.next) {
		if err := r.chores(looking); err != nil {
			return 0, err
		}
	}

	rows, err := r.take(looking)
	if err != nil || len(rows) == 0 {
		return 0, err
	}

	// What was taken is handed over although ctx ends.
	return len(rows), r.handOver(context.WithoutCancel(ctx), rows)
}

// chores look at the clock of the database and at the calls that were refused, and delete what [Once] has kept for long enough. No call has to wait
// because the last fails.
func (r *relay) chores(ctx context.Context) error {
	if err := r.compare(ctx); err != nil {
		return err
	}
	now := r.now()
	if !r.begun {
		// This may be the release that can execute what was set aside, unless nobody knows whether it was executed. New calls come first, and
		// none of them waits because there are too many of the others for one statement.
		_, err := r.db.ExecContext(ctx, r.box.sql("UPDATE {box} SET due = ? WHERE due = ? AND tried = 0"), now.UnixMilli(), int64(never))
		if r.begun = err == nil || ctx.Err() != nil; err != nil {
			return err
		}
	}

	found, err := r.db.QueryContext(ctx,
		r.box.sql("SELECT id, task, tries, reason FROM {box} WHERE due > ? AND reason <> '' ORDER BY due DESC LIMIT 10"), now.UnixMilli())
	if err != nil {
		return err
	}
	defer found.Close() //nolint:errcheck // Err has what it would say

	var refused []string
	for found.Next() {
		var id, task, reason string
		var tries int
		if err := found.Scan(&id, &task, &tries, &reason); err != nil {
			return err
		}
		refused = append(refused, fmt.Sprintf(message.OutboxRejected,
			task, tries, reason, id))
	}
	if err := found.Err(); err != nil {
		return err
	}

	more, err := r.forget(ctx, now.Add(-doneFor).UnixMilli())
	if err != nil {
		refused = append(refused, "the outbox cannot delete old results of Once: "+err.Error())
	}
	if r.next = time.Now(); !more {
		r.next = r.next.Add(chores)
	}
	r.mu.Lock()
	r.refused = refused
	r.mu.Unlock()
	return nil
}

// forget deletes some of what [Once] stored before a time, ms since 1970, and reports whether there is more. If there was no relay for a while
// there may be millions of rows, for which no statement has the time.
func (r *relay) forget(ctx context.Context, before int64) (more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime/2)
	defer cancel()
	var last int64
	err = r.db.QueryRowContext(ctx, r.box.sql("SELECT done FROM {box}_done WHERE done < ? ORDER BY done LIMIT 1 OFFSET ?"), before, doneMax).Scan(&last)
	switch {
	case err == nil:
		more, before = true, last+1
	case !errors.Is(err, sql.ErrNoRows):
		return false, err
	}

	_, err = r.db.ExecContext(ctx, r.box.sql("DELETE FROM {box}_done WHERE done < ?"), before)
	return more && err == nil, err
}

// Keys of a log line.
const (
	keyCalls = "calls"
	keyError = "error"
	keyRun   = "run_id"
	keyTask  = "task"
)

// note keeps why the relay cannot go on, and logs it once.
func (r *relay) note(err error) {
	trouble := ""
	if err != nil {
		trouble = fmt.Sprintf(message.OutboxStalled, err)
	}
	r.mu.Lock()
	before := r.trouble
	r.trouble = trouble
	r.mu.Unlock()

	switch {
	case trouble != "" && before == "":
		r.log.Warn("outbox cannot hand calls over, and tries again each second", keyError, err)
	case trouble == "" && before != "":
		r.log.Warn("outbox hands calls over again")
	}
}

// reasons are for the health of the scheduler.
func (r *relay) reasons() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.trouble == "" {
		return r.refused
	}
	return append([]string{r.trouble}, r.refused...)
}

// passing reports whether an error says nothing about the calls: the same ones may be taken a moment later. [scheduler.ErrOverloaded] may be
// that of one queue or one tenant, and calls of others must not wait for it.
func passing(err error) bool {
	for _, e := range []error{
		scheduler.ErrOutcomeUnknown, scheduler.ErrNoLeader, scheduler.ErrStorage, scheduler.ErrClosed, scheduler.ErrParked,
		context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}
