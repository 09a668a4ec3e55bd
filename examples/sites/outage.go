package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

func demonstrate(ctx context.Context, hub, lisbon *scheduler.Scheduler, link *breakableLink) error {
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()

	fmt.Println("The sites connect and fetch their schedules. The hub sends order 1 to lisbon.")
	if err := awaitLisbon(ctx, hub, func(w scheduler.Worker) bool { return len(w.Site.Schedules) > 0 }); err != nil {
		return err
	}
	first, err := Ship.Enqueue(ctx, hub, "order 1", scheduler.Requires("site", "lisbon"))
	if err != nil {
		return err
	}
	if err := awaitCopy(ctx, lisbon, first.ID()); err != nil {
		return err
	}

	fmt.Println("\nThe link to lisbon breaks. Order 2 requires lisbon, and order 3 any site.")
	link.cut()
	if err := awaitLisbon(ctx, hub, func(w scheduler.Worker) bool { return !w.Connected }); err != nil {
		return err
	}
	second, err := Ship.Enqueue(ctx, hub, "order 2", scheduler.Requires("site", "lisbon"))
	if err != nil {
		return err
	}
	third, err := Ship.Enqueue(ctx, hub, "order 3", scheduler.Requires("site"))
	if err != nil {
		return err
	}
	orders := []scheduler.Future[string]{first, second, third}
	time.Sleep(6 * time.Second)
	if err := printHub(ctx, hub, orders); err != nil {
		return err
	}

	fmt.Println("\nThe link is restored. Lisbon reports order 1, with its real time, and receives order 2.")
	link.restore()
	for _, order := range orders {
		if _, err := order.Wait(ctx); err != nil {
			return err
		}
	}
	return printHub(ctx, hub, orders)
}

// printHub prints the hub's view of the orders and the sites.
func printHub(ctx context.Context, hub *scheduler.Scheduler, orders []scheduler.Future[string]) error {
	for i, order := range orders {
		run, err := hub.Get(ctx, order.ID())
		if err != nil {
			return err
		}
		status := run.State.String()
		if run.Worker != "" {
			status += " at " + run.Worker
		}
		if !run.Finished.IsZero() {
			status += fmt.Sprintf(", %v ago", time.Since(run.Finished).Round(time.Second))
		}
		fmt.Printf("  [hub] order %d: %s\n", i+1, status)
	}

	workers, err := hub.Workers(ctx)
	for _, w := range workers {
		if w.Site != nil && len(w.Site.Schedules) > 0 {
			fmt.Printf("  [hub] %s: connected %v, stock counts reported: %d\n", w.Node, w.Connected, w.Site.Schedules[0].Runs)
		}
	}
	return err
}

func awaitLisbon(ctx context.Context, hub *scheduler.Scheduler, ok func(scheduler.Worker) bool) error {
	return poll(ctx, func() (bool, error) {
		workers, err := hub.Workers(ctx)
		return slices.ContainsFunc(workers, func(w scheduler.Worker) bool { return w.Node == "lisbon" && ok(w) }), err
	})
}

// awaitCopy waits until a site has stored its copy of a run, which has the same ID.
func awaitCopy(ctx context.Context, site *scheduler.Scheduler, id scheduler.RunID) error {
	return poll(ctx, func() (bool, error) {
		_, err := site.Get(ctx, id)
		if errors.Is(err, scheduler.ErrNotFound) {
			return false, nil
		}
		return true, err
	})
}

func poll(ctx context.Context, done func() (bool, error)) error {
	for ctx.Err() == nil {
		if ok, err := done(); ok || err != nil {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
	return ctx.Err()
}
