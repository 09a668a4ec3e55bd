// Package serve implements "escapement serve", which is also the main function of package
// service. It is separate from package cli so that applications do not link the recovery
// commands and their dependencies.
package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/otlp"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// serveVariables are the settings that [service.LoadConfig] does not read.
var serveVariables = []service.Variable{
	{Name: "COMMANDS", Usage: "`file` that declares shell, container and HTTP tasks; reloaded when it changes"},
	{Name: "COMMANDS_FALLBACK", Usage: "`file` in which to save the last valid commands, for a start with invalid ones; without a copy, such a start waits"},
}

// An app holds the state of one invocation.
type app struct {
	cmdline.Env
	json *bool // --json
}

// Command returns "escapement serve". json points to the value of its parent's --json flag.
func Command(env cmdline.Env, json *bool) *cobra.Command {
	return (&app{env, json}).serveCommand("escapement serve", new(Service))
}

// serveCommand returns the command that runs svc. invocation is how a user starts it.
func (a *app) serveCommand(invocation string, svc *Service) *cobra.Command {
	var probe, recordExit bool
	var check checkFlags
	flags := make(map[string]*pflag.Flag) // by variable

	cmd := cmdline.NewCommand("serve", "Run a scheduler node with its console, or a worker", func(ctx context.Context, _ []string) error {
		env := &service.Env{Getenv: svc.filterEnv(a.Getenv), Flags: make(map[string]string)}
		for name, f := range flags {
			if f.Changed {
				env.Flags[name] = f.Value.String()
			}
		}

		cfg, err := service.LoadConfig(env)
		switch {
		case err != nil:
			return exit.WithCode(err, exit.Usage)
		case check.source != "" || check.workflows || len(check.accepted) > 0:
			return a.check(ctx, svc, cfg, env, check)
		case probe:
			return service.CheckReady(ctx, cfg.HTTPAddr)
		case recordExit:
			return postmortem.RecordUnitExit(cfg.StatePath(""), a.Getenv)
		}
		return a.serve(ctx, svc, cfg, env)
	})
	cmd.Long = cmd.Short + `.

Edits of the commands and schedule files take effect within seconds, or on
SIGHUP. Running commands are not interrupted.

Each standard flag overrides an environment variable, such as
ESCAPEMENT_DATA_DIR for --data-dir. Most are also read without the prefix.
Lists are comma-separated.

To be told of failed jobs, pass --smtp-url and --mail-to, or set WEBHOOK_URL or
SLACK_WEBHOOK_URL.

` + credentialsHelp(svc)
	cmd.Example = fmt.Sprintf("  %s\n  %[1]s --schedules schedules.yaml --commands commands.conf", invocation)

	standard := pflag.NewFlagSet("", pflag.ContinueOnError)
	standard.BoolVar(&probe, "probe", false, "only check whether the process at --http-addr is ready")
	standard.BoolVar(&recordExit, "record-exit", false, "only record an out-of-memory kill, as systemd's ExecStopPost")
	check.register(standard)
	for _, v := range slices.Concat(serveVariables, mailVariables, service.Variables) {
		name := v.Flag()
		if strings.Contains(v.Usage, "`") {
			standard.String(name, "", v.Usage)
		} else {
			standard.Bool(name, false, v.Usage)
		}
		flags[v.Name] = standard.Lookup(name)
	}

	// The first flag of a name wins, so a new standard flag breaks no application.
	cmd.Flags().AddGoFlagSet(svc.Flags)
	cmd.Flags().VisitAll(func(f *pflag.Flag) { cmdline.AllowEmpty(cmd, f.Name) }) // as in package flag
	cmd.Flags().AddFlagSet(standard)
	for name, f := range flags {
		if service.MayBeForJobs(name) { // an empty flag hides the variable
			cmdline.AllowEmpty(cmd, f.Name)
		}
	}
	return cmd
}

func (a *app) serve(ctx context.Context, svc *Service, cfg *service.Config, env *service.Env) error {
	// A terminal gets text, and a log collector gets JSON.
	logOptions := &slog.HandlerOptions{Level: cfg.LogLevel}
	log := slog.New(slog.NewJSONHandler(a.Stderr, logOptions))
	if !*a.json && a.IsTerminal(a.Stderr) {
		log = slog.New(slog.NewTextHandler(a.Stderr, logOptions))
	}

	telemetry, err := otlp.Start(ctx, cfg.OTLP, cmp.Or(svc.Name, "escapement"), log)
	if err != nil {
		return exit.WithCode(err, exit.Usage)
	}
	defer telemetry.Shutdown(ctx)
	if a.SetLogger != nil {
		a.SetLogger(telemetry.Logger)
	}

	var requests <-chan os.Signal
	if a.NotifyReload != nil {
		requests = a.NotifyReload()
	}
	return svc.withResources(ctx, exit.Failure, func() error { return a.run(ctx, svc, cfg, env, telemetry, requests) })
}

