package main

import (
	"context"
	"errors"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
)

// withDBOS starts DBOS, calls use with a function that runs one workflow, and shuts
// DBOS down. Workflows start directly, because a DBOS queue would add polling delay.
func withDBOS(ctx context.Context, dir string, handle func(), use func(workflowFunc) error) (err error) {
	engine, err := dbos.NewContext(ctx, dbos.Config{AppName: "peers", DatabaseURL: postgresDSN(dir), Logger: errorLog})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dbos.Shutdown(engine, time.Minute)) }()

	workflow := func(ctx dbos.Context, _ invoicePayload) (int, error) {
		for i := range workflowSteps {
			if _, err := dbos.RunAsStep(ctx, func(context.Context) (int, error) { handle(); return i, nil }); err != nil {
				return 0, err
			}
		}
		return 0, nil
	}
	dbos.RegisterWorkflow(engine, workflow)
	if err := dbos.Launch(engine); err != nil {
		return err
	}

	return use(func(_ context.Context, in invoicePayload) error {
		started, err := dbos.RunWorkflow(engine, workflow, in)
		if err != nil {
			return err
		}
		_, err = started.GetResult()
		return err
	})
}
