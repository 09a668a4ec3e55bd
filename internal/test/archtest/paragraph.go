package archtest

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strings"
)

// CheckParagraphs reports functions of so many lines that have no blank line: their readers cannot see where one
// thought ends. A switch and a literal are lists, which have no paragraphs, and count as one line. Test
// files are left out.
func CheckParagraphs(lines int, root fs.FS) ([]Fault, error) {
	var faults []Fault
	err := walkGo(root, true, func(file string, text []byte) error {
		if generated(file) || strings.HasSuffix(file, "_test.go") {
			return nil
		}

		fset := token.NewFileSet()
		tree, err := parser.ParseFile(fset, file, text, parser.SkipObjectResolution)
		if err != nil {
			return fmt.Errorf("archtest: %w", err)
		}

		for _, d := range tree.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil || linesOf(fset, f.Body)-listed(fset, f.Body) < lines {
				continue
			}
			body := text[fset.Position(f.Body.Pos()).Offset:fset.Position(f.Body.End()).Offset]
			if !bytes.Contains(body, []byte("\n\n")) {
				faults = append(faults, Fault{fset.Position(f.Pos()).String(), f.Name.Name + " has no paragraphs: put a blank line where a thought ends"})
			}
		}
		return nil
	})
	return faults, err
}

// listed returns how many lines of a function are more of a list than its first.
func listed(fset *token.FileSet, body *ast.BlockStmt) (n int) {
	ast.Inspect(body, func(node ast.Node) bool {
		switch node.(type) {
		case *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt, *ast.CompositeLit:
			n += linesOf(fset, node) - 1
			return false
		}
		return true
	})
	return n
}

func linesOf(fset *token.FileSet, n ast.Node) int {
	return fset.Position(n.End()).Line - fset.Position(n.Pos()).Line + 1
}
