package ai_test

import (
	"bytes"
	"os"
	"os/exec"
	"path"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/archtest"
)

// The root module's architecture test does not cover this module.
func TestImports_FollowArchitectureRules(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Imports,Error", "./...")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	fset, sources, err := archtest.ReadSources(os.DirFS("."))
	if err != nil {
		t.Fatal(err)
	}
	for i := range sources {
		sources[i].Rel = path.Join("ai", sources[i].Rel)
	}
	pkgs, err := archtest.ReadPackages(bytes.NewReader(out))
	if err != nil || len(pkgs) < 4 {
		t.Fatalf("%d packages, %v", len(pkgs), err)
	}
	for _, errs := range [][]archtest.Violation{
		archtest.CheckImports(archtest.Escapement, pkgs), archtest.CheckConfinement(archtest.Escapement, pkgs),
		archtest.CheckPure(archtest.Escapement, fset, sources),
	} {
		for _, f := range errs {
			t.Error(f)
		}
	}
}
