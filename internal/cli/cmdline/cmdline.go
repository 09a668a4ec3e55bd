// Package cmdline parses and executes command lines, for packages cli and serve.
package cmdline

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
	"github.com/escapement-go/scheduler/internal/cli/exit"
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

// Execute runs root, prints its error and returns the exit code.
func (e *Env) Execute(ctx context.Context, root *cobra.Command, args []string) int {
	root.Version = BuildVersion()
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetFlagErrorFunc(explainFlagError)
	root.SetOut(e.Stdout)
	root.SetErr(e.Stderr)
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
		e.note(strings.ReplaceAll(line, "\t", "  "))
	}
	switch {
	case !parsed:
		e.note("Run '" + cmd.CommandPath() + " --help' for usage.")
		return exit.Usage
	case ctx.Err() != nil:
		return exit.Interrupted
	}
	return exit.Code(err)
}

func (e *Env) note(line string) {
	_, _ = fmt.Fprintln(e.Stderr, EscapeControls(line)) // there is nowhere to report a failure
}

// BuildVersion returns the version of the program, which may be an application's.
func BuildVersion() string {
	var main debug.Module
	if info, ok := debug.ReadBuildInfo(); ok {
		main = info.Main
	}
	return version.Of(main)
}

const mayBeEmpty = "may-be-empty" // a flag's annotation

// AllowEmpty makes a command from [NewCommand] accept an empty value for its flag name.
func AllowEmpty(cmd *cobra.Command, name string) {
	_ = cmd.Flags().SetAnnotation(name, mayBeEmpty, nil) // it fails only for an unknown flag
}

// NewCommand returns a command that accepts the arguments named in use, where
// [NAME] is optional and NAME... may repeat. Empty arguments and flags, which usually
// come from unset shell variables, are rejected.
func NewCommand(use, short string, run func(ctx context.Context, args []string) error) *cobra.Command {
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
			if _, allowed := f.Annotations[mayBeEmpty]; !allowed && f.Value.Type() == "string" && f.Value.String() == "" {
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
