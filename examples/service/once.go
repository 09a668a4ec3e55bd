package main

import (
	"context"
	"flag"
	"os"
	"strconv"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/service"
)

// addOnceFlag adds the smoke test that every example has; an application does not need it.
// The returned context is canceled when the test has passed.
func addOnceFlag(ctx context.Context, app *service.App) context.Context {
	var once bool
	app.Flags = flag.CommandLine
	flag.BoolFunc("once", "execute one run on a node, then exit", func(value string) (err error) {
		once, err = strconv.ParseBool(value)
		if !once {
			return err
		}
		return os.Setenv("ESCAPEMENT_HTTP_ADDR", "localhost:0")
	})

	ctx, stop := context.WithCancel(ctx)
	app.Declarations = append(app.Declarations, scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		if !once {
			return nil
		}
		run, err := Echo.Enqueue(ctx, s, EchoInput{Message: "hello"})
		if err != nil {
			return err
		}
		if _, err := run.Wait(ctx); err != nil {
			return err
		}
		stop()
		return nil
	}))
	return ctx
}
