package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path"
	"slices"
	"strings"
)

const pythonPackage = "python/src/escapement"

//go:embed python_api.py
var pythonAPIScript string

// pythonExceptions lists the breaking changes that were released. Each must be described
// under "Exceptions" in [docs/compatibility.md].
//
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
var pythonExceptions = []string{
	"escapement.Worker.__init__(patience) default: changed from 10 to _options.Default(10)", // 0.7.0
}

// comparePythonAPI reports nothing for a release that predates the package.
func comparePythonAPI(ctx context.Context, released, current fs.FS) ([]string, error) {
	if _, err := fs.Stat(released, "python"); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	extract := func(tree fs.FS) (apiContract, error) { return pythonContract(ctx, tree) }
	breaks, err := compareContracts(extract, released, current)
	return slices.DeleteFunc(breaks, func(b string) bool { return slices.Contains(pythonExceptions, b) }), err
}

// pythonContract returns the package's exported names, with their base classes,
// members, parameters and defaults.
func pythonContract(ctx context.Context, tree fs.FS) (apiContract, error) {
	files, err := fs.Glob(tree, pythonPackage+"/*.py")
	if err != nil {
		return nil, err
	}
	sources := map[string]string{}
	for _, file := range files {
		source, err := fs.ReadFile(tree, file)
		if err != nil {
			return nil, err
		}
		sources[strings.TrimSuffix(path.Base(file), ".py")] = string(source)
	}
	input, err := json.Marshal(sources)
	if err != nil {
		return nil, err
	}

	var stderr bytes.Buffer
	python := exec.CommandContext(ctx, "python3", "-I", "-c", pythonAPIScript)
	python.Stdin, python.Stderr = bytes.NewReader(input), &stderr
	output, err := python.Output()
	if err != nil {
		return nil, fmt.Errorf("run python3 (3.10 or later is required): %w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}

	var c apiContract
	err = json.Unmarshal(output, &c)
	return c, err
}