// run loads the commands file, and runs the node or worker until ctx is done.
func (a *app) run(ctx context.Context, svc *Service, cfg *service.Config, env *service.Env, telemetry *otlp.Pipeline, requests <-chan os.Signal) error {
	log := telemetry.Logger
	commands, err := a.loadCommands(ctx, svc, cfg, env, log, requests)
	if err != nil {
		return err
	}
	configured := cfg.Edition
	cfg.Edition = svc.editionWithFile(configured, commands.File())
	commands.OnChange(func(file *commandfile.File) {
		if svc.editionWithFile(configured, file) != cfg.Edition {
			log.Warn("the edition in the commands file has changed; restart the process to apply it")
		}
		if cfg.Worker && len(file.Queues)+len(file.Tenants) > 0 {
			log.Warn("a worker ignores the queues and tenants of its commands file; they apply only if a node's file has them")
		}
	})

	catalog := new(taskinfo.Catalog)
	commands.OnChange(func(file *commandfile.File) { catalog.Set(file.Describe(a.Getenv)) })
	mail, err := a.mailOptions(cfg, env, catalog, log)
	if err != nil {
		return err
	}

	var generatedPassword string
	program := service.App{
		Name:         cmp.Or(svc.Name, "escapement"),
		Logger:       log,
		Telemetry:    telemetry,
		Handlers:     append(mail, commands.Option()),
		Declarations: svc.Declarations,
		Setup: func(ctx context.Context, p *service.Process) (err error) {
			generatedPassword, err = svc.setUp(ctx, p)
			return err
		},
		Listening: func(addr net.Addr) {
			if !cfg.Worker {
				a.printConsoleAccess(addr, cfg.ConsolePath(), generatedPassword)
			}
		},
	}
	hasCommands := env.Get("COMMANDS") != ""
	if svc.isServe() || hasCommands {
		host := newCommandHost(cfg, commands, catalog, log)
		program.Handlers = append(program.Handlers, host.options...)
		program.Background = host.background
	}
	hasFiles := hasCommands || env.Get("SCHEDULES") != ""
	if svc.isServe() && cfg.Observer() && !hasFiles {
		// It declares nothing, so the other nodes must not wait for its generation to prune.
		program.Handlers = append(program.Handlers, scheduler.WithApp("escapement-observer", 1))
	}
	program.Handlers = append(program.Handlers, svc.Handlers...)

	var watching sync.WaitGroup
	defer watching.Wait()
	watchCtx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { commands.Watch(watchCtx, requests) })

	err = service.Run(ctx, cfg, program)
	if err != nil && !svc.isServe() {
		return exit.WithCode(err, exit.Failure)
	}
	return err
}

// loadCommands reads the commands file. With a fallback, it waits for a usable version
// instead of failing.
func (a *app) loadCommands(ctx context.Context, svc *Service, cfg *service.Config, env *service.Env, log *slog.Logger, requests <-chan os.Signal) (*reload.Commands, error) {
	path := env.Get("COMMANDS")
	read := func() ([]byte, error) { return cmdline.ReadText(path, a.Stdin) }
	source := reload.Config{
		Path: path, Fallback: env.Get("COMMANDS_FALLBACK"), StateFile: cfg.StatePath("commands.incomplete"),
		Read: read, Slots: cfg.Slots, Getenv: a.Getenv, Logger: log, Supplemental: !svc.isServe(), Requests: requests,
		Edition: svc.edition(cfg),
	}

	var commands *reload.Commands
	load := func(ctx context.Context) (err error) {
		commands, err = reload.Load(ctx, source)
		if err != nil {
			return err
		}
		if cfg.Worker && len(commands.File().Commands)+len(svc.Handlers) == 0 {
			return exit.Errorf(exit.Usage, "a worker needs a commands file with at least one task; pass --commands")
		}
		return nil
	}

	err := load(ctx)
	if err != nil && ctx.Err() == nil && source.HasFallback() {
		err = service.AwaitCommands(ctx, cfg, log, load)
	}
	if _, invalid := errors.AsType[*reload.InvalidError](err); invalid {
		err = exit.WithCode(err, exit.Usage)
	}
	return commands, err
}

func (a *app) printConsoleAccess(addr net.Addr, path, password string) {
	host, port, _ := net.SplitHostPort(addr.String()) // it is a TCP address
	if net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	text := "Console:  http://" + net.JoinHostPort(host, port) + path + "\n"
	if password != "" {
		text += "Password: " + password + " (with any user name; set CONSOLE_PASSWORD to keep one across restarts)\n"
	}
	_, _ = a.Stdout.Write([]byte(text)) // the node is useful without it
}
