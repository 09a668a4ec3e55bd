// Package shop implements the demo: a three-node cluster with orders, schedules, a
// workflow that needs approval and an unreliable payment provider. It is a package
// so that the ai module can run it with the advisor.
package shop

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
)

// An AdvisorFunc starts the optional AI advisor on one node and returns the HTTP
// handler for its page in the web console. ctx is canceled when the node stops.
type AdvisorFunc func(ctx context.Context, s *scheduler.Scheduler, logger *slog.Logger) (http.Handler, error)

// Main parses the command line and runs the demo until it is interrupted. If
// advisor is nil, the console has no Advisor page.
func Main(advisor AdvisorFunc) {
	listen := flag.String("listen", "127.0.0.1:8080", "console address; port 0 picks a free port")
	once := flag.Bool("once", false, "process one order and exit")
	password := flag.String("password", rand.Text(), "console password, random by default; empty disables authentication")
	flag.Parse()
	if *once {
		*listen = "127.0.0.1:0"
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx, *listen, *password, *once, advisor); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, listen, password string, once bool, advisor AdvisorFunc) (err error) {
	dir, err := os.MkdirTemp("", "escapement-demo-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	// Log to a file, since an outage would flood the terminal that takes commands.
	logFile, err := os.Create(filepath.Join(dir, "demo.log"))
	if err != nil {
		return err
	}
	defer logFile.Close()

	fmt.Println("Starting three nodes...")
	shop := &demoCluster{dir: dir, password: password, advisor: advisor, logger: slog.New(slog.NewTextHandler(logFile, nil)), nodes: make(map[string]*clusterNode)}
	if err := shop.open(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shop.close()) }()

	ln, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: shop.handler(), ReadHeaderTimeout: 10 * time.Second}
	served := make(chan error, 1)
	go func() { served <- server.Serve(ln) }() // exits when the server shuts down
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		defer cancel()
		err = errors.Join(err, server.Shutdown(end))
	}()

	address := "http://" + ln.Addr().String() + "/"
	if once {
		return check(ctx, shop, address)
	}
	if err := seedHistory(ctx, shop.runningNode().s); err != nil {
		return fmt.Errorf("create sample history: %w", err)
	}
	shop.provider.setExpiry(time.Now().Add(4 * time.Minute))
	fmt.Print(welcome(address, password, logFile.Name()))
	live, cancel := context.WithCancel(ctx)
	defer cancel()
	go shop.readCommands(live, os.Stdin) // blocks on standard input until the process exits
	go func() {
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			log.Print(err)
			cancel()
		}
	}()
	shop.simulateCustomers(live)
	fmt.Println("\nclosing the shop …")
	return nil
}

func welcome(address, password, logPath string) string {
	if password != "" {
		address += "\nSign in with any user name and the password " + password
	}
	return `
The shop is open. Its console:  ` + address + `
Log file: ` + logPath + `

Commands:
  stop a     stop node a; "stop leader" forces a failover
  start a    restart node a
  break      expire the payment provider's certificate, so that payments fail
  fix        renew the certificate; then retry the failed runs in the console
  flood      enqueue 2,000 images for one tenant, to see fair sharing
  deploy     delete two schedules; move the console's timeline back to restore them

Payments start failing in four minutes, unless you type break or fix first.
Open the schedule invoice.sync to see why some of its ticks are skipped.
For remote workers, see examples/remote. Ctrl-C stops the demo and deletes its data.

`
}
