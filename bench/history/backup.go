//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

// periodicBackup measures the bytes that a backup writes after a few runs were added to a large history.
func periodicBackup(ctx context.Context, p *program.BenchmarkConfig, dir string) error {
	total := *finished
	if total == 0 {
		total = program.Pick(p, 1_000_000, 5000)
	}
	data, backups := filepath.Join(dir, "data"), filepath.Join(dir, "backups")
	fmt.Printf("\nperiodic backups of %d finished runs of 256 bytes\n", total)

	stored := make(map[string]bool)
	step := func(from, added int) (written int64, _ error) {
		if err := addAndSettle(ctx, p, data, from, added); err != nil {
			return 0, err
		}
		took, whole, err := backUpOnce(ctx, data, backups)
		if err == nil {
			written, err = newBackupBytes(backups, stored)
		}
		fmt.Printf("%7d runs added, %6.2f MB of input: wrote %6.2f MB in %v; a self-contained backup has %d MB\n",
			added, float64(added)*256/1e6, float64(written)/1e6, took.Round(10*time.Millisecond), whole/1e6)
		return written, err
	}
	if _, err := step(0, total); err != nil {
		return err
	}

	// By default, enough rounds to fill a history file. Its runs must not be written a second time.
	rounds, added, sum := program.Pick(p, 8, 1), total/100, int64(0)
	for round := range rounds {
		written, err := step(total+round*added, added)
		if err != nil {
			return err
		}
		sum += written
	}
	fmt.Printf("after the first backup: wrote %.2f times the new input\n", float64(sum)/float64(rounds*added*256))
	_, err := step(0, 0)
	return err
}

// addAndSettle finishes runs, and waits until the node has finished sealing.
func addAndSettle(ctx context.Context, p *program.BenchmarkConfig, data string, from, runs int) error {
	return program.NodeIn(ctx, data, func(s *scheduler.Scheduler) error {
		if err := program.EnqueueN(ctx, s, runs, func(i int) scheduler.Call { return work.With(order{from + i, text(230)}) }); err != nil {
			return err
		}
		if _, err := program.Finished(ctx, s); err != nil || p.Once {
			return err
		}
		last := int64(-1)
		return program.Poll(ctx, 4*time.Second, func() (bool, error) {
			previous := last
			last = diskUsage(data)
			return last == previous, nil
		})
	}, handler)
}

// backUpOnce runs the node until it has written a periodic backup. It returns the elapsed
// time, and the size of a self-contained one.
func backUpOnce(ctx context.Context, data, backups string) (took time.Duration, whole byteCounter, _ error) {
	// A backup is due at startup if the last one is older than the interval.
	earlier, _ := filepath.Glob(backups + "/*/*.backup") // the pattern is valid
	for _, path := range earlier {
		if err := os.Chtimes(path, time.Time{}, time.Now().Add(-2*time.Hour)); err != nil {
			return 0, 0, err
		}
	}

	err := program.NodeIn(ctx, data, func(s *scheduler.Scheduler) error {
		start := time.Now()
		err := program.Poll(ctx, 10*time.Millisecond, func() (bool, error) {
			b := s.Health(ctx).Backup
			if b.Error != "" {
				return false, errors.New(b.Error)
			}
			return time.Since(b.Time) < time.Hour, nil
		})
		if took = time.Since(start); err != nil {
			return err
		}
		return s.Backup(ctx, &whole)
	}, handler, scheduler.WithBackups(backups, time.Hour, 2))
	return took, whole, err
}

// newBackupBytes returns the size of the backups and their parts that are not in seen, and
// adds them. It leaves out the log archive.
func newBackupBytes(backups string, seen map[string]bool) (bytes int64, _ error) {
	for _, pattern := range []string{"/*/*.backup", "/*/*.parts/*"} {
		paths, _ := filepath.Glob(backups + pattern) // likewise
		for _, path := range paths {
			info, err := os.Stat(path)
			if err != nil {
				return 0, err
			}
			if !seen[path] {
				seen[path], bytes = true, bytes+info.Size()
			}
		}
	}
	return bytes, nil
}
