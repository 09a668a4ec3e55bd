// Command escapement operates a scheduler from the shell. It manages runs,
// schedules, queues and nodes through the HTTP API, and works offline on data
// directories, backups and schedule files. "escapement serve" runs a scheduler.
// Run "escapement help" for usage.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // the container image has no time zone database

	"github.com/mattn/go-isatty"

	"github.com/escapement-go/scheduler/internal/cli"
)

func main() {
	actAsInit()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal kills the process

	os.Exit(cli.Run(ctx, os.Args[1:], cli.Env{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, IsTerminal: isTerminal, NotifyReload: notifyHangup,
	}))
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
