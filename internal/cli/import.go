package cli

import (
	"context"
	"errors"
	"fmt"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/schedule/importer"
)

type importOptions struct {
	dir, pkg, format string
	zone, user       string
	dryRun, readable bool
}

func (a *app) importCommand() *cobra.Command {
	var opts importOptions
	cmd := cmdline.NewCommand("import FILE...", "Convert crontabs or Kubernetes CronJobs to schedules and commands", func(ctx context.Context, paths []string) error {
		return a.importFiles(ctx, paths, opts)
	})
	cmd.Example = "  crontab -l | escapement import - --readable --zone Europe/Berlin --user \"$USER\"\n  kubectl get cronjobs -o yaml | escapement import - --output jobs --package jobs"

	flags := cmd.Flags()
	flags.StringVarP(&opts.dir, "output", "o", ".", "`directory` for the three files, which must not exist yet")
	flags.StringVar(&opts.pkg, "package", "main", "Go package name")
	flags.StringVar(&opts.format, "format", importer.Auto, "crontab, system-crontab (with user names), busybox (% is plain text) or kubernetes")
	flags.StringVar(&opts.zone, "zone", "", "time zone of jobs that do not specify one")
	flags.StringVar(&opts.user, "user", "", "user who runs the commands of a user crontab")
	flags.BoolVar(&opts.readable, "readable", false, "name jobs after their comments and arguments, and write variables once; changes the IDs of an earlier import")
	flags.BoolVar(&opts.dryRun, "dry-run", false, "report the result without writing files")
	return cmd
}

func (a *app) importFiles(ctx context.Context, paths []string, opts importOptions) error {
	if !token.IsIdentifier(opts.pkg) {
		return exit.Errorf(exit.Usage, "--package must be a Go identifier, got %q", opts.pkg)
	}
	if _, err := cron.Parse("@daily", cron.WithZone(opts.zone)); err != nil {
		return exit.Errorf(exit.Usage, "--zone: %w", err)
	}

	im := &importer.Importer{Zone: opts.zone, User: opts.user, Readable: opts.readable}
	for _, path := range paths {
		text, err := cmdline.ReadText(path, a.Stdin)
		if err != nil {
			return err
		}
		if path == "-" {
			path = "stdin"
		}
		if err := im.Add(ctx, path, string(text), opts.format); ctx.Err() != nil {
			return context.Cause(ctx)
		} else if err != nil {
			return exit.WithCode(err, exit.Usage)
		}
	}
	if len(im.Jobs) > 0 && !opts.dryRun {
		if err := a.writeImport(im, opts); err != nil {
			return err
		}
	}

	result := struct {
		Schedules []*importer.ImportedJob    `json:"schedules,omitempty"`
		BootJobs  []*importer.ImportedJob    `json:"boot_jobs,omitempty"`
		Issues    []importer.ConversionIssue `json:"issues,omitempty"`
	}{
		im.Schedules(),
		slices.DeleteFunc(slices.Clone(im.Jobs), func(j *importer.ImportedJob) bool { return !j.AtBoot() }),
		slices.Concat(im.Issues, im.Notes()),
	}
	columns := []string{"source", "id", "cron", "zone", "user", "paused"}
	if err := a.print(result, table("schedules", columns...), table("boot_jobs", columns...), table("issues", "source", "effect", "issue=text")); err != nil {
		return err
	}
	switch {
	case len(im.Jobs) == 0:
		return errors.New("no jobs were imported")
	case slices.ContainsFunc(im.Issues, func(i importer.ConversionIssue) bool { return i.Effect != importer.Note }):
		return errors.New("some jobs were skipped or paused and need manual changes")
	}
	return nil
}

// writeImport creates all files of an import, or none.
func (a *app) writeImport(im *importer.Importer, opts importOptions) error {
	if err := os.MkdirAll(opts.dir, 0o777); err != nil {
		return err
	}
	var written []string
	for _, file := range []struct {
		name     string
		mode     os.FileMode
		generate func() ([]byte, error)
	}{
		{"schedules.yaml", 0o666, im.ScheduleFile},
		// The commands are as private as a crontab, which may hold secrets. With the extension
		// .yaml, they would be read as schedules if the whole directory were loaded.
		{"commands.conf", 0o600, im.CommandsFile},
		{"commands.go", 0o600, func() ([]byte, error) { return im.GoFile(opts.pkg) }},
	} {
		path := filepath.Join(opts.dir, file.name)
		data, err := file.generate()
		if err == nil {
			err = createFile(path, data, file.mode)
		}
		if err != nil {
			for _, path := range written {
				err = errors.Join(err, os.Remove(path))
			}
			return err
		}
		written = append(written, path)
	}

	a.notef("Wrote %s, %s and %s. Disable the original jobs, then run:", written[0], written[1], written[2])
	a.notef("  escapement serve --schedules %s --commands %s", shellWord(written[0]), shellWord(written[1]))
	a.notef("In your own Go program, use commands.go instead of commands.conf.")
	return nil
}

var plainWord = regexp.MustCompile(`^[\w./-]+$`)

// shellWord quotes text for a POSIX shell, if necessary.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// createFile is like [os.WriteFile], but never replaces a file or leaves a partial one.
func createFile(path string, data []byte, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fmt.Errorf("%w; choose another directory with --output", err)
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
