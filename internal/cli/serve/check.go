package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/setting"
)

// checkFlags have no variables, so that no environment turns a deployment into a check.
type checkFlags struct {
	source    string
	workflows bool
	accepted  []string
}

func (c *checkFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&c.source, "check", "", "only report the work in a backup or a stopped node's data directory at `path` that this build would break; exits with 1 if any")
	flags.BoolVar(&c.workflows, "check-workflows", false, "with --check, also replay unfinished workflows; this executes their code outside of steps")
	flags.StringArrayVar(&c.accepted, "check-accept", nil, "with --check, accept the finding with this `name`; may be repeated")
}

// check builds the application, and compares it with stored work instead of running it.
func (a *app) check(ctx context.Context, svc *Service, cfg *service.Config, env *service.Env, flags checkFlags) error {
	if flags.source == "" && !flags.workflows {
		return exit.Errorf(exit.Usage, "--check-accept requires --check")
	}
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
			Getenv: a.Getenv, Logger: slog.New(slog.DiscardHandler), Supplemental: !svc.isServe(), Edition: svc.edition(cfg),
		})
		if err != nil {
			return exit.WithCode(err, exit.Usage)
		}

		cfg.Edition = svc.editionWithFile(cfg.Edition, commands.File())
		opts := append(cfg.CheckOptions(cmp.Or(svc.Name, "escapement")), scheduler.WithLogger(log), commands.Option())
		if flags.workflows {
			opts = append(opts, scheduler.WithWorkflowCheck())
		}
		opts = append(opts, scheduler.WithDataDir(os.TempDir())) // some options require one; it is never opened
		build, err := scheduler.New(slices.Concat(opts, svc.Handlers, svc.Declarations)...)
		if err != nil {
			return exit.WithCode(setting.Relabel(err, env), exit.Usage)
		}
		result, err := build.Check(ctx, flags.source, scheduler.WithAcceptedFindings(flags.accepted...))
		if err != nil && result.Findings == nil {
			return exit.WithCode(err, exit.Usage)
		}
		if err != nil {
			err = exit.Errorf(exit.Failure, "this build would break stored work")
		}
		return errors.Join(err, a.printCheck(result, err == nil))
	})
}

func (a *app) printCheck(result scheduler.CheckResult, passed bool) error {
	if *a.json {
		return json.NewEncoder(a.Stdout).Encode(map[string]any{
			"ok": passed, "findings": append([]scheduler.CheckFinding{}, result.Findings...), "examined": result.Examined, "skipped": result.Skipped,
		})
	}

	var text strings.Builder
	for _, f := range result.Findings {
		for _, field := range []*string{&f.Cause, &f.Example} { // they hold stored names
			*field = cmdline.EscapeControls(*field)
		}
		fmt.Fprintf(&text, "%v\n\n", f)
	}
	fmt.Fprintf(&text, "Examined: %s\nSkipped:  %s\n", formatCounts(result.Examined), formatCounts(result.Skipped))
	if passed {
		text.WriteString("The check passed.\n")
	}
	_, err := a.Stdout.Write([]byte(text.String()))
	return err
}

func formatCounts(counts map[string]int) string {
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(strings.ReplaceAll(what, "_", " "), " ", counts[what]))
	}
	return cmp.Or(strings.Join(parts, ", "), "nothing")
}
