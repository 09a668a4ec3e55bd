package sim_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// All mutants are compiled into one binary, since a build takes far longer than a
// simulation. Each patched function starts with a mutated copy of its body, which
// runs if this environment variable holds the mutant's name.
const mutantVariable = "ESCAPEMENT_MUTANT"

// A variant is a mutated function body, to be inserted at offset.
type variant struct {
	mutant string
	offset int
	body   string
	void   bool
}

// mutatedSources returns the files that add all mutants to the tree, by path.
func mutatedSources(t *testing.T) map[string]string {
	t.Helper()
	sources, variants := make(map[string]string), make(map[string][]variant)
	for _, m := range mutants {
		for _, p := range m.patches {
			text, err := os.ReadFile(filepath.Join(root, p.file))
			if n := strings.Count(string(text), p.old); n != 1 {
				t.Errorf("%s: patch matches %d times (%v), want 1:\n%s", p.file, n, err, p.old)
				continue
			}
			sources[p.file] = string(text)

			v, pkg := enclosingFunction(t, string(text), p)
			v.mutant = m.name
			list := variants[p.file]
			if last := len(list) - 1; last >= 0 && list[last].mutant == v.mutant && list[last].offset == v.offset {
				v, list = list[last], list[:last]
			}
			v.body = strings.Replace(v.body, p.old, p.new, 1)
			variants[p.file] = append(list, v)
			sources[filepath.Join(filepath.Dir(p.file), "active_mutant.go")] = fmt.Sprintf(
				"package %s\nimport \"os\"\nvar activeMutant = os.Getenv(%q)\n", pkg, mutantVariable)
		}
	}

	for file, list := range variants {
		slices.SortStableFunc(list, func(a, b variant) int { return cmp.Compare(b.offset, a.offset) })
		for _, v := range list {
			if v.void {
				v.body += "\nreturn"
			}
			text := sources[file]
			sources[file] = fmt.Sprintf("%s\nif activeMutant == %q {%s\n}\n%s", text[:v.offset], v.mutant, v.body, text[v.offset:])
		}
	}
	return sources
}

// enclosingFunction returns the body of the outermost function that contains the
// patch, and the package name.
func enclosingFunction(t *testing.T, text string, p patch) (variant, string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), p.file, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(file) {
		var fn *ast.FuncLit
		switch n := n.(type) {
		case *ast.FuncLit:
			fn = n
		case *ast.FuncDecl:
			fn = &ast.FuncLit{Type: n.Type, Body: n.Body}
		default:
			continue
		}
		from, to := int(fn.Body.Lbrace-file.FileStart)+1, int(fn.Body.Rbrace-file.FileStart)
		if strings.Contains(text[from:to], p.old) {
			return variant{offset: from, body: text[from:to], void: fn.Type.Results == nil}, file.Name.Name
		}
	}
	t.Errorf("%s: patch is not within a function body:\n%s", p.file, p.old)
	return variant{}, file.Name.Name
}

// build compiles a package's tests with sources as an overlay.
func build(t *testing.T, pkg string, sources map[string]string) (bin string) {
	t.Helper()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	replace := make(map[string]string)
	for file, text := range sources {
		replace[file] = write(fmt.Sprint(len(replace), ".go"), text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}

	bin = filepath.Join(dir, "mutants.test")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", write("overlay.json", string(overlay)), "-o", bin, pkg)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return bin
}
