package scheduler_test

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/printer"
	"go/token"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/golden"
)

// Accept an intended API change with -update, which makes it visible in review.
func TestAPI_MatchesGolden(t *testing.T) {
	golden.Check(t, "testdata/api.golden", exported(t))
}

// exported returns the sorted signatures of the package's exported declarations.
func exported(t *testing.T) string {
	t.Helper()
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}

	fset := token.NewFileSet()
	var all []string
	for _, name := range pkg.GoFiles {
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.FileExports(file)
		for _, d := range file.Decls {
			for _, one := range declared(d) {
				var text bytes.Buffer
				if err := printer.Fprint(&text, token.NewFileSet(), one); err != nil {
					t.Fatal(err)
				}
				all = append(all, strings.Join(strings.Fields(text.String()), " "))
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, "\n") + "\n"
}

// declared splits a declaration into one signature per name.
func declared(d ast.Decl) (list []any) {
	if f, isFunc := d.(*ast.FuncDecl); isFunc {
		f.Body = nil
		f.Type.Results = unnamed(f.Type.Results)
		if f.Recv != nil {
			f.Recv.List[0].Names = nil
			if !ast.IsExported(receiver(f.Recv.List[0].Type)) {
				return nil
			}
		}
		return []any{f}
	}

	g := d.(*ast.GenDecl)
	for _, spec := range g.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			list = append(list, &ast.GenDecl{Tok: token.TYPE, Specs: []ast.Spec{spec}})
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				list = append(list, ast.NewIdent(fmt.Sprintf("%v %s", g.Tok, name.Name)))
			}
		}
	}
	return list
}

// unnamed returns results without their names, which no caller depends on.
func unnamed(results *ast.FieldList) *ast.FieldList {
	if results == nil {
		return nil
	}
	list := new(ast.FieldList)
	for _, field := range results.List {
		for range max(len(field.Names), 1) {
			list.List = append(list.List, &ast.Field{Type: field.Type})
		}
	}
	return list
}

// receiver returns the name of a method's type.
func receiver(of ast.Expr) string {
	switch of := of.(type) {
	case *ast.StarExpr:
		return receiver(of.X)
	case *ast.IndexExpr:
		return receiver(of.X)
	case *ast.IndexListExpr:
		return receiver(of.X)
	case *ast.Ident:
		return of.Name
	}
	return ""
}
