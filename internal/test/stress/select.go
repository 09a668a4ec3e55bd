package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A target is a package's directory and a value for -test.run. An empty value selects
// what "go test" does.
type target struct {
	dir, tests string
}

// packageTests returns a target for each matching package that has tests. A pattern is
// a directory in any module, with an optional "/...".
func packageTests(ctx context.Context, patterns []string, tests string) (targets []target, _ error) {
	for _, pattern := range patterns {
		dir, recursive := strings.CutSuffix(pattern, "/...")
		within := "."
		if recursive {
			within = "./..."
		}
		out, err := output(ctx, dir, "go", "list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}", within)
		if err != nil {
			return nil, err
		}
		if out == "" {
			return nil, fmt.Errorf("%s has no tests", pattern)
		}
		for line := range strings.Lines(out) {
			targets = append(targets, target{strings.TrimSuffix(line, "\n"), tests})
		}
	}
	return targets, nil
}

// changedTests returns the tests in repo's working tree that are new or differ from the
// commit. If any other declaration of a test file changed, it adds that file's short tests.
// Moving or renaming a test is not a change.
func changedTests(ctx context.Context, repo, commit string) (targets []target, _ error) {
	files, err := changedTestFiles(ctx, repo, commit)
	if err != nil {
		return nil, err
	}

	released := make(map[string]bool)
	for _, file := range files.released {
		source, err := output(ctx, repo, "git", "show", commit+":"+file)
		if err != nil {
			return nil, err
		}
		decls, err := declarations(file, source)
		if err != nil {
			return nil, err
		}
		for _, d := range decls {
			released[d.text] = true
		}
	}

	names := make(map[string][]string) // by directory
	for _, file := range files.current {
		path := filepath.Join(repo, file)
		source, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // added to the index, then deleted
		} else if err != nil {
			return nil, err
		}
		decls, err := declarations(file, string(source))
		if err != nil {
			return nil, err
		}
		helperChanged := slices.ContainsFunc(decls, func(d declaration) bool { return d.test == "" && !released[d.text] })
		for _, d := range decls {
			if d.test != "" && (!released[d.text] || helperChanged && !strings.HasPrefix(d.test, thorough.LongPrefix)) {
				names[filepath.Dir(path)] = append(names[filepath.Dir(path)], d.test)
			}
		}
	}

	for _, dir := range slices.Sorted(maps.Keys(names)) {
		targets = append(targets, target{dir, "^(" + strings.Join(names[dir], "|") + ")$"})
	}
	return targets, nil
}

// testFiles lists the test files that differ between a commit and the working tree, by
// where they exist.
type testFiles struct {
	released, current []string
}

func changedTestFiles(ctx context.Context, repo, commit string) (_ testFiles, err error) {
	list := func(args ...string) []string {
		out, listErr := output(ctx, repo, "git", append(args, "--", "*_test.go", ":!*/testdata/*")...)
		err = errors.Join(err, listErr)
		return strings.FieldsFunc(out, func(r rune) bool { return r == 0 })
	}
	files := testFiles{
		released: list("diff", "-z", "--name-only", "--no-renames", "--diff-filter=MD", commit),
		current: slices.Concat(
			list("diff", "-z", "--name-only", "--no-renames", "--diff-filter=MA", commit),
			list("ls-files", "-z", "--others", "--exclude-standard")),
	}
	return files, err
}

// A declaration is a top-level declaration of a test file.
type declaration struct {
	test string // the name of a test, example or fuzz target; otherwise empty
	text string // the source, without that name
}

func declarations(file, source string) (decls []declaration, _ error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	text := func(n ast.Node) string { return source[n.Pos()-parsed.FileStart : n.End()-parsed.FileStart] }
	for _, decl := range parsed.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok && isTest(fn) {
			decls = append(decls, declaration{fn.Name.Name, text(fn.Body)})
		} else if gen, ok := decl.(*ast.GenDecl); !ok || gen.Tok != token.IMPORT {
			decls = append(decls, declaration{text: text(decl)})
		}
	}
	return decls, nil
}

func isTest(fn *ast.FuncDecl) bool {
	name := fn.Name.Name
	return fn.Recv == nil && name != "TestMain" &&
		(strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Example") || strings.HasPrefix(name, "Fuzz"))
}

// output runs a program in dir and returns its standard output.
func output(ctx context.Context, dir, program string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s in %s: %w: %s", program, args[0], dir, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
