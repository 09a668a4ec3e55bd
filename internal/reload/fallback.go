package reload

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/settle"
)

// HasFallback reports whether Fallback is valid and applies to the file. If so, editing
// the file can correct an error of [Load].
func (cfg Config) HasFallback() bool {
	return cfg.Fallback != "" && cfg.watchable() && cfg.checkFallback() == nil
}

// checkFallback rejects a path that saving a copy must not replace.
func (cfg Config) checkFallback() error {
	if info, err := os.Stat(cfg.Fallback); err == nil && !info.Mode().IsRegular() {
		return errors.New("the commands fallback must be a regular file")
	}
	if sameFile(cfg.Path, cfg.Fallback) {
		return errors.New("the commands file cannot be its own fallback")
	}
	return nil
}

// compareWithFallback returns a [settle.ErrIncomplete] if the saved copy shows that text
// is truncated.
func (c *Commands) compareWithFallback(text []byte) error {
	saved, err := os.ReadFile(c.cfg.Fallback)
	if err == nil && settle.Truncated(saved, text) {
		return fmt.Errorf("%s %w: if it is complete, add a final newline or send SIGHUP", c.cfg.Path, settle.ErrIncomplete)
	}
	return nil
}

// acceptFallback makes the saved copy the current version, in place of a file that was
// rejected at startup. Without a usable copy, its error wraps rejected.
func (c *Commands) acceptFallback(rejected error) (*node.HandlerSet, error) {
	text, err := os.ReadFile(c.cfg.Fallback)
	var set *node.HandlerSet
	if err == nil {
		set, err = c.accept(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w (no usable copy in %s: %v)", rejected, c.cfg.Fallback, err)
	}

	c.cfg.Logger.Error("commands file rejected; starting with its last valid version", keyPath, c.cfg.Path, keyError, rejected)
	c.rejected = rejected
	c.reader.SetBaseline(c.cfg.Path, text)
	return set, nil
}

// saveFallback atomically replaces the saved copy with the current version. If that
// fails, it deletes the copy, so that a restart cannot bring back replaced commands.
func (c *Commands) saveFallback() {
	path := c.cfg.Fallback
	if path == "" || !c.watched {
		return
	}
	if saved, err := os.ReadFile(path); err == nil && bytes.Equal(saved, c.text) {
		return
	}

	_ = disk.MkdirAll(filepath.Dir(path)) // the write reports a failure
	if err := disk.Replace(path, c.text); err != nil {
		err = errors.Join(err, os.Remove(path))
		c.cfg.Logger.Error("failed to save a copy of the commands file", keyPath, path, keyError, err)
	}
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
