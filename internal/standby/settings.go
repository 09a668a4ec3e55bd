package standby

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// Queue returns the settings of a queue or a [store.TenantQueue]. If none are stored, it
// returns those that the takeover will store.
func (f *Forwarder) Queue(ctx context.Context, name string) (*store.Queue, error) {
	stored, err := f.storedQueue(ctx, Always, name)
	if q, declared := f.limits[name]; err == nil && declared && *stored == store.NewQueue(name) {
		return &q, nil
	}
	return stored, err
}

func (f *Forwarder) storedQueue(ctx context.Context, retry Retry, name string) (*store.Queue, error) {
	res, _, err := f.transport.call(ctx, retry, request{Queue: &name})
	if err != nil {
		return nil, err
	}
	q := new(store.Queue)
	_, err = q.UnmarshalMsg(res.Record)
	return q, err
}

// PutQueue changes the given part of a queue or tenant.
func (f *Forwarder) PutQueue(ctx context.Context, q store.Queue, part store.QueuePart) error {
	prepare := f.introduceQueue
	if part == store.QueueConfig {
		prepare = f.declareQueue
	}
	if err := prepare(ctx, q.Name); err != nil {
		return err
	}
	if err := f.introduceTenant(ctx, q.Like); err != nil {
		return err
	}
	return f.write(ctx, request{Put: putQueue(q, part)})
}

func putQueue(q store.Queue, part store.QueuePart) *command {
	return &command{store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: part}}
}

// UpdateQueue replaces the settings of a queue or tenant by compare-and-swap.
func (f *Forwarder) UpdateQueue(ctx context.Context, name string, change func(*store.Queue) (store.Queue, error)) error {
	if err := f.declareQueue(ctx, name); err != nil {
		return err
	}
	for {
		old, err := f.storedQueue(ctx, Always, name)
		if err != nil {
			return err
		}
		next, err := change(old)
		if err != nil {
			return err
		}

		next.Declared = old.SettingsHash()
		if err := f.PutQueue(ctx, next, store.QueueConfig); !errors.Is(err, store.ErrConflict) {
			return err
		}
	}
}

// Call commits a command that sets or deletes a calendar.
func (f *Forwarder) Call(ctx context.Context, c store.Command) error {
	if c.Calendar != nil && c.Calendar.Delete {
		if f.declaresOrUses(c.Calendar.Calendar.Name) { // the takeover would create it again, or fail
			if err := f.node.AwaitTakeover(ctx); err != nil {
				return err
			}
		}
		return f.remove(ctx, request{Put: &command{c}})
	}

	err := f.write(ctx, request{Put: &command{c}})
	if err == nil && c.Calendar != nil {
		f.reconciler.NoteCalendarSet(strings.Clone(c.Calendar.Calendar.Name))
	}
	return err
}

func (f *Forwarder) declaresOrUses(calendar string) bool {
	for _, d := range f.takeover.Schedules {
		if slices.ContainsFunc(d.Schedule.Trigger.Except, func(x store.Exclusion) bool { return x.Calendar == calendar }) {
			return true
		}
	}
	_, declared := f.reconciler.Declared().Calendars[calendar]
	return declared
}

// Calendar returns a calendar, or [store.ErrNotFound].
func (f *Forwarder) Calendar(ctx context.Context, name string) (*store.Calendar, error) {
	return f.calendar(ctx, Always, name)
}

// calendar returns the stored calendar, or else the one that the takeover will store.
func (f *Forwarder) calendar(ctx context.Context, retry Retry, name string) (*store.Calendar, error) {
	res, _, err := f.transport.call(ctx, retry, request{Calendar: &name})
	if except, declared := f.reconciler.Declared().Calendars[name]; declared && errors.Is(err, store.ErrNotFound) {
		return &store.Calendar{Name: name, Except: except}, nil
	}
	if err != nil {
		return nil, err
	}
	c := new(store.Calendar)
	_, err = c.UnmarshalMsg(res.Record)
	return c, err
}

// Calendars returns the sorted names of the stored and the declared calendars.
func (f *Forwarder) Calendars(ctx context.Context) ([]string, error) {
	res, _, err := f.transport.call(ctx, Always, request{Calendars: true})
	if err != nil {
		return nil, err
	}
	names := slices.AppendSeq(res.Names, maps.Keys(f.reconciler.Declared().Calendars))
	slices.Sort(names)
	return slices.Compact(names), nil
}
