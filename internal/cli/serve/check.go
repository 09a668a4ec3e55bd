package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
)

// checkFlags have no variables, so that no environment turns a deployment into a check.
type checkFlags struct {
	source    string
	workflows bool
}

func (c *checkFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&c.source, "check", "", "only report the work in a backup or a stopped node's data directory at `path` that this build would break; exits with 1 if any")
	flags.BoolVar(&c.workflows, "check-workflows", false, "with --check, also replay unfinished workflows; this executes their code outside of steps")
}

// check builds the application, and compares it with stored work instead of running it.
func (a *app) check(ctx context.Context, svc *Service, cfg *service.Config, env *service.Env, flags checkFlags) error {
	if flags.source == "" {
		return exit.Errorf(exit.Usage, "--check-workflows requires --check")
	}
	log := slog.New(slog.NewTextHandler(a.Stderr, &slog.HandlerOptions{Level: cfg.LogLevel}))
	if *a.json {
		log = slog.New(slog.NewJSONHandler(a.Stderr, &slog.HandlerOptions{Level: cfg.LogLevel}))
	}

	// The exit code 1 is reserved for stored work that would break.
	return svc.withResources(ctx, exit.Usage, func() error {
		// This machine need not be able to execute the commands, so nothing is logged.
		path := env.Get("COMMANDS")
		commands, err := reload.Load(ctx, reload.Config{
			Path: path, Read: func() ([]byte, error) { return cmdline.ReadText(path, a.Stdin) },
			Getenv: a.Getenv, Logger: slog.New(slog.DiscardHandler), Supplemental: !svc.isServe(),
		})
		if err != nil {
			return exit.WithCode(err, exit.Usage)
		}

		opts := append(cfg.CheckOptions(cmp.Or(svc.Name, "escapement")), scheduler.WithLogger(log), commands.Option())
		if flags.workflows {
			opts = append(opts, scheduler.WithWorkflowCheck())
		}
		found, err := scheduler.Check(ctx, flags.source, slices.Concat(opts, svc.Handlers, svc.Declarations)...)
		if err != nil && found == nil {
			return exit.WithCode(err, exit.Usage)
		}
		if err != nil {
			err = exit.Errorf(exit.Failure, "this build would break stored work")
		}
		return errors.Join(err, a.printFindings(found, err == nil))
	})
}

func (a *app) printFindings(found []scheduler.CheckFinding, passed bool) error {
	if *a.json {
		return json.NewEncoder(a.Stdout).Encode(map[string]any{"ok": passed, "findings": append([]scheduler.CheckFinding{}, found...)})
	}

	var text strings.Builder
	for _, f := range found {
		for _, field := range []*string{&f.Cause, &f.Example} { // they hold stored names
			*field = cmdline.EscapeControls(*field)
		}
		fmt.Fprintf(&text, "%v\n\n", f)
	}
	if passed {
		text.WriteString("The check passed.\n")
	}
	_, err := a.Stdout.Write([]byte(text.String()))
	return err
}
