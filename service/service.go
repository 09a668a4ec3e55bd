// Package service runs an application in production, as a scheduler node or a stateless
// worker. It provides the flags and variables of "escapement serve", the console, metrics,
// probes, crash reports, notifications, backups and graceful shutdown.
//
// It owns the process. To embed a scheduler in another server, use [scheduler.New].
package service

import (
	"context"
	"flag"
	"net/http"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/process"
	"github.com/escapement-go/scheduler/internal/cli/serve"
	"github.com/escapement-go/scheduler/internal/service"
)

// An App describes a program. The zero value is "escapement serve".
type App struct {
	// Name owns the declared schedules (see [scheduler.WithApp]), and appears in the console
	// and in webhooks. Leave it empty only for a replacement of "escapement serve", which
	// deletes the schedules that its files no longer declare, and as process 1 starts
	// itself again as a child.
	Name string

	// Handlers are the options of nodes and workers, such as handlers, middleware and a
	// codec. Declarations are options for nodes only, such as schedules, queues and hooks.
	// Both override the flags and variables. Leave the data directory, node ID and cluster
	// to those, since --statefulset and --commands also use them.
	Handlers     []scheduler.Option
	Declarations []scheduler.Option

	// Flags, if set, are parsed with the standard flags, and replace any with the same name.
	Flags *flag.FlagSet

	// Help is printed at the top of --help.
	Help string

	// Setup, if set, is called once before anything starts, but not for --help or --probe.
	// It may open databases and add routes. An error ends the program. ctx is canceled when
	// shutdown begins, while handlers may still be running.
	Setup func(ctx context.Context, p *Process) error
}

// A Process is the node or worker that is about to start.
type Process struct {
	// Client enqueues runs, once the process has started.
	Client scheduler.Client

	// Mux serves the HTTP port. Routes added to it have no authentication. It reserves
	// /readyz, /livez, /metrics, /autoscaler/ and the console's path.
	Mux *http.ServeMux

	// Scheduler is nil on a worker. It still accepts [scheduler.Scheduler.Add].
	Scheduler *scheduler.Scheduler

	// Console may be modified during Setup. Setting its Path moves the console from "/".
	// A worker ignores it.
	Console *console.Config

	// ConsoleURL is the base of links to the console. It is empty if unknown.
	ConsoleURL string
}

// Main runs app until SIGINT, SIGTERM or the end of ctx, and returns after a graceful
// shutdown, --help, --version or a successful --probe. Otherwise it prints the error and
// exits with a nonzero status, which is 2 for a malformed flag or variable.
//
// It reads [os.Args] and the environment, replaces [log/slog.Default], and reloads files on
// SIGHUP. A second SIGINT or SIGTERM kills the process. Call it once.
func Main(ctx context.Context, app App) {
	svc := &serve.Service{Name: app.Name, Help: app.Help, Handlers: app.Handlers, Declarations: app.Declarations, Flags: app.Flags}
	if app.Setup != nil {
		svc.Setup = func(ctx context.Context, p *service.Process) error { return app.Setup(ctx, (*Process)(p)) }
	}

	if app.Name == "" {
		process.ActAsInit()
	}
	process.Run(ctx, func(ctx context.Context, args []string, env cmdline.Env) int {
		return svc.Run(ctx, filepath.Base(os.Args[0]), args, env)
	})
}
