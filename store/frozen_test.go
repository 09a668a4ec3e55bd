package store_test

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
)

// Golden records miss an addition that they leave at its zero value, but a released node
// would skip it and diverge. So this test compares the declarations with a list of those
// in the frozen levels. Edit that list only to follow a rename in the source.
func TestFormat_FrozenLevelsGainNothing(t *testing.T) {
	gates, stored := gateDeclarations(t), storedDeclarations(t)
	var current []string
	for _, d := range slices.Concat(gates, featureDeclarations(), stored) {
		if d.level > store.FormatLevel {
			t.Errorf(`%s: the level is not open; see "Opening the next format level" in docs/releasing.md`, d.text)
		} else if d.level <= golden.FrozenLevel {
			current = append(current, d.text)
		}
	}
	slices.Sort(current)

	for _, text := range frozenDeclarations(t, current) {
		if i := slices.Index(current, text); i >= 0 {
			current = slices.Delete(current, i, i+1)
		} else {
			t.Errorf("%s: released, but changed or removed", text)
		}
	}
	for _, text := range current {
		// A field or value does not state its level, so it counts as part of the open one.
		if store.FormatLevel == golden.FrozenLevel || !slices.Contains(stored, declaration{text: text}) {
			t.Errorf(`%s: added to a frozen level; see "Opening the next format level" in docs/releasing.md`, text)
		}
	}
}

// A declaration is a gate, a feature, a stored field or a value of a stored enum.
type declaration struct {
	text  string
	level int // zero for fields and values
}

// frozenDeclarations returns the list of the newest frozen level. With -update it first
// writes current, but only if that level has no list yet.
func frozenDeclarations(t *testing.T, current []string) []string {
	t.Helper()
	prereq.Fixtures(t)
	path := filepath.Join("testdata", fmt.Sprintf("frozen%d.txt", golden.FrozenLevel))
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && *golden.Update {
		text = []byte(strings.Join(current, "\n") + "\n")
		err = os.WriteFile(path, text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\r' || r == '\n' })
}

func gateDeclarations(t *testing.T) (all []declaration) {
	t.Helper()
	for _, object := range packageObjects(t, "../internal/format") {
		if gate, ok := object.(*types.Const); ok && gate.Val().Kind() == constant.Int {
			level, _ := constant.Int64Val(gate.Val())
			all = append(all, declaration{fmt.Sprintf("gate %s at level %d", gate.Name(), level), int(level)})
		}
	}
	return all
}

func featureDeclarations() (all []declaration) {
	for name, level := range store.FeatureLevels() {
		all = append(all, declaration{fmt.Sprintf("feature %q at level %d", name, level), int(level)})
	}
	return all
}

// storedDeclarations returns the fields of the structs that have a msgp decoder, and the
// exported constants of their types and of the journal's event kinds.
func storedDeclarations(t *testing.T) (all []declaration) {
	t.Helper()
	objects := packageObjects(t, ".")
	typeName := func(typ types.Type) string { return types.TypeString(typ, func(*types.Package) string { return "" }) }

	storedTypes := map[string]bool{"EventKind": true}
	for _, object := range objects {
		if _, ok := object.(*types.TypeName); !ok {
			continue
		}
		decoder, _, _ := types.LookupFieldOrMethod(object.Type(), true, object.Pkg(), "UnmarshalMsg")
		fields, ok := object.Type().Underlying().(*types.Struct)
		for i := 0; ok && decoder != nil && i < fields.NumFields(); i++ {
			f, tag := fields.Field(i), reflect.StructTag(fields.Tag(i)).Get("msg")
			if tag != "-" && (f.Exported() || tag != "") {
				all = append(all, declaration{text: fmt.Sprintf("field %s.%s %s %q", object.Name(), f.Name(), typeName(f.Type()), tag)})
				storedTypes[strings.TrimLeft(typeName(f.Type()), "[]*")] = true
			}
		}
	}

	for _, object := range objects {
		_, named := object.Type().(*types.Named)
		if c, ok := object.(*types.Const); ok && named && c.Exported() && storedTypes[typeName(c.Type())] {
			all = append(all, declaration{text: fmt.Sprintf("value %s %s = %s", typeName(c.Type()), c.Name(), c.Val())})
		}
	}
	return all
}

// packageObjects returns the top-level declarations of the package in dir. For speed it
// loads no imports, so whatever depends on one has an invalid type.
func packageObjects(t *testing.T, dir string) (objects []types.Object) {
	t.Helper()
	listed, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range listed.GoFiles {
		file, err := parser.ParseFile(fset, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}

	config := types.Config{IgnoreFuncBodies: true, Error: func(error) {}}
	checked, _ := config.Check(listed.Name, fset, files, nil)
	for _, name := range checked.Scope().Names() {
		objects = append(objects, checked.Scope().Lookup(name))
	}
	return objects
}
