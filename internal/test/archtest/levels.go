package archtest

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
)

// gatedLevel matches the names of the format levels whose changes have named gates.
var gatedLevel = regexp.MustCompile(`^Level([3-9]|[1-9][0-9]+)$`)

// featureTables lists the variables of package store that give each feature its level.
var featureTables = []string{"features", "specFeatures"}

// CheckLevels reports product code that uses a format level from 3 on, by name or as a
// number passed to AtLevel, instead of a gate from internal/format.
func CheckLevels(fset *token.FileSet, sources []SourceFile) []Violation {
	var faults []Violation
	for _, src := range sources {
		if src.Test || declaresLevels(src) || within(src.Rel, "internal/test") || src.Rel == "store/storetest" {
			continue
		}
		ast.Inspect(src.AST, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && src.Rel == "store" && slices.Contains(featureTables, spec.Names[0].Name) {
				return false
			}
			if level := bareLevel(n); gatedLevel.MatchString(level) {
				faults = append(faults, Violation{fset.Position(n.Pos()).String(), "uses " + level + " directly: declare a gate in internal/format"})
			}
			return true
		})
	}
	return faults
}

func declaresLevels(src SourceFile) bool {
	name := path.Base(src.File)
	return src.Rel == "internal/format" || src.Rel == "store" && (name == "feature.go" || strings.HasPrefix(name, "level"))
}

// bareLevel returns the name of an identifier, or "LevelN" for the call x.AtLevel(N).
func bareLevel(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.CallExpr:
		if method, ok := n.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "AtLevel" && len(n.Args) == 1 {
			if number, ok := n.Args[0].(*ast.BasicLit); ok {
				return "Level" + number.Value
			}
		}
	}
	return ""
}
