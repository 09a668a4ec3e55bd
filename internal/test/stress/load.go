package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"os"
	"runtime"
	"sync"
)

// startLoad keeps every core busy, and the disk that holds dir, until stop is called.
func startLoad(ctx context.Context, dir string) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var (
		wg      sync.WaitGroup
		diskErr error
	)
	for range runtime.NumCPU() {
		wg.Go(func() {
			for block := make([]byte, 64<<10); ctx.Err() == nil; {
				sum := sha256.Sum256(block)
				copy(block, sum[:])
			}
		})
	}
	wg.Go(func() { diskErr = loadDisk(ctx, dir) })

	return func() error {
		cancel()
		wg.Wait()
		return diskErr
	}
}

// loadDisk overwrites and syncs a 64 MiB file until ctx is done, which delays the syncs
// of other processes.
func loadDisk(ctx context.Context, dir string) (err error) {
	const blockBytes, blocks = 1 << 20, 64

	f, err := os.CreateTemp(dir, "load")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	block := make([]byte, blockBytes)
	_, _ = rand.Read(block) // incompressible; Read cannot fail
	for i := int64(0); ctx.Err() == nil; i++ {
		if _, err := f.WriteAt(block, i%blocks*blockBytes); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}
