// Package cli implements the escapement command.
//
// Most online commands are [apiCommand] values that name an HTTP route. Their
// flags come from the route's OpenAPI description, so a new run option, queue
// setting or filter needs no change here. Each command produces a JSON document,
// which is printed as is or rendered by a [tableRenderer].
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/version"
)

// Env is the process environment of a command.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(name string) string
	IsTerminal     func(stream any) bool // called with Stdin, Stdout or Stderr
	Transport      http.RoundTripper     // nil uses the network

	// NotifyReload, if set, starts to deliver the signals that make serve reload its files.
	NotifyReload func() <-chan os.Signal

	// SetLogger, if set, makes the logger of serve the default of the process.
	SetLogger func(*slog.Logger)
}

// An app holds the state of one CLI invocation.
type app struct {
	Env
	client *apiClient
	spec   *apiSpec
	json   bool // --json
	yes    bool // --yes
}

// Run executes a command line, without the program name, and returns the exit code.
func Run(ctx context.Context, args []string, env Env) int {
	a := &app{Env: env, client: &apiClient{env: env}, spec: loadSpec()}
	a.client.warn = func(text string) { a.notef("Warning: %s", text) }
	return a.execute(ctx, a.rootCommand(), args) //nolint:contextcheck // cobra passes ctx to the commands
}

// execute runs root, prints its error and returns the exit code.
func (a *app) execute(ctx context.Context, root *cobra.Command, args []string) int {
	root.Version = buildVersion()
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.SetArgs(append([]string{}, args...)) // for nil, cobra would read os.Args

	parsed := false
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		err := cmd.ValidateRequiredFlags() // cobra would check them only after this hook
		parsed = err == nil
		return err
	}

	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}
	for line := range strings.SplitSeq("Error: "+strings.TrimSpace(err.Error()), "\n") {
		if errors.Is(err, scheduler.ErrInvalid) { // the exit code says so
			line = strings.TrimSuffix(line, ": "+scheduler.ErrInvalid.Error())
		}
		a.notef("%s", strings.ReplaceAll(line, "\t", "  "))
	}
	switch {
	case !parsed:
		a.notef("Run '%s --help' for usage.", cmd.CommandPath())
		return exitUsage
	case ctx.Err() != nil:
		return exitInterrupted
	}
	return exitCode(err)
}

func (a *app) rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use: "escapement",
		Long: `Operate an Escapement job scheduler.

Online commands connect to the console at --url or ESCAPEMENT_URL, or to that
of a named context. They authenticate with ESCAPEMENT_TOKEN, or with
ESCAPEMENT_USER and ESCAPEMENT_PASSWORD. Offline commands work on files and
buckets.`,
	}

	flags := root.PersistentFlags()
	flags.BoolVar(&a.json, "json", false, "print JSON instead of tables")
	flags.BoolVarP(&a.yes, "yes", "y", false, "skip confirmation prompts")

	online := append(a.reportCommands(),
		a.statusCommand(), a.healthCommand(), a.eventsCommand(), a.versionCommand(), a.backupCommand(),
		a.runsCommand(), a.schedulesCommand(), a.queuesCommand(), a.tenantsCommand(), a.calendarsCommand(), a.nodesCommand(), a.sitesCommand(),
		a.canaryCommand(),
	)
	for _, cmd := range online {
		a.client.addFlags(cmd.PersistentFlags())
		cmd.PersistentFlags().FuncP("output", "o", "output `format`: table or json", a.setOutput)
		if cmd.HasSubCommands() { // for those who put the verb first, as in "get runs"
			cmd.SuggestFor = []string{"get", "describe", "list", "show"}
		}
	}
	addSection(root, "Online commands:", online...)
	offline := append((&recoveryCommands{app: a}).commands(), a.lintCommand(), a.importCommand(), a.contextCommand())
	addSection(root, "Offline commands:", offline...)
	addSection(root, "Server:", a.serveCommand("escapement serve", new(Service)))
	return root
}

func (a *app) setOutput(format string) error {
	if format != "table" && format != "json" {
		return errors.New("must be table or json")
	}
	a.json = format == "json"
	return nil
}

// buildVersion returns the version of the program, which may be an application's.
func buildVersion() string {
	var main debug.Module
	if info, ok := debug.ReadBuildInfo(); ok {
		main = info.Main
	}
	return version.Of(main)
}

func addSection(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
		root.AddCommand(cmd)
	}
}

// parentCommand returns a command that only groups subcommands. Unlike cobra's
// default, it fails if a subcommand is misspelled.
func parentCommand(name, short string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: name, Short: short, Args: rejectSubcommand, SuggestionsMinimumDistance: 2,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	for _, child := range children {
		child.Aliases = append(child.Aliases, verbAliases[child.Name()]...)
	}
	cmd.AddCommand(children...)
	return cmd
}

// verbAliases holds the names that other tools have for our subcommands.
var verbAliases = map[string][]string{"show": {"get", "describe"}, "list": {"ls"}}

func rejectSubcommand(cmd *cobra.Command, args []string) error {
	err := cobra.NoArgs(cmd, args)
	if err != nil {
		if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			err = fmt.Errorf("%w; did you mean %s?", err, strings.Join(near, " or "))
		}
	}
	return err
}

// newCommand returns a command that accepts the arguments named in use, where
// [NAME] is optional and NAME... may repeat. Empty arguments and flags, which usually
// come from unset shell variables, are rejected.
func newCommand(use, short string, run func(ctx context.Context, args []string) error) *cobra.Command {
	names := strings.Fields(use)[1:]
	validate := func(cmd *cobra.Command, args []string) (err error) {
		switch {
		case len(args) < len(names)-strings.Count(use, "["):
			return fmt.Errorf("missing argument %s", names[len(args)])
		case len(args) > len(names) && !strings.Contains(use, "..."):
			return fmt.Errorf("unexpected argument %q", args[len(names)])
		}
		for i, arg := range args {
			if arg == "" {
				return fmt.Errorf("argument %d is empty", i+1)
			}
		}
		cmd.Flags().Visit(func(f *pflag.Flag) {
			if f.Value.Type() == "string" && f.Value.String() == "" {
				err = fmt.Errorf("--%s is empty", f.Name)
			}
		})
		return err
	}
	return &cobra.Command{
		Use: use, Short: short, Args: validate,
		RunE: func(cmd *cobra.Command, args []string) error { return run(cmd.Context(), args) },
	}
}
