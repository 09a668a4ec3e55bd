//go:build unix

package soak_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	countBills = "bills of once-per-day schedules"

	// Subscribers sign up where it is about noon, so these times have passed and are to come.
	earlyToday = "0 1 * * *"
	lateToday  = "0 23 * * *"
)

// A billing runs one round under each release, in the background. A soak crosses no day, so
// it causes a subscriber's bill by moving today's tick into the past, and then tempts a second
// one with other times and zones. While a round runs, only its goroutine uses the fields.
type billing struct {
	p      *process
	round  sync.WaitGroup
	active atomic.Bool

	release release         // of the current round; -1 before the first
	cohorts []cohort        // of the last rounds, oldest first
	want    map[string]bill // by customer, without a run ID
}

// A cohort has the subscribers who sign up in one round.
type cohort struct {
	early   *subscriber // is billed under that release
	late    *subscriber // is billed under the next one, without being set again
	renamed *subscriber // is billed under the next one, with its name for the task
}

func (c cohort) all() []*subscriber { return []*subscriber{c.early, c.late, c.renamed} }

type subscriber struct {
	id, task, cron string
	day            string // the local date of the sign-up
	home, offset   int    // hours east of UTC, at the sign-up and now
}

func newBilling(p *process) *billing { return &billing{p: p, release: -1, want: make(map[string]bill)} }

func (b *billing) startRound(ctx context.Context) {
	b.release++
	b.active.Store(true)
	b.round.Go(func() {
		defer b.active.Store(false)
		if err := errors.Join(b.billLastCohort(ctx), b.addCohort(ctx), b.prepareNextRelease(ctx), b.check()); err != nil {
			b.p.fail("billing under release %d: %v", b.release, err)
		}
	})
}

// billLastCohort bills the unpaid subscribers of the previous round.
func (b *billing) billLastCohort(ctx context.Context) error {
	if len(b.cohorts) == 0 {
		return nil
	}
	c := b.cohorts[len(b.cohorts)-1]
	c.early.task, c.renamed.task = b.release.task(), b.release.task()
	return errors.Join(b.set(ctx, c.renamed), b.bill(ctx, c.late, c.renamed), b.tempt(ctx, c.all()...))
}

func (b *billing) addCohort(ctx context.Context) error {
	now := time.Now().UTC()
	home := 12 - now.Hour()
	signUp := func(role string) *subscriber {
		return &subscriber{
			id: fmt.Sprintf("bill-%d-%s", b.release, role), task: b.release.task(), cron: lateToday,
			day: now.Format(time.DateOnly), home: home, offset: home,
		}
	}
	c := cohort{signUp("early"), signUp("late"), signUp("renamed")}
	b.cohorts = append(b.cohorts, c)
	return errors.Join(b.set(ctx, c.all()...), b.bill(ctx, c.early), b.tempt(ctx, c.early))
}

// prepareNextRelease deletes the oldest cohort. Before a rollback, it gives the others the
// task's old name, which both releases handle.
func (b *billing) prepareNextRelease(ctx context.Context) (err error) {
	if len(b.cohorts) > 2 {
		for _, s := range b.cohorts[0].all() {
			gone := insist(ctx, func(ctx context.Context) error { return b.p.node.DeleteSchedule(ctx, s.id) })
			if !errors.Is(gone, scheduler.ErrNotFound) { // the call may have been repeated
				err = errors.Join(err, gone)
			}
		}
		b.cohorts = b.cohorts[1:]
	}
	if !b.release.isNew() {
		return err
	}

	var all []*subscriber
	for _, c := range b.cohorts {
		all = append(all, c.all()...)
	}
	for _, s := range all {
		s.task = oldBillTask
	}
	return errors.Join(err, b.set(ctx, all...), b.awaitBills(ctx))
}

// set replaces the subscribers' schedules. It names their task without its options.
func (b *billing) set(ctx context.Context, subscribers ...*subscriber) error {
	var specs []scheduler.ScheduleSpec
	for _, s := range subscribers {
		when := scheduler.Cron(s.cron, scheduler.Zone(fmt.Sprintf("Etc/GMT%+d", -s.offset)), scheduler.OncePerDay())
		specs = append(specs, scheduler.ScheduleSpec{
			ID: s.id, When: when, Call: scheduler.NewJob[string](s.task).With(s.id),
			Options: []scheduler.ScheduleOption{scheduler.CatchUp{Policy: scheduler.CatchUpAll}},
		})
	}
	return insist(ctx, func(ctx context.Context) error {
		results, err := scheduler.SchedulesOf(b.p.node).SetEach(ctx, specs)
		for _, r := range results {
			err = errors.Join(err, r.Err)
		}
		return err
	})
}

