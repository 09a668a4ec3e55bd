package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// serveVariables are the settings that serve has besides those of every service.
var serveVariables = []service.Variable{
	{Name: "COMMANDS", Usage: "`file` that declares shell, container and HTTP tasks; reloaded when it changes"},
	{Name: "COMMANDS_FALLBACK", Usage: "`file` in which to save the last valid commands, for a start with invalid ones"},
}

func (a *app) serveCommand() *cobra.Command {
	var probe bool
	flags := make(map[string]*pflag.Flag) // by variable

	cmd := newCommand("serve", "Run a scheduler node with its console, or a worker", func(ctx context.Context, _ []string) error {
		env := &service.Env{Getenv: a.Getenv, Flags: make(map[string]string)}
		for name, f := range flags {
			if f.Changed {
				env.Flags[name] = f.Value.String()
			}
		}

		cfg, err := service.LoadConfig(env)
		switch {
		case err != nil:
			return &exitError{err, exitUsage}
		case probe:
			return service.CheckReady(ctx, cfg.HTTPAddr)
		}
		return a.serve(ctx, cfg, env)
	})
	cmd.Long = cmd.Short + `.

Edits of the commands and schedule files take effect within seconds, or on
SIGHUP. Running commands are not interrupted.

Each flag overrides an environment variable, such as ESCAPEMENT_DATA_DIR for
--data-dir. Most are also read without the prefix. Lists are comma-separated.

To be told of failed jobs, pass --smtp-url and --mail-to, or set WEBHOOK_URL or
SLACK_WEBHOOK_URL.

` + credentialsHelp()
	cmd.Example = "  escapement serve\n  escapement serve --schedules schedules.yaml --commands commands.conf"

	cmd.Flags().BoolVar(&probe, "probe", false, "only check whether the process at --http-addr is ready")
	for _, v := range slices.Concat(serveVariables, mailVariables, service.Variables) {
		name := strings.ToLower(strings.ReplaceAll(v.Name, "_", "-"))
		if strings.Contains(v.Usage, "`") {
			cmd.Flags().String(name, "", v.Usage)
		} else {
			cmd.Flags().Bool(name, false, v.Usage)
		}
		flags[v.Name] = cmd.Flags().Lookup(name)
	}
	return cmd
}

func (a *app) serve(ctx context.Context, cfg *service.Config, env *service.Env) error {
	// A terminal gets text, and a log collector gets JSON.
	logOptions := &slog.HandlerOptions{Level: cfg.LogLevel}
	log := slog.New(slog.NewJSONHandler(a.Stderr, logOptions))
	if !a.json && a.IsTerminal(a.Stderr) {
		log = slog.New(slog.NewTextHandler(a.Stderr, logOptions))
	}

	var requests <-chan os.Signal
	if a.NotifyReload != nil {
		requests = a.NotifyReload()
	}
	commands, err := a.loadCommands(ctx, cfg, env, log)
	if err != nil {
		return err
	}
	if cfg.Worker && len(commands.File().Commands) == 0 {
		return exitErrorf(exitUsage, "a worker needs a commands file with at least one task; pass --commands")
	}

	catalog := new(taskinfo.Catalog)
	commands.OnChange(func(file *commandfile.File) { catalog.Set(file.Describe(a.Getenv)) })
	reporting, err := a.reportingOptions(cfg, env, catalog, log)
	if err != nil {
		return err
	}
	host := newCommandHost(cfg, commands, log)
	handlers := slices.Concat([]scheduler.Option{commands.Option()}, reporting, host.options)

	var watching sync.WaitGroup
	defer watching.Wait()
	watchCtx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { commands.Watch(watchCtx, requests) })

	var generated string
	if cmp.Or(cfg.Console.Password, cfg.Console.Token) == "" {
		generated = rand.Text()
		cfg.Console.Password = generated
	}
	return service.Run(ctx, cfg, service.App{Name: "escapement", Logger: log, Handlers: handlers, Background: host.background, Listening: func(addr net.Addr) {
		if !cfg.Worker {
			a.printConsoleAccess(addr, generated)
		}
	}})
}

func (a *app) loadCommands(ctx context.Context, cfg *service.Config, env *service.Env, log *slog.Logger) (*reload.Commands, error) {
	path, fallback := env.Get("COMMANDS"), env.Get("COMMANDS_FALLBACK")
	read := func() ([]byte, error) { return readText(path, a.Stdin) }
	commands, err := reload.Load(ctx, reload.Config{
		Path: path, Fallback: fallback, StateFile: cfg.StatePath("commands.incomplete"),
		Read: read, Slots: cfg.Slots, Getenv: a.Getenv, Logger: log,
	})
	if _, invalid := errors.AsType[*reload.InvalidError](err); invalid {
		err = &exitError{err, exitUsage}
	}
	return commands, err
}

func (a *app) printConsoleAccess(addr net.Addr, password string) {
	host, port, _ := net.SplitHostPort(addr.String()) // it is a TCP address
	if net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	text := "Console:  http://" + net.JoinHostPort(host, port) + "/\n"
	if password != "" {
		text += "Password: " + password + " (with any user name; set CONSOLE_PASSWORD to keep one across restarts)\n"
	}
	_, _ = a.Stdout.Write([]byte(text)) // the node is useful without it
}
