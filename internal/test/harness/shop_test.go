//go:build unix

package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// shopBugs lists the bugs of the shop's bad release. Each order meets one of them.
var shopBugs = []string{"workflow-panics", "workflow-fails", "step-panics", "step-renamed", "version-removed"}

var (
	// The short delays let a few seconds stand for a weekend. They choose no attempt limit.
	quickRetries = scheduler.Retry(scheduler.Backoff{Initial: 5 * time.Millisecond, Max: 500 * time.Millisecond, Factor: 1.2})

	shopEffect = scheduler.NewJob[string]("effect", quickRetries, scheduler.Timeout(time.Minute))
	shopPacked = scheduler.NewSignal[bool]("packed")
)

// shopOrder returns the workflow that the nodes or the remote worker handle.
func shopOrder(remote bool) scheduler.Task[string, scheduler.None] {
	return scheduler.NewJob[string](fmt.Sprint("order.remote=", remote), quickRetries, scheduler.Timeout(time.Minute))
}

// A shop is a process of an application that charges for orders, and ships them once packed.
type shop struct {
	ID, Dir, Release string
	Raft, GRPC, HTTP map[string]string // addresses by process ID

	parent *harness.ParentProcessConn
	mux    *http.ServeMux
}

func shopRole(parent *harness.ParentProcessConn) error {
	p := &shop{parent: parent, mux: http.NewServeMux()}
	if err := parent.Parse(p); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	setUp := p.setUpNode
	if p.ID == workerID {
		setUp = p.setUpWorker
	}
	run, err := setUp([]scheduler.Option{
		scheduler.WithEdition(2027), scheduler.WithFunc(shopOrder(p.ID == workerID), p.order), scheduler.WithFunc(shopEffect, p.effect),
	})
	if err != nil {
		return err
	}
	go func() { log.Fatal(http.ListenAndServe(p.HTTP[p.ID], p.mux)) }()
	return run(ctx)
}

// has reports whether this release has the bug, and the order meets it.
func (p *shop) has(bug, order string) bool { return p.Release == "bad" && strings.Contains(order, bug) }

func (p *shop) order(ctx context.Context, order string) error {
	name := "charge"
	if p.has("step-renamed", order) {
		name = "take payment"
	}
	if strings.Contains(order, "version-removed") && p.Release != "bad" {
		version, err := scheduler.Version(ctx, "gateway", 1)
		if err != nil {
			return err
		}
		name = fmt.Sprint("charge through gateway ", version)
	}

	paid := shopEffect.Step(ctx, name, "charge "+order)
	shopEffect.Step(ctx, "refund", "refund "+order, scheduler.Undo(), scheduler.Needs(paid))
	if _, err := paid.Wait(ctx); err != nil {
		return err
	}
	if _, err := shopPacked.Receive(ctx, "packed").Wait(ctx); err != nil {
		return err
	}

	switch {
	case p.has("workflow-panics", order):
		panic("no carrier")
	case p.has("workflow-fails", order):
		return errors.New("no carrier")
	}
	_, err := shopEffect.Step(ctx, "ship", "ship "+order).Wait(ctx)
	return err
}

func (p *shop) effect(_ context.Context, what string) error {
	if strings.HasPrefix(what, "ship ") && p.has("step-panics", what) {
		panic("no label printer")
	}
	p.parent.Report(what)
	return nil
}

func (p *shop) setUpWorker(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	cfg := remote.Config{Name: p.ID, Dir: p.Dir}
	for _, address := range p.GRPC {
		cfg.Addresses = append(cfg.Addresses, address)
	}
	w, err := remote.NewWorker(cfg, opts...)
	if err != nil {
		return nil, err
	}
	p.handle("/health", func(*http.Request) (any, error) { return scheduler.Health{OK: true}, w.Health() })
	return w.Run, nil
}

func (p *shop) setUpNode(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	member := cluster.Config{ID: p.ID, Bind: p.Raft[p.ID], Secret: "shared by the nodes of the shop"}
	for id, address := range p.Raft {
		member.Peers = append(member.Peers, cluster.Peer{ID: id, Address: address})
	}
	s, err := scheduler.New(append(opts, scheduler.WithDataDir(p.Dir), scheduler.WithCluster(member), scheduler.WithTasks(shopOrder(true).Name()))...)
	if err != nil {
		return nil, err
	}

	listener, err := net.Listen("tcp", p.GRPC[p.ID])
	if err != nil {
		return nil, err
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	go func() { log.Fatal(server.Serve(listener)) }()

	p.handle("/health", func(r *http.Request) (any, error) { return s.Health(r.Context()), nil })
	p.handle("/order", func(r *http.Request) (any, error) {
		id, err := scheduler.ParseRunID(r.FormValue("run"))
		if err == nil {
			_, err = shopOrder(r.FormValue("remote") == "true").Enqueue(r.Context(), s, r.FormValue("order"), scheduler.WithID(id))
		}
		if errors.Is(err, scheduler.ErrConflict) {
			return nil, nil // a retry of a request whose response was lost
		}
		return nil, err
	})
	p.handle("/pack", func(r *http.Request) (any, error) {
		id, err := scheduler.ParseRunID(r.FormValue("run"))
		if err != nil {
			return nil, err
		}
		return nil, shopPacked.WithKey("once").Send(r.Context(), s, id, true)
	})
	p.handle("/unfinished", func(r *http.Request) (any, error) {
		var runs []unfinishedRun
		live := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Ready, scheduler.Assigned, scheduler.Running, scheduler.Blocked}}
		for run, err := range s.Runs(scheduler.Linearizable(r.Context()), live) {
			if err != nil {
				return nil, err
			}
			runs = append(runs, unfinishedRun{Input: string(run.Input), Step: run.Step, Error: run.Error, Failures: run.Failures})
		}
		return runs, nil
	})
	return s.Run, nil
}

type unfinishedRun struct {
	Input, Step, Error string
	Failures           int
}

func (p *shop) handle(path string, f func(*http.Request) (any, error)) {
	p.mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		v, err := f(r)
		if err == nil {
			err = json.NewEncoder(w).Encode(v)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}
