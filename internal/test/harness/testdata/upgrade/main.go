// Upgrade is the application that TestUpgrade_FromRelease builds twice: against
// a release and against the working tree. It may use only the public API of that
// release, so it implements the child side of harness.Spawn itself.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/worker/remote"
)

type config struct {
	ID, Dir string
	Raft    map[string]string // addresses by process ID
	GRPC    map[string]string
	HTTP    map[string]string
}

var (
	approval = scheduler.NewSignal[bool]("approval")
	parent   = os.NewFile(3, "parent")
)

func main() {
	var cfg config
	if err := json.Unmarshal([]byte(os.Getenv("ESCAPEMENT_HARNESS_ROLE_ARGS")), &cfg); err != nil {
		log.Fatal(err)
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		log.Fatal("parent exited")
	}()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	run := runNode
	if cfg.ID == "worker" {
		run = runWorker
	}
	if err := run(ctx, cfg); err != nil {
		log.Fatal(err)
	}
}

func task(name string) scheduler.Task[string, string] { return scheduler.NewTask[string, string](name) }

// recordEffect reports a side effect to the test, which expects each one once.
func recordEffect(name, key string) (string, error) {
	_, err := fmt.Fprintln(parent, name, key)
	return key, err
}

// handlers registers the tasks that run on site, which is "node" or "worker".
func handlers(site string) []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithLogger(slog.Default()),
		scheduler.WithHandler(task(site+".order"), order),
	}
	for _, name := range []string{"job", "reserve", "release", "ship"} {
		opts = append(opts, scheduler.WithHandler(task(site+"."+name), func(_ context.Context, key string) (string, error) {
			time.Sleep(10 * time.Millisecond) // so that restarts find attempts in progress
			return recordEffect(name, key)
		}))
	}
	return opts
}

// order is a workflow with steps on nodes and remote workers. It ships if approved,
// and otherwise fails and releases its reservation.
func order(ctx context.Context, key string) (string, error) {
	reserved := task("node.reserve").Step(ctx, "reserve", key)
	task("worker.release").From(ctx, "release", reserved, scheduler.Undo())
	if _, err := reserved.Wait(ctx); err != nil {
		return "", err
	}
	approved, err := approval.Next(ctx).Wait(ctx)
	if err != nil {
		return "", err
	}
	if !approved {
		return "", scheduler.Permanent(errors.New("order declined"))
	}
	return task("worker.ship").Step(ctx, "ship", key).Wait(ctx)
}

// hold occupies a slot until its run is canceled.
func hold(ctx context.Context, key string) (string, error) {
	_, err := recordEffect("hold", key)
	<-ctx.Done()
	return "", errors.Join(err, ctx.Err())
}

func runWorker(ctx context.Context, cfg config) error {
	conn := remote.Config{Name: cfg.ID, Dir: cfg.Dir}
	for _, address := range cfg.GRPC {
		conn.Addresses = append(conn.Addresses, address)
	}
	w, err := remote.NewWorker(conn, append(handlers("worker"), scheduler.WithHandler(task("hold"), hold))...)
	if err != nil {
		return err
	}
	handle("/health", func(*http.Request) (any, error) { return scheduler.Health{OK: true}, w.Health() })
	go serve(cfg, w.Client())
	return w.Run(ctx)
}

func runNode(ctx context.Context, cfg config) error {
	member := cluster.Config{ID: cfg.ID, Bind: cfg.Raft[cfg.ID], Secret: "shared by the nodes of the upgrade test"}
	for id, address := range cfg.Raft {
		member.Peers = append(member.Peers, cluster.Peer{ID: id, Address: address})
	}
	tick, overlap := task("tick"), scheduler.Overlap(scheduler.OverlapAllow)
	s, err := scheduler.New(append(handlers("node"),
		scheduler.WithDataDir(cfg.Dir),
		scheduler.WithCluster(member),
		scheduler.WithTasks("worker.job", "worker.order", "worker.release", "worker.ship", "hold"),
		scheduler.WithQueue("narrow", scheduler.Queue{Limit: 4}),
		scheduler.WithHandler(tick, func(ctx context.Context, _ string) (string, error) {
			return recordEffect("tick", scheduler.Current(ctx).ID().String())
		}),
		scheduler.WithSchedule("interval", scheduler.Every(250*time.Millisecond), tick.With(""), overlap),
		scheduler.WithSchedule("cron", scheduler.Cron("* * * * * *"), tick.With(""), overlap),
	)...)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", cfg.GRPC[cfg.ID])
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	go func() { log.Fatal(server.Serve(listener)) }()

	handle("/health", func(r *http.Request) (any, error) { return s.Health(r.Context()), nil })
	handle("/pause", func(r *http.Request) (any, error) { return nil, s.PauseSchedule(r.Context(), r.FormValue("schedule")) })
	handle("/hold", func(r *http.Request) (any, error) {
		urgency := scheduler.At(time.Now().Add(-2 * time.Minute)) // like a backlog that has aged
		if r.FormValue("urgent") == "true" {
			urgency = scheduler.Priority(scheduler.High)
		}
		return s.Enqueue(r.Context(), task("hold").With(r.FormValue("key"), scheduler.InQueue("narrow"), urgency))
	})
	handle("/cancel", func(r *http.Request) (any, error) {
		id, err := scheduler.ParseRunID(r.FormValue("run"))
		if err != nil {
			return nil, err
		}
		return nil, s.Cancel(r.Context(), id)
	})
	handle("/runs", func(r *http.Request) (any, error) {
		return collect(s.Runs(scheduler.Linearizable(r.Context()), scheduler.RunFilter{}))
	})
	handle("/ticks", func(r *http.Request) (any, error) {
		return collect(s.Ticks(scheduler.Linearizable(r.Context()), r.FormValue("schedule"), time.Time{}, time.Now().Add(time.Hour)))
	})
	go serve(cfg, s)
	return s.Run(ctx)
}

// serve adds the routes common to nodes and workers and runs the HTTP server.
func serve(cfg config, client scheduler.Client) {
	handle("/enqueue", func(r *http.Request) (any, error) {
		id, err := scheduler.ParseRunID(r.FormValue("run"))
		if err == nil {
			_, err = task(r.FormValue("task")).Enqueue(r.Context(), client, id.String(), scheduler.WithID(id))
		}
		if errors.Is(err, scheduler.ErrConflict) {
			return nil, nil // a retry of a request whose response was lost
		}
		return nil, err
	})
	handle("/signal", func(r *http.Request) (any, error) {
		id, err := scheduler.ParseRunID(r.FormValue("run"))
		if err == nil {
			err = approval.Send(r.Context(), client, id, r.FormValue("approve") == "true")
		}
		if errors.Is(err, scheduler.ErrConflict) {
			return nil, nil // a retry of a request that has already finished the run
		}
		return nil, err
	})
	log.Fatal(http.ListenAndServe(cfg.HTTP[cfg.ID], nil))
}

func handle(path string, f func(*http.Request) (any, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		v, err := f(r)
		if err == nil {
			err = json.NewEncoder(w).Encode(v)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func collect[T any](seq iter.Seq2[T, error]) (all []T, _ error) {
	for v, err := range seq {
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}
