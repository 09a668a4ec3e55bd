package archtest_test

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/archtest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// moduleRoot is where this package's tests run, seen from the module's root.
const moduleRoot = "../../.."

// listPackages runs go list. Callers also read the sources, because the test cache
// tracks only files that the test process opens.
func listPackages(t *testing.T, sources []archtest.SourceFile) []archtest.Package {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e",
		"-json=ImportPath,Name,IgnoredGoFiles,Imports,Deps,Error", "./...")
	cmd.Dir = moduleRoot
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.Bytes())
	}
	pkgs, err := archtest.ReadPackages(bytes.NewReader(out))
	if err != nil {
		t.Fatal(err)
	}
	if len(pkgs) == 0 {
		t.Fatal("go list names no package")
	}
	return archtest.ForeignImports(archtest.Escapement, pkgs, sources)
}

func tree(t *testing.T) fs.FS {
	t.Helper()
	root, err := filepath.Abs(moduleRoot)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(root, "go.mod")); err != nil {
		t.Fatal(err)
	}
	return os.DirFS(root)
}

func report(t *testing.T, faults []archtest.Violation) {
	t.Helper()
	for _, f := range faults {
		t.Error(f)
	}
}

func TestTree_FollowsImportTable(t *testing.T) {
	fset, sources, err := archtest.ReadSources(tree(t))
	if err != nil {
		t.Fatal(err)
	}
	pkgs := listPackages(t, sources)
	report(t, archtest.CheckImports(archtest.Escapement, pkgs))
	report(t, archtest.CheckConfinement(archtest.Escapement, pkgs))
	report(t, archtest.CheckLinks(archtest.Escapement, pkgs))
	report(t, archtest.CheckPure(archtest.Escapement, fset, sources))
	report(t, archtest.CheckLocks(fset, sources))
	report(t, archtest.CheckLevels(fset, sources))
	report(t, archtest.CheckDialing(fset, sources))
}

// Only testmain.Run keeps the long tests out of "go test ./...".
func TestTree_LongTestsUseTestMain(t *testing.T) {
	root := tree(t)
	long, skipped := make(map[string]bool), make(map[string]bool) // by directory
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (d.Name()[0] == '.' || d.Name() == "node_modules"):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(root, name)
		dir := path.Dir(name)
		long[dir] = long[dir] || bytes.Contains(source, []byte("\nfunc "+thorough.LongPrefix))
		skipped[dir] = skipped[dir] || bytes.Contains(source, []byte("testmain"+".Run(m"))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for dir, has := range long {
		if has && !skipped[dir] {
			t.Errorf("%s has long tests, so its TestMain must call testmain.Run", dir)
		}
	}
}

func TestTree_OnlyPurePackagesSkipRaceDetector(t *testing.T) {
	makefile, err := fs.ReadFile(tree(t), "Makefile")
	if err != nil {
		t.Fatal(err)
	}
	_, list, found := strings.Cut(string(makefile), "\nRACELESS := ")
	if !found {
		t.Fatal("the Makefile has no RACELESS")
	}
	list, _, _ = strings.Cut(list, "\n")
	for name := range strings.FieldsSeq(list) {
		pure := slices.ContainsFunc(archtest.Escapement.Rows, func(r archtest.ImportRule) bool { return r.Path == name && r.Pure })
		if !pure && name != "internal/test/archtest" {
			t.Errorf("%s is not pure, so there may be a race in it", name)
		}
	}
}
