// Package archtest checks the module's import graph, the purity of its
// deterministic packages, and the use of the state lock.
package archtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// A Package is the relevant part of `go list -json` output.
type Package struct {
	ImportPath     string   // as the go command names it
	Name           string   // the name in the package clause
	IgnoredGoFiles []string // files of other platforms and build tags, tests included; base names
	Imports        []string // non-test imports on this platform
	Deps           []string // everything linked with it, transitively
	Error          *PackageLoadError
}

// A PackageLoadError is a package loading error.
type PackageLoadError struct{ Err string }

// ReadPackages decodes the output of `go list -json`.
func ReadPackages(r io.Reader) ([]Package, error) {
	var pkgs []Package
	for dec := json.NewDecoder(r); ; {
		var p Package
		switch err := dec.Decode(&p); {
		case errors.Is(err, io.EOF):
			return pkgs, nil
		case err != nil:
			return nil, fmt.Errorf("archtest: read package list: %w", err)
		}
		pkgs = append(pkgs, p)
	}
}

// A Violation is a rule violation at an import path or file position.
type Violation struct{ Where, What string }

func (f Violation) String() string { return f.Where + ": " + f.What }

// CheckImports reports packages that have no rule in t and imports that their rule
// does not allow. Test files are exempt.
func CheckImports(t ImportPolicy, pkgs []Package) []Violation {
	var faults []Violation
	for _, p := range pkgs {
		from, ours := t.rel(p.ImportPath)
		if !ours {
			continue
		}

		if p.Error != nil {
			faults = append(faults, Violation{p.ImportPath, "does not load: " + p.Error.Err})
			continue
		}

		row, ok := t.row(from)
		if !ok {
			faults = append(faults, Violation{p.ImportPath, "has no row in the import table of internal/test/archtest"})
			continue
		}

		for _, imp := range p.Imports {
			to, ours := t.rel(imp)
			if ours && !matchAny(row.May, to) && (row.Pure || !matchAny(t.Everyone, to)) {
				faults = append(faults, Violation{p.ImportPath, fmt.Sprintf("may not import %s", imp)})
			}
		}
	}
	return faults
}

// CheckConfinement reports imports of restricted modules by packages that t does
// not allow to use them.
func CheckConfinement(t ImportPolicy, pkgs []Package) []Violation {
	var faults []Violation
	for _, p := range pkgs {
		from, ours := t.rel(p.ImportPath)
		if !ours {
			continue
		}
		for _, imp := range p.Imports {
			for _, h := range t.Homes {
				if within(imp, h.Module) && !matchAny(h.In, from) {
					faults = append(faults, Violation{p.ImportPath, fmt.Sprintf("may not import %s: %s", imp, h.Why)})
				}
			}
		}
	}
	return faults
}

// CheckLinks reports forbidden transitive dependencies of the root package.
func CheckLinks(t ImportPolicy, pkgs []Package) []Violation {
	var faults []Violation
	for _, p := range pkgs {
		if p.ImportPath != t.Module {
			continue
		}
		for _, dep := range p.Deps {
			for _, no := range t.RootNeverLinks {
				path := no
				if rel, ok := strings.CutPrefix(no, "./"); ok {
					path = t.Module + "/" + rel
				}
				if within(dep, path) {
					faults = append(faults, Violation{p.ImportPath, "must not link " + dep})
				}
			}
		}
	}
	return faults
}

func within(path, module string) bool { return path == module || strings.HasPrefix(path, module+"/") }
