package archtest_test

import (
	"go/ast"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/archtest"
)

// Each operation bypasses a package's API. Justify a higher limit in the commit message.
const maxStoreBridgeOperations = 27

func TestTree_StoreBridgeIsSmallAndTyped(t *testing.T) {
	fset, sources, err := archtest.ReadSources(tree(t))
	if err != nil {
		t.Fatal(err)
	}

	var operations []*ast.Field
	for _, source := range sources {
		if source.AST.Name.Name != "storebridge" {
			continue
		}
		for node := range ast.Preorder(source.AST) {
			if spec, ok := node.(*ast.TypeSpec); ok && strings.HasSuffix(spec.Name.Name, "Operations") {
				operations = append(operations, spec.Type.(*ast.StructType).Fields.List...)
			}
		}
	}

	if n := len(operations); n == 0 || n > maxStoreBridgeOperations {
		t.Errorf("found %d operations, want 1 to %d", n, maxStoreBridgeOperations)
	}
	for _, operation := range operations {
		for node := range ast.Preorder(operation) {
			if name, ok := node.(*ast.Ident); ok && name.Name == "any" {
				t.Errorf("%v: use a type parameter of the table instead of any", fset.Position(name.Pos()))
			}
		}
	}
}
