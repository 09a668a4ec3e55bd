package archtest_test

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/test/archtest"
)

func TestTree_OptionsDeclareTestPolicy(t *testing.T) {
	_, sources, err := archtest.ReadSources(tree(t))
	if err != nil {
		t.Fatal(err)
	}

	found := make(map[string]bool)
	for _, source := range sources {
		pkg, path := source.AST.Name.Name, source.File
		if pkg == "schedulertest" || pkg == "main" || strings.Contains(path, "internal/") || strings.Contains(path, "examples/") || source.Test {
			continue
		}
		for _, decl := range source.AST.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Name.IsExported() && returnsOption(pkg, f) {
				found[pkg+"."+f.Name.Name] = true
			}
		}
	}

	for option := range found {
		if sandbox.Policies[option] == "" {
			t.Errorf("declare in sandbox.Policies whether a test keeps, redirects or drops %s", option)
		}
	}
	if !found["scheduler.WithFunc"] || !found["remote.WithHub"] {
		t.Errorf("the search missed options; it found %v", found)
	}
}

func returnsOption(pkg string, f *ast.FuncDecl) bool {
	if f.Type.Results == nil {
		return false
	}
	result := types.ExprString(f.Type.Results.List[0].Type)
	return result == "scheduler.Option" || pkg == "scheduler" && result == "Option"
}
