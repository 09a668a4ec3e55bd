// Command sites runs a hub and two sites in one process. It cuts the link to one site, shows
// that the site keeps working, restores the link and exits.
//
//	go run ./examples/sites
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

// Only the sites handle these tasks.
var (
	Ship       = scheduler.NewTask[string, string]("ship", scheduler.Timeout(time.Minute))
	CountStock = scheduler.NewJob[scheduler.None]("stock.count", scheduler.Timeout(time.Minute))
)

// The hub serves this file, and each site runs its schedules locally.
const schedules = `schedules:
  - {id: stock, task: stock.count, every: 3s}
`

func main() {
	flag.Bool("once", true, "exit after the demonstration, as it always does")
	flag.Parse()
	slog.SetLogLoggerLevel(slog.LevelWarn)

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "escapement-sites-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "default.yaml"), []byte(schedules), 0o600); err != nil {
		return err
	}

	server := grpc.NewServer()
	defer server.Stop()
	hub, err := start(ctx, scheduler.WithDataDir(filepath.Join(dir, "hub")), scheduler.WithTasks(Ship.Name()))
	if err != nil {
		return err
	}
	defer shutdown(ctx, hub)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	remote.Register(server, hub, remote.AcceptSites(dir))
	go func() { _ = server.Serve(listener) }() // exits on Stop

	berlin, err := startSite(ctx, dir, remote.Config{Name: "berlin", Addresses: []string{listener.Addr().String()}})
	if err != nil {
		return err
	}
	defer shutdown(ctx, berlin)

	link := new(breakableLink)
	lisbon, err := startSite(ctx, dir, remote.Config{
		Name: "lisbon", Addresses: []string{listener.Addr().String()},
		Dial: []grpc.DialOption{grpc.WithContextDialer(link.dial)},
	})
	if err != nil {
		return err
	}
	defer shutdown(ctx, lisbon)

	return demonstrate(ctx, hub, lisbon, link)
}

func startSite(ctx context.Context, dir string, cfg remote.Config) (*scheduler.Scheduler, error) {
	ship := func(_ context.Context, order string) (string, error) {
		time.Sleep(2 * time.Second)
		fmt.Printf("  [%s] shipped %s\n", cfg.Name, order)
		return "shipped from " + cfg.Name, nil
	}
	count := func(context.Context, scheduler.None) error {
		fmt.Printf("  [%s] counted the stock\n", cfg.Name)
		return nil
	}
	return start(ctx,
		scheduler.WithDataDir(filepath.Join(dir, cfg.Name)),
		scheduler.WithHandler(Ship, ship),
		scheduler.WithFunc(CountStock, count),
		remote.WithHub(cfg),
	)
}

func start(ctx context.Context, opts ...scheduler.Option) (*scheduler.Scheduler, error) {
	s, err := scheduler.New(append(opts, scheduler.WithEdition(2027))...)
	if err != nil {
		return nil, err
	}
	return s, s.Start(ctx)
}

func shutdown(ctx context.Context, s *scheduler.Scheduler) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		log.Print(err)
	}
}
