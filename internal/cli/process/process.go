// Package process connects a command to the arguments, streams, signals and exit status
// of the process, and returns unused memory while it is idle.
package process

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // the container image has no time zone database

	"github.com/mattn/go-isatty"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

// Run calls command with a context that SIGINT and SIGTERM cancel. It exits with the
// command's code, or returns if that is zero.
func Run(ctx context.Context, command func(context.Context, []string, cmdline.Env) int) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal kills the process
	stopReleasing := releaseIdleMemory()

	code := command(ctx, os.Args[1:], cmdline.Env{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, IsTerminal: isTerminal,
		NotifyReload: notifyHangup, SetLogger: slog.SetDefault,
	})
	stopReleasing()
	stop()
	if code != 0 {
		os.Exit(code)
	}
}

func notifyHangup() <-chan os.Signal {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	return signals
}

func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && (isatty.IsTerminal(f.Fd()) || isatty.IsCygwinTerminal(f.Fd()))
}
