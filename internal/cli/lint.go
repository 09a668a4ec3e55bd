package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/lintgroup"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
)

// A scheduleLinter checks schedule files and cron expressions. Its exported fields are the
// command's result.
type scheduleLinter struct {
	Schedules []scheduleLintResult `json:"schedules,omitempty"`
	Commands  []string             `json:"commands,omitempty"` // task names
	Findings  []scheduler.Finding  `json:"findings,omitempty"`
	Errors    []string             `json:"errors,omitempty"`

	zone, dialect string
	tasks         []string
	handlers      []scheduler.Option // of the commands files
	getenv        func(string) string
	from          time.Time
	ticks         uint8
	strict, all   bool
}

type scheduleLintResult struct {
	ID          string      `json:"id"` // or the cron expression
	Description string      `json:"description,omitempty"`
	Next        []time.Time `json:"next"`
	Note        string      `json:"note,omitempty"` // why a stored schedule may have other ticks
}

func (a *app) lintCommand() *cobra.Command {
	l := &scheduleLinter{from: time.Now(), getenv: a.Getenv}
	cmd := cmdline.NewCommand("lint PATH|EXPRESSION...", "Check schedule files, commands files or cron expressions, and list the next ticks", func(ctx context.Context, args []string) error {
		err := l.lint(ctx, args)
		return errors.Join(a.print(l, l.rows), err)
	})
	cmd.Example = "  escapement lint schedules.yaml --strict\n  escapement lint commands.conf schedules.yaml\n  escapement lint '30 2 * * *' --zone Europe/Berlin"

	flags := cmd.Flags()
	flags.StringVar(&l.zone, "zone", "UTC", "default time zone of the node")
	flags.StringVar(&l.dialect, "dialect", "standard|seconds?", "syntax of expression arguments, such as quartz")
	flags.StringSliceVar(&l.tasks, "tasks", nil, "valid task names besides those of commands files (default any, without such a file)")
	flags.Uint8VarP(&l.ticks, "ticks", "n", 3, "`number` of ticks to list, up to 255")
	flags.BoolVar(&l.strict, "strict", false, "fail on warnings too")
	flags.BoolVar(&l.all, "all", false, "list a finding that many schedules share for each of them")
	timeFlag(cmd, &l.from, "from", "list the ticks after this `time` (default now)")
	return cmd
}

func (l *scheduleLinter) lint(ctx context.Context, args []string) error {
	for _, arg := range l.lintCommandsFiles(args) {
		var err error
		if isCronExpression(arg) {
			err = l.lintExpression(arg)
		} else {
			err = l.lintFile(ctx, arg)
		}
		if err != nil {
			l.Errors = append(l.Errors, strings.Split(strings.TrimPrefix(err.Error(), "scheduler: lint: "), "\n")...)
		}
	}

	problems := len(l.Errors)
	for _, f := range l.Findings {
		if f.Severity == scheduler.Fault || l.strict && f.Severity == scheduler.Warning {
			problems++
		}
	}
	if problems > 0 {
		return fmt.Errorf("problems found: %d", problems)
	}
	return nil
}

// isCronExpression distinguishes an expression from a possibly misspelled path.
func isCronExpression(arg string) bool {
	_, err := os.Stat(arg)
	return err != nil && (strings.HasPrefix(arg, "@") || len(strings.Fields(arg)) > 1 && filepath.Ext(arg) == "")
}

func (l *scheduleLinter) lintExpression(expr string) error {
	dialect, err := cron.ParseDialect(l.dialect)
	if err != nil {
		return err
	}
	trigger := scheduler.Cron(expr)
	if !strings.HasPrefix(expr, "@every") { // intervals have no zone or dialect
		trigger = scheduler.Cron(expr, scheduler.Zone(l.zone), scheduler.Dialect(dialect), scheduler.HashKey(expr))
	}
	next, err := trigger.Next(l.from, int(l.ticks))
	if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "scheduler: next ticks: "))
	}

	l.Schedules = append(l.Schedules, scheduleLintResult{ID: expr, Description: trigger.Describe(), Next: next})
	for _, f := range trigger.Lint(l.from) {
		f.Schedule = expr
		l.Findings = append(l.Findings, f)
	}
	return nil
}

func (l *scheduleLinter) lintFile(ctx context.Context, path string) error {
	opts := []scheduler.Option{scheduler.WithZone(l.zone), scheduler.WithTasks(l.tasks...), scheduler.WithLogger(slog.New(slog.DiscardHandler))}
	s, err := scheduler.New(append(opts, l.handlers...)...)
	if err != nil {
		return err
	}
	findings, err := s.Lint(ctx, scheduler.WithScheduleFile(path))
	if err != nil {
		return err
	}
	l.Findings = append(l.Findings, findings...)

	// The public API lists ticks only for stored schedules, so plan the file directly.
	cfg := &reconcile.Config{
		File: path, Zone: l.zone, MaxPayload: math.MaxInt32, NoTasks: true,
		Task: func(string) *reconcile.TaskDefaults { return nil }, HasTask: func(string) bool { return true },
	}
	node := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]().Node(s)
	plan, err := reconcile.New(cfg, node).Plan(ctx, cfg, false, l.from.UnixNano())
	if err != nil {
		return err
	}
	for sc := range plan.Schedules(ctx) {
		result := scheduleLintResult{ID: sc.ID, Description: sc.Where, Next: sc.Upcoming(l.from, int(l.ticks))}
		if period := sc.Trigger.OncePer; period != 0 && len(result.Next) > 0 {
			result.Note = fmt.Sprintf("These are the ticks of a new schedule. A stored one skips a %v that has had its tick, and makes up for one that has not.", period)
		}
		l.Schedules = append(l.Schedules, result)
	}
	return nil
}

// rows renders the lint results, formatting problems like compiler errors.
func (l *scheduleLinter) rows(json.RawMessage) [][]string {
	var rows, problems [][]string
	for _, sc := range l.Schedules {
		rows = append(rows, []string{sc.ID + " (" + sc.Description + ")"})
		for _, t := range sc.Next {
			rows = append(rows, []string{t.Format("  Mon 2006-01-02 15:04:05 MST")})
		}
		if sc.Note != "" {
			rows = append(rows, []string{"  " + sc.Note})
		}
	}
	if len(l.Commands) > 0 {
		rows = append(rows, []string{"Commands: " + strings.Join(l.Commands, ", ")})
	}
	for _, text := range l.Errors {
		problems = append(problems, []string{text})
	}
	return appendSection(rows, append(problems, l.findingRows()...))
}

// findingRows lists a finding that many schedules share once, unless --all is set.
func (l *scheduleLinter) findingRows() (rows [][]string) {
	var all []lintgroup.Finding
	for _, f := range l.Findings {
		rows = append(rows, []string{f.String()})
		all = append(all, lintgroup.Finding{Schedule: f.Schedule, Severity: f.Severity.String(), Rule: string(f.Rule), Text: f.Text})
	}
	if l.all {
		return rows
	}

	var grouped [][]string
	for _, g := range lintgroup.Of(all) {
		grouped = append(grouped, rows[g.Members[0]])
		if g.Schedules != nil {
			grouped = append(grouped, []string{fmt.Sprintf("  and %d more schedules, such as %s; --all lists each", len(g.Schedules)-1, strings.Join(g.Schedules[1:4], ", "))})
		}
	}
	return grouped
}
