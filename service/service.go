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
	"slices"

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

	// Setup, if set, is called once the node or worker exists, before it starts. It may add
	// routes and configure the console. An error ends the program. ctx is canceled when
	// shutdown begins, while handlers and requests may still be running. --check does not
	// call it, and so misses any handlers that it adds.
	Setup func(ctx context.Context, p *Process) error

	// Build, if set, opens the application's resources and returns the parts that use them. It is
	// called once, after flags are parsed and before the node or worker is created, but not for
	// --help or --probe. An error ends the program, and the parts are then ignored. ctx is
	// canceled when shutdown begins.
	Build func(ctx context.Context) (Parts, error)
}

// Parts are the result of [App].Build. All fields are optional.
type Parts struct {
	// Handlers, Declarations and Setup apply after the [App]'s fields of the same names.
	Handlers     []scheduler.Option
	Declarations []scheduler.Option
	Setup        func(ctx context.Context, p *Process) error

	// Close releases the resources once handlers and requests have finished or exceeded the
	// drain timeout, or after a failed start. An error makes the exit status nonzero.
	Close func() error
}

// A Process is the node or worker that is about to start.
type Process struct {
	// Client enqueues runs, from when the process has started until its last request ends.
	Client scheduler.Client

	// Mux serves the HTTP port. Routes added to it have no authentication. It reserves
	// /readyz, /livez, /metrics, /autoscaler/ and the console's path. Routes that hide part of
	// the console are logged at startup.
	Mux *http.ServeMux

	// Scheduler is nil on a worker. On a node it still accepts [scheduler.Scheduler.Add];
	// [App].Build adds handlers to both.
	Scheduler *scheduler.Scheduler

	// Console may be modified during Setup. Setting its Path moves the console from "/".
	// A worker ignores it.
	Console *console.Config

	// ConsoleURL is the base of links to the console. It is empty if unknown.
	ConsoleURL string
}

// Main runs app until SIGINT, SIGTERM or the end of ctx, and returns after a graceful
// shutdown, --help, --version or a successful --probe or --check. Otherwise it prints the
// error and exits with a nonzero status, which is 2 for a malformed flag or variable.
//
// With --check, it only calls Build and [scheduler.Check]. The status is then 1 if stored
// work would break, and 2 if the data cannot be read.
//
// It reads [os.Args] and the environment, replaces [log/slog.Default], and reloads files on
// SIGHUP. A second SIGINT or SIGTERM kills the process. Call it once.
func Main(ctx context.Context, app App) {
	svc := &serve.Service{Name: app.Name, Help: app.Help, Handlers: app.Handlers, Declarations: app.Declarations, Flags: app.Flags}
	svc.Setup = chainSetups(app.Setup)
	if app.Build != nil {
		svc.Build = func(ctx context.Context) (func() error, error) {
			parts, err := app.Build(ctx)
			svc.Handlers = slices.Concat(app.Handlers, parts.Handlers)
			svc.Declarations = slices.Concat(app.Declarations, parts.Declarations)
			svc.Setup = chainSetups(app.Setup, parts.Setup)
			return parts.Close, err
		}
	}

	if app.Name == "" {
		process.ActAsInit()
	}
	process.Run(ctx, func(ctx context.Context, args []string, env cmdline.Env) int {
		return svc.Run(ctx, filepath.Base(os.Args[0]), args, env)
	})
}

// chainSetups returns a function that calls each setup that is not nil, until one fails.
func chainSetups(setups ...func(context.Context, *Process) error) func(context.Context, *service.Process) error {
	return func(ctx context.Context, p *service.Process) error {
		for _, setup := range setups {
			if setup == nil {
				continue
			}
			if err := setup(ctx, (*Process)(p)); err != nil {
				return err
			}
		}
		return nil
	}
}
