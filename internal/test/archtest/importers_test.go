package archtest_test

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/archtest"
)

// objectLimits bounds the compiled size, in kB, of each package in testdata/importers. A limit
// is about 1.5 times the size on linux/amd64. Exposing the node adds more than 2,000 kB.
var objectLimits = map[string]int64{
	"scheduler": 1200, "console": 1200, "service": 1300, "remote": 2000, "schedulertest": 2300, "task": 2800, "workflow": 2800,
}

// The compiler instantiates every generic type that an importer can reach through fields,
// method signatures and inlined or generic code, exported or not. If this test fails, hold the
// new type in an untyped field, or turn the method that names it into a function.
func TestImporters_CompileLittleOfTheLibrary(t *testing.T) {
	const dir = "internal/test/archtest/testdata/importers"

	// The test cache tracks only files that the test process opens.
	if _, _, err := archtest.ReadSources(tree(t)); err != nil {
		t.Fatal(err)
	}
	args := []string{"list", "-export", "-gcflags=-dwarf=false", "-f", "{{.Name}} {{.Export}}"}
	for _, name := range slices.Sorted(maps.Keys(objectLimits)) {
		if _, err := fs.ReadFile(os.DirFS(moduleRoot), path.Join(dir, name, name+".go")); err != nil {
			t.Fatal(err)
		}
		args = append(args, "./"+path.Join(dir, name))
	}

	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = moduleRoot, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}

	objects := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(objects) != len(objectLimits) {
		t.Fatalf("got objects %q, want one for each of %v", objects, objectLimits)
	}
	for _, line := range objects {
		name, object, _ := strings.Cut(line, " ")
		info, err := os.Stat(object)
		if err != nil {
			t.Fatal(err)
		}
		size := info.Size() / 1000
		t.Logf("%s: %d kB", name, size)
		if size > objectLimits[name] {
			t.Errorf("package %s compiles to %d kB, want at most %d", name, size, objectLimits[name])
		}
	}
}
