package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"log/slog"
	"net"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

const keyError = "error" // in the log

// serveVariables are the settings that serve has besides those of every service.
var serveVariables = []service.Variable{
	{Name: "COMMANDS", Usage: "`file` that declares shell, container and HTTP tasks; read at startup"},
}

func (a *app) serveCommand() *cobra.Command {
	var probe bool
	flags := make(map[string]*pflag.Flag) // by variable
	getenv := func(name string) string {
		if f := flags[name]; f != nil && f.Changed {
			return f.Value.String()
		}
		return a.Getenv(name)
	}

	cmd := newCommand("serve", "Run a scheduler node with its console, or a worker", func(ctx context.Context, _ []string) error {
		cfg, err := service.LoadConfig(getenv)
		switch {
		case err != nil:
			return &exitError{err, exitUsage}
		case probe:
			return service.CheckReady(ctx, cfg.HTTPAddr)
		}
		return a.serve(ctx, cfg, getenv)
	})
	cmd.Long = cmd.Short + `.

Each flag overrides the environment variable of the same name, such as DATA_DIR
for --data-dir. Lists are comma-separated. Credentials are read only from the
environment: CONSOLE_PASSWORD, CONSOLE_TOKEN, CLUSTER_SECRET, WORKER_TOKEN,
SMTP_PASSWORD and ESCAPEMENT_BACKUP_KEYS. Without the first two, the console gets
a new password at each start.

To be told of failed jobs, pass --smtp-url and --mail-to, or set WEBHOOK_URL or
SLACK_WEBHOOK_URL.`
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

func (a *app) serve(ctx context.Context, cfg *service.Config, getenv func(string) string) error {
	// A terminal gets text, and a log collector gets JSON.
	logOptions := &slog.HandlerOptions{Level: cfg.LogLevel}
	log := slog.New(slog.NewJSONHandler(a.Stderr, logOptions))
	if !a.json && a.IsTerminal(a.Stderr) {
		log = slog.New(slog.NewTextHandler(a.Stderr, logOptions))
	}

	catalog := new(taskinfo.Catalog)
	handlers, err := a.loadCommands(strings.TrimSpace(getenv("COMMANDS")), catalog, log)
	if err != nil {
		return err
	}
	if cfg.Worker && len(handlers) == 0 {
		return exitErrorf(exitUsage, "a worker needs a commands file with at least one task; pass --commands")
	}

	reporting, err := a.reportingOptions(cfg, getenv, catalog, log)
	if err != nil {
		return err
	}
	handlers = append(handlers, reporting...)

	var generated string
	if cmp.Or(cfg.Console.Password, cfg.Console.Token) == "" {
		generated = rand.Text()
		cfg.Console.Password = generated
	}
	return service.Run(ctx, cfg, service.App{Name: "escapement", Logger: log, Handlers: handlers, Listening: func(addr net.Addr) {
		if !cfg.Worker {
			a.printConsoleAccess(addr, generated)
		}
	}})
}

func (a *app) loadCommands(path string, catalog *taskinfo.Catalog, log *slog.Logger) ([]scheduler.Option, error) {
	if path == "" {
		return nil, nil
	}
	text, err := readText(path, a.Stdin)
	if err != nil {
		return nil, err
	}
	file, err := commandfile.Parse(text)
	if err != nil {
		return nil, exitErrorf(exitUsage, "%s: %w", path, err)
	}
	opts, err := file.Options(a.Getenv)
	if err != nil {
		return nil, exitErrorf(exitUsage, "%s: %w", path, err)
	}
	// This is not fatal: the file may appear later, or only workers may have the secret.
	for _, err := range file.CheckSecrets(a.Getenv) {
		log.Warn("secret is unavailable, so runs of its task fail in this process", keyError, err)
	}
	catalog.Set(file.Describe(a.Getenv))
	return opts, nil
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
