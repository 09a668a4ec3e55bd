package cli

import (
	"bytes"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/clock"
)

const watchInterval = 2 * time.Second

// addWatchFlag adds --watch to a command that only reads.
func (a *app) addWatchFlag(cmd *cobra.Command) {
	run := cmd.RunE
	watch := cmd.Flags().BoolP("watch", "w", false, "repeat every two seconds, and print the result when it changes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*watch {
			return run(cmd, args)
		}
		return a.watch(cmd, func() error { return run(cmd, args) })
	}
}

// watch calls run until it is interrupted or fails. It outlasts an unavailable server.
func (a *app) watch(cmd *cobra.Command, run func() error) error {
	ctx, redraw := cmd.Context(), a.IsTerminal(a.Stdout) && !a.json
	for last := ""; ; {
		stdout, stderr, err := a.capture(run)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // an interrupt is the normal way to stop
		}
		if exit.Code(err) == exit.Unavailable {
			stderr, err = stderr+"Error: "+cmdline.EscapeControls(err.Error())+"\n", nil
		}

		if stdout+stderr != last {
			separator := ""
			if redraw {
				separator = "\x1b[H\x1b[2J"
			} else if last != "" && !a.json {
				separator = "\n"
			}
			if _, err := io.WriteString(a.Stdout, separator+stdout); err != nil {
				return fmt.Errorf("write the result: %w", err)
			}
			a.writeStderr(stderr)
			last = stdout + stderr
		}
		if err != nil || !clock.Sleep(ctx, watchInterval) {
			return err
		}
	}
}

// capture returns what run prints, instead of printing it.
func (a *app) capture(run func() error) (stdout, stderr string, err error) {
	defer func(env Env) { a.Env = env }(a.Env)
	var out, notes bytes.Buffer
	a.Stdout, a.Stderr, a.IsTerminal = &out, &notes, func(any) bool { return false }
	err = run()
	return out.String(), notes.String(), err
}
