package archtest_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/archtest"
)

// recompiled lists, by package, the dependents that its tests may compile again. They are small,
// or are test support.
var recompiled = map[string][]string{
	"cluster":        {"cluster/boltlog", "internal/test/bolttest", "internal/test/harness"},
	"internal/clock": {"internal/load", "internal/memlimit", "internal/test/testmain"},
	"store":          {"internal/storebridge/storeops", "store/frames", "store/memstore", "store/storetest"},
	"worker/remote":  {"internal/test/apitest/remotetest"},
}

// If a package has internal tests, Go compiles each dependent that its tests import a second time.
func TestLongTree_TestsDoNotRecompileDependents(t *testing.T) {
	if _, _, err := archtest.ReadSources(tree(t)); err != nil { // for the test cache
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "list", "-test", "-deps", "-f", "{{if .ForTest}}{{.ForTest}} {{.ImportPath}}{{end}}", "./...")
	cmd.Dir = moduleRoot
	out, err := cmd.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list printed %d bytes: %v", len(out), err)
	}

	for line := range strings.Lines(strings.ReplaceAll(string(out), archtest.Escapement.Module+"/", "")) {
		fields := strings.Fields(line)
		tested, compiled := fields[0], strings.TrimSuffix(fields[1], "_test")
		if compiled != tested && !slices.Contains(recompiled[tested], compiled) {
			t.Errorf("the tests of %s compile %s again; move those that import it to another package", tested, compiled)
		}
	}
}