// bill moves the subscribers' ticks into the past, and waits for their runs. It edits only
// the time, so a schedule that had copied an earlier release's options would keep them.
func (b *billing) bill(ctx context.Context, subscribers ...*subscriber) error {
	for _, s := range subscribers {
		s.cron = earlyToday
		b.want[s.id] = bill{Customer: s.id, Day: s.day, Task: s.task, Timeout: b.release.timeout().String()}
		edit := fmt.Appendf(nil, `{"cron": %q}`, s.cron)
		if err := insist(ctx, func(ctx context.Context) error { return b.p.node.DefineSchedule(ctx, s.id, 0, edit) }); err != nil {
			return err
		}
	}
	return b.awaitBills(ctx)
}

// awaitBills waits until each expected bill is recorded and no run of a bill is unfinished.
func (b *billing) awaitBills(ctx context.Context) error {
	return eventually(ctx, func() error {
		got, err := b.read()
		if err != nil {
			return err
		}
		for id := range b.want {
			if len(got[id]) == 0 {
				return fmt.Errorf("%s was not billed", id)
			}
		}

		for run, err := range b.p.node.Runs(scheduler.Linearizable(ctx), scheduler.RunFilter{Queues: []string{billingQueue}, States: liveStates, Limit: 1}) {
			return errors.Join(err, fmt.Errorf("a bill has not finished: %s", explain(ctx, b.p.node, run)))
		}
		return nil
	})
}

// tempt gives subscribers who have paid a tick later today: in the evening after a move west,
// and then in a second after a move east. [billing.check] finds the bills that this causes.
func (b *billing) tempt(ctx context.Context, subscribers ...*subscriber) error {
	for _, s := range subscribers {
		s.cron, s.offset = lateToday, s.home-1
	}
	if err := b.set(ctx, subscribers...); err != nil {
		return err
	}

	for _, s := range subscribers {
		var sc scheduler.Schedule
		err := insist(ctx, func(ctx context.Context) (err error) {
			sc, err = scheduler.SchedulesOf(b.p.node).Get(ctx, s.id)
			return err
		})
		if err != nil {
			return err
		}
		if sc.Next.Format(time.DateOnly) <= s.day {
			return fmt.Errorf("%s has paid for %s, but its next tick is %v", s.id, s.day, sc.Next)
		}

		s.offset = s.home + 2
		s.cron = time.Now().UTC().Add(time.Duration(s.offset)*time.Hour + time.Second).Format("5 4 15 * * *")
	}
	return b.set(ctx, subscribers...)
}

// check verifies that each subscriber who was due has one run, as expected, and no other has any.
func (b *billing) check() error {
	got, err := b.read()
	for _, id := range slices.Sorted(maps.Keys(b.want)) {
		if len(got[id]) == 0 {
			err = errors.Join(err, fmt.Errorf("%s was not billed", id))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(got)) {
		want := b.want[id]
		want.Run = got[id][0].Run
		if !slices.Equal(got[id], []bill{want}) {
			err = errors.Join(err, fmt.Errorf("%s has the bills %+v, want only %+v", id, got[id], want))
		}
	}

	b.p.mu.Lock()
	defer b.p.mu.Unlock()
	b.p.counts[countBills] = len(got)
	return err
}

// read returns the distinct recorded bills by customer.
func (b *billing) read() (map[string][]bill, error) {
	data, err := os.ReadFile(b.p.Bills)
	if err != nil {
		return nil, err
	}
	got := make(map[string][]bill)
	for line := range bytes.Lines(data[:bytes.LastIndexByte(data, '\n')+1]) { // the rest is being written
		var one bill
		if err := json.Unmarshal(line, &one); err != nil {
			return nil, err
		}
		if !slices.Contains(got[one.Customer], one) {
			got[one.Customer] = append(got[one.Customer], one)
		}
	}
	return got, nil
}
