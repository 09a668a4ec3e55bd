//go:build unix

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	inOrders = scheduler.InQueue("orders")

	orderTask  = scheduler.NewJob[int]("order", untimed, inOrders, scheduler.Expect(scheduler.Objective{Within: 2 * time.Second}))
	chargeTask = scheduler.NewJob[int]("charge card", untimed, inOrders)
	refundTask = scheduler.NewJob[int]("refund card", untimed, inOrders)
	packed     = scheduler.NewSignal[int]("packed")
)

// A shop is an application with the edition. Its worker is deployed inside a node's process.
type shop struct {
	mu    sync.Mutex
	steps map[scheduler.RunID]string // the tasks of the steps that have executed
}

// An orderBuild is one version of the shop's workflow.
type orderBuild struct {
	chargeStep string
	broken     bool // it fails after the charge
}

var (
	goodBuild = orderBuild{chargeStep: "charge"}
	badBuilds = []orderBuild{{chargeStep: "take payment"}, {chargeStep: "charge", broken: true}}
)

func (b orderBuild) run(ctx context.Context, order int) error {
	charge := chargeTask.Step(ctx, b.chargeStep, order)
	refundTask.Step(ctx, "refund", order, scheduler.Needs(charge), scheduler.Undo())
	if _, err := charge.Wait(ctx); err != nil {
		return err
	}
	if b.broken {
		return errPlanned
	}
	_, err := packed.Receive(ctx, "packed").Wait(ctx)
	return err
}

// playBadDeploy deploys a bad build while orders are open, and rolls it back once their
// objective is missed. Each order must succeed with one charge and no refund.
func (l *load) playBadDeploy(ctx context.Context) error {
	const count = 5
	s := &shop{steps: make(map[scheduler.RunID]string)}
	var orders []scheduler.RunID

	err := l.withShop(ctx, s, goodBuild, func() (err error) {
		orders, err = enqueueCopies(ctx, l.client, count, orderTask, 0)
		if err != nil {
			return err
		}
		return eventually(ctx, func() error { return l.checkRuns(ctx, orders, awaitsSignal) })
	})
	if err != nil {
		return fmt.Errorf("before the deploy: %w", err)
	}

	bad := badBuilds[l.badDeploys%len(badBuilds)]
	l.badDeploys++
	err = l.withShop(ctx, s, bad, func() error {
		for _, id := range orders {
			if err := insist(ctx, func(ctx context.Context) error { return packed.WithKey("once").Send(ctx, l.client, id, 1) }); err != nil {
				return err
			}
		}
		return eventually(ctx, func() error {
			if !missesObjective(l.node.Health(ctx), orderTask.Name()) {
				return errors.New("no problem reports the late orders")
			}
			return l.checkRuns(ctx, orders, awaitsFix)
		})
	})
	if err != nil {
		return fmt.Errorf("build %+v: %w", bad, err)
	}

	err = l.withShop(ctx, s, goodBuild, func() error {
		_, err := l.awaitSuccess(ctx, orders)
		return err
	})
	if err != nil {
		return fmt.Errorf("after the rollback of %+v: %w", bad, err)
	}
	return s.checkSteps(count)
}

func awaitsSignal(e scheduler.Explanation) bool { return !e.Question.IsZero() }

func awaitsFix(e scheduler.Explanation) bool { return !e.Run.State.Final() && e.Run.Error != "" }

// checkRuns returns an error unless all runs satisfy ok.
func (l *load) checkRuns(ctx context.Context, ids []scheduler.RunID, ok func(scheduler.Explanation) bool) error {
	for _, id := range ids {
		e, err := l.node.Explain(ctx, id)
		if err != nil {
			return err
		}
		if !ok(e) {
			return fmt.Errorf("unexpected state: %s", explain(ctx, l.node, e.Run))
		}
	}
	return nil
}

func missesObjective(h scheduler.Health, task string) bool {
	return slices.ContainsFunc(h.Problems, func(p scheduler.HealthProblem) bool {
		return p.Kind == "objective_missed" && p.Subject == task
	})
}

// withShop calls f while a remote worker runs a build of the shop.
func (l *load) withShop(ctx context.Context, s *shop, build orderBuild, f func() error) error {
	cfg := remote.Config{Name: "shop"}
	for _, id := range nodeIDs {
		cfg.Addresses = append(cfg.Addresses, l.GRPC[id])
	}
	w, err := remote.NewWorker(cfg, scheduler.WithEdition(2027), scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(orderTask, build.run), scheduler.WithFunc(chargeTask, s.record), scheduler.WithFunc(refundTask, s.record))
	if err != nil {
		return err
	}

	running, stop := context.WithCancel(ctx)
	stopped := make(chan error, 1)
	go func() { stopped <- w.Run(running) }()
	err = eventually(ctx, w.Health)
	if err == nil {
		err = f()
	}
	stop()
	return errors.Join(err, <-stopped)
}

// record is the handler of charges and refunds. A repeated attempt changes nothing.
func (s *shop) record(ctx context.Context, _ int) error {
	x := scheduler.Current(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.steps[x.ID()] = x.Task()
	return nil
}

func (s *shop) checkSteps(orders int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := make(map[string]int)
	for _, task := range s.steps {
		counts[task]++
	}
	if counts[chargeTask.Name()] != orders || counts[refundTask.Name()] != 0 {
		return fmt.Errorf("%d orders executed %v, want one charge each and no refund", orders, counts)
	}
	return nil
}
