package main

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/offsite"
)

// runSkewedNode runs a node with the example service's settings and a wrong clock, until
// its backups are current.
func runSkewedNode(offset string) error {
	d, err := time.ParseDuration(offset)
	if err != nil {
		return err
	}
	wrong := clock.NewSkewedClock(clock.System, d)
	wrong.SetSynchronised(false)

	backups := scheduler.WithBackups(os.Getenv("BACKUP_DIR"), time.Hour, 48)
	if url := os.Getenv("BACKUP_URL"); url != "" {
		backups = offsite.WithBackups(offsite.Config{URL: url})
	}
	s, err := scheduler.New(scheduler.WithDataDir(os.Getenv("DATA_DIR")), backups, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		apitest.Root.Override(bridge.TestOverrides{Clock: wrong}))
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	started := wrong.Now().Add(-time.Second)
	if err := s.Start(ctx); err != nil {
		return err
	}
	for h := s.Health(ctx); h.Backup.Time.Before(started) && h.Offsite.Snapshot.Before(started); h = s.Health(ctx) {
		if !clock.Sleep(ctx, 50*time.Millisecond) {
			break
		}
	}
	return errors.Join(ctx.Err(), s.Shutdown(ctx))
}
