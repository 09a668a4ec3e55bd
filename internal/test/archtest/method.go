package archtest

import (
	"cmp"
	"fmt"
	"go/ast"
	"slices"
)

// CheckMethods reports types with more methods than that: to read one of them is to read half a package. Generated methods,
// test files and what is made for tests alone do not count, and neither do the types that are named as "package.Type".
func CheckMethods(most int, sources []Source, except ...string) []Fault {
	count := make(map[string]int)
	for _, src := range sources {
		if src.Test || generated(src.File) || matchAny(testKits, src.Rel) {
			continue
		}
		for _, d := range src.AST.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil {
				count[src.Rel+"."+receiver(f.Recv.List[0].Type)]++
			}
		}
	}

	var faults []Fault
	for typ, n := range count {
		if n > most && !slices.Contains(except, typ) {
			faults = append(faults, Fault{typ, fmt.Sprintf("has %d methods, more than %d: make a type of each thing that it knows", n, most)})
		}
	}
	slices.SortFunc(faults, func(a, b Fault) int { return cmp.Compare(a.Where, b.Where) })
	return faults
}

// receiver returns the name of the type that a method belongs to.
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
