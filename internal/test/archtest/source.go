package archtest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// impureImports provide I/O, locks or randomness.
var impureImports = []string{
	"crypto/rand", "log", "math/rand", "net", "os", "sync", "syscall",
}

// impureTime lists the functions of package time that read or wait for a clock. It
// omits LoadLocation, because the replicated state machine never evaluates time zones.
var impureTime = []string{
	"After", "AfterFunc", "NewTicker", "NewTimer", "Now", "Since", "Sleep", "Tick", "Until",
}

// A SourceFile is a parsed Go file.
type SourceFile struct {
	Rel  string // the package it belongs to, relative to the module
	File string // the file's path, relative to the module
	Test bool   // a _test.go file
	AST  *ast.File
}

// ReadSources parses the Go files under root for all platforms, skipping testdata,
// hidden directories and nested modules.
func ReadSources(root fs.FS) (*token.FileSet, []SourceFile, error) {
	fset := token.NewFileSet()
	var sources []SourceFile
	err := fs.WalkDir(root, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return enter(root, file)
		case path.Ext(file) != ".go" || strings.HasPrefix(path.Base(file), "."):
			return nil
		}

		text, err := fs.ReadFile(root, file)
		if err != nil {
			return err
		}
		tree, err := parser.ParseFile(fset, file, text, parser.SkipObjectResolution)
		if err != nil {
			return fmt.Errorf("archtest: %w", err)
		}
		sources = append(sources, SourceFile{path.Dir(file), file, strings.HasSuffix(file, "_test.go"), tree})
		return nil
	})
	return fset, sources, err
}

// CheckPure reports banned imports, clock reads and goroutines in the non-test files
// of packages that must be deterministic.
func CheckPure(t ImportPolicy, fset *token.FileSet, sources []SourceFile) []Violation {
	var faults []Violation
	for _, src := range sources {
		row, ok := t.row(src.Rel)
		if !ok || !row.Pure || src.Test || src.AST.Name.Name == "main" {
			continue
		}

		say := func(pos token.Pos, what string) {
			faults = append(faults, Violation{fset.Position(pos).String(), "a pure package " + what})
		}
		timeName := checkPureImports(src, row.But, say)

		ast.Inspect(src.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				say(n.Pos(), "must not start goroutines")
			case *ast.SelectorExpr:
				id, ok := n.X.(*ast.Ident)
				if ok && id.Name == timeName && slices.Contains(impureTime, n.Sel.Name) {
					say(n.Pos(), "must not use time."+n.Sel.Name)
				}
			}
			return true
		})
	}
	return faults
}

// checkPureImports reports imports that deterministic packages may not use, and
// returns the local name of package time, if imported.
func checkPureImports(src SourceFile, but []string, say func(token.Pos, string)) (timeName string) {
	for _, spec := range src.AST.Imports {
		imp, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			continue // unreachable: the parser validated the literal
		}
		for _, no := range impureImports {
			if within(imp, no) && !slices.Contains(but, imp) {
				say(spec.Pos(), "must not import "+imp)
			}
		}
		switch {
		case imp != "time":
		case spec.Name == nil:
			timeName = "time"
		case spec.Name.Name == ".":
			say(spec.Pos(), "must not dot-import time")
		default:
			timeName = spec.Name.Name
		}
	}
	return timeName
}

// ForeignImports returns a copy of pkgs that also lists the imports of non-test
// files excluded by build constraints. This lets the import checks cover every
// platform and build tag.
func ForeignImports(t ImportPolicy, pkgs []Package, sources []SourceFile) []Package {
	out := slices.Clone(pkgs)
	for i, p := range out {
		rel, ours := t.rel(p.ImportPath)
		if !ours {
			continue
		}
		imports := slices.Clone(p.Imports)
		for _, src := range sources {
			ignored := src.Rel == rel && slices.Contains(p.IgnoredGoFiles, path.Base(src.File))
			if !ignored || src.Test || src.AST.Name.Name != p.Name {
				continue
			}
			for _, spec := range src.AST.Imports {
				if imp, err := strconv.Unquote(spec.Path.Value); err == nil && !slices.Contains(imports, imp) {
					imports = append(imports, imp)
				}
			}
		}
		out[i].Imports = imports
	}
	return out
}

// enter returns fs.SkipDir for directories that the go command ignores.
func enter(root fs.FS, dir string) error {
	base := path.Base(dir)
	if dir == "." {
		return nil
	}
	if base == "testdata" || base == "vendor" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
		return fs.SkipDir
	}
	switch _, err := fs.Stat(root, path.Join(dir, "go.mod")); {
	case err == nil:
		return fs.SkipDir
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return err
	}
}
