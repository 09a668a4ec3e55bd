package archtest

import (
	"go/ast"
	"go/token"
)

// CheckLocks reports code that iterates over store.State inside a View callback,
// which holds the state lock for too long. Such code must use cluster.Walk.
func CheckLocks(fset *token.FileSet, sources []SourceFile) []Violation {
	var store []*ast.File
	for _, src := range sources {
		if src.Rel == "store" && !src.Test {
			store = append(store, src.AST)
		}
	}
	listings := listingsOf(store, partsOf(store))
	delete(listings, "SchedulePage")  // examines fewer records than a page of cluster.Walk
	delete(listings, "OperationPage") // likewise

	var faults []Violation
	for _, src := range sources {
		if src.Test {
			continue
		}
		ast.Inspect(src.AST, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) != 1 {
				return true
			}
			if view, ok := call.Fun.(*ast.SelectorExpr); !ok || view.Sel.Name != "View" {
				return true
			}

			ast.Inspect(call.Args[0], func(n ast.Node) bool {
				inner, ok := n.(*ast.CallExpr)
				if !ok {
					return true
				}
				if list, ok := inner.Fun.(*ast.SelectorExpr); ok && listings[list.Sel.Name] {
					faults = append(faults, Violation{fset.Position(n.Pos()).String(), "holds the state lock while iterating over all of " + list.Sel.Name + ": use cluster.Walk"})
				}
				return true
			})
			return true
		})
	}
	return faults
}

// partsOf returns the names of store.State and the types that it embeds.
func partsOf(store []*ast.File) map[string]bool {
	parts := map[string]bool{"State": true}
	for _, file := range store {
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok || spec.Name.Name != "State" {
				return true
			}
			if state, ok := spec.Type.(*ast.StructType); ok {
				for _, f := range state.Fields.List {
					if len(f.Names) == 0 { // embedded
						parts[receiver(f.Type)] = true
					}
				}
			}
			return false
		})
	}
	return parts
}

// listingsOf returns the exported methods of the types in parts that return a slice
// or an iterator.
func listingsOf(store []*ast.File, parts map[string]bool) map[string]bool {
	names := make(map[string]bool)
	for _, file := range store {
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv == nil || !f.Name.IsExported() || f.Type.Results.NumFields() == 0 || !parts[receiver(f.Recv.List[0].Type)] {
				continue
			}
			switch f.Type.Results.List[0].Type.(type) {
			case *ast.ArrayType, *ast.IndexExpr, *ast.IndexListExpr: // []T, iter.Seq[T], iter.Seq2[K, V]
				names[f.Name.Name] = true
			}
		}
	}
	return names
}

func receiver(typ ast.Expr) string {
	for {
		switch t := typ.(type) {
		case *ast.StarExpr:
			typ = t.X
		case *ast.IndexExpr: // T[K]
			typ = t.X
		case *ast.IndexListExpr: // T[K, V]
			typ = t.X
		case *ast.Ident:
			return t.Name
		default:
			return ""
		}
	}
}
