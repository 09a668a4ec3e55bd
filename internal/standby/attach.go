package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// dependencyCheckTimeout ends the retries of reads from an owner that has exited.
const dependencyCheckTimeout = 5 * time.Second

// Probe checks that the owner responds, and that this process can open its data.
func (f *Forwarder) Probe(ctx context.Context) error {
	owner, err := f.transport.Status(ctx)
	if err != nil {
		return err
	}

	switch supported := cmp.Or(f.cfg.MaxLevel, store.FormatLevel); {
	case owner.Level > supported:
		return fmt.Errorf("%w: the data has format level %d, but this release reads up to %d", scheduler.ErrNewer, owner.Level, supported)
	case f.cfg.ID != "" && f.cfg.ID != owner.Node:
		return fmt.Errorf("data directory belongs to node %q, not %q: use that ID or omit it: %w", owner.Node, f.cfg.ID, scheduler.ErrInvalid)
	}
	return nil
}

// Attach is like [Forwarder.Probe], but also checks the declarations that would fail the
// takeover. It changes nothing. It never retries: if the owner has exited, the caller
// must try the lock instead.
func (f *Forwarder) Attach(ctx context.Context) error {
	if err := f.Probe(ctx); err != nil {
		return err
	}
	if err := f.checkTenants(ctx); err != nil {
		return err
	}

	f.takeover = f.reconciler.Takeover(ctx)

	var readErr error
	hasTask := func(name string) bool {
		res, _, err := f.transport.call(ctx, Never, request{Task: &name})
		readErr = cmp.Or(readErr, err)
		return res.Exists
	}
	calendar := func(name string) *store.Calendar {
		c, err := f.calendar(ctx, Never, name)
		if !errors.Is(err, store.ErrNotFound) {
			readErr = cmp.Or(readErr, err)
		}
		return c
	}
	err := f.reconciler.CheckStart(ctx, hasTask, calendar)
	return cmp.Or(readErr, err)
}

// CheckDependencies implements [node.StandbyLink].
func (f *Forwarder) CheckDependencies(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, dependencyCheckTimeout)
	defer cancel()

	var readErr error
	err := f.takeover.CheckDependencies(func(id string) (stored *store.Schedule) {
		if readErr == nil {
			stored, readErr = f.storedSchedule(ctx, id)
		}
		return stored
	})
	if readErr != nil {
		return fmt.Errorf("%w: %v", nodeerr.ErrNoOwner, readErr)
	}
	return err
}

// checkTenants checks that each declared tenant can inherit the settings that it names.
func (f *Forwarder) checkTenants(ctx context.Context) error {
	for _, t := range f.limits {
		if t.Like == "" {
			continue
		}
		template, exists := f.limits[store.TenantQueue(t.Like)]
		if !exists {
			stored, err := f.storedQueue(ctx, Never, store.TenantQueue(t.Like))
			if err != nil {
				return err
			}
			template, exists = *stored, stored.Known
		}
		if !exists || template.Like != "" {
			name, _ := t.OfTenant()
			return fmt.Errorf("tenant %q: tenant %q is not configured, or is like another one itself: %w", name, t.Like, scheduler.ErrInvalid)
		}
	}
	return nil
}
