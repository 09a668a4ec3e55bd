package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed testdata/replay/main.go
var replayProgram []byte

// compareReplay records random logs with the released state machine and lists
// those that the current one applies differently. Such a difference would make
// replicas diverge during a rolling upgrade.
func compareReplay(ctx context.Context, released, current string) (breaks []string, err error) {
	dir, err := os.MkdirTemp("", "escapement-replay-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.WriteFile(filepath.Join(dir, "main.go"), replayProgram, 0o600); err != nil {
		return nil, err
	}

	if _, err := runReplay(ctx, released, dir, "record"); err != nil {
		return nil, err
	}
	out, err := runReplay(ctx, current, dir, "verify")
	return strings.FieldsFunc(out, func(r rune) bool { return r == '\n' }), err
}

// runReplay runs dir/main.go with the argument mode and returns its output. module
// is the source tree, released or current, to compile the program against.
func runReplay(ctx context.Context, module, dir, mode string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", "run", filepath.Join(dir, "main.go"), mode, filepath.Join(dir, "logs"))
	cmd.Dir, cmd.Stderr = module, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s logs: %w: %s", mode, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
