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
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/serve"
)

// Env is the process environment of a command.
type Env = cmdline.Env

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
	return a.Execute(ctx, a.rootCommand(), args) //nolint:contextcheck // cobra passes ctx to the commands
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
	addSection(root, "Server:", serve.Command(a.Env, &a.json))
	return root
}

func (a *app) setOutput(format string) error {
	if format != "table" && format != "json" {
		return errors.New("must be table or json")
	}
	a.json = format == "json"
	return nil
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
