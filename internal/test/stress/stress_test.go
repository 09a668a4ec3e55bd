package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// writeFiles writes files under dir, and removes those whose text is empty.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(path), 0o700)
		if err == nil && text == "" {
			err = os.Remove(path)
		} else if err == nil {
			err = os.WriteFile(path, []byte(text), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestChangedTests_SelectsNewAndEditedTests(t *testing.T) {
	prereq.Program(t, "git")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	repo := t.TempDir()
	writeFiles(t, repo, map[string]string{
		"edited/a_test.go":    "package p\nfunc TestSame() { a() }\nfunc TestEdited() { b() }\nfunc TestLongEdited() { c() }",
		"helper/a_test.go":    "package p\nfunc help() { d() }\nfunc TestShort() { e() }\nfunc TestLongSame() { f() }",
		"moved/a_test.go":     "package p\nfunc TestMoved() { g() }",
		"untouched/a_test.go": "package p\nfunc TestUntouched() { h() }",
	})
	for _, args := range []string{"init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -q -m release"} {
		if _, err := output(t.Context(), repo, "git", strings.Fields(args)...); err != nil {
			t.Fatal(err)
		}
	}
	writeFiles(t, repo, map[string]string{
		"edited/a_test.go":       "package p\nimport \"os\"\nfunc TestSame() { a() }\nfunc TestEdited() { b(1) }\nfunc TestLongEdited() { c(1) }",
		"helper/a_test.go":       "package p\nfunc help() { d(1) }\nfunc TestShort() { e() }\nfunc TestLongSame() { f() }",
		"moved/a_test.go":        "",
		"elsewhere/b_test.go":    "package q\nfunc TestRenamed() { g() }",
		"new/a_test.go":          "package p\nfunc TestMain() { i() }\nfunc ExampleNew() { j() }",
		"new/testdata/a_test.go": "not Go",
	})

	got, err := changedTests(t.Context(), repo, "HEAD")
	want := []target{
		{filepath.Join(repo, "edited"), "^(TestEdited|TestLongEdited)$"},
		{filepath.Join(repo, "helper"), "^(TestShort)$"},
		{filepath.Join(repo, "new"), "^(ExampleNew)$"},
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(target{})); err != nil || diff != "" {
		t.Errorf("got error %v and targets (-want +got):\n%s", err, diff)
	}
	if _, err := changedTests(t.Context(), repo, "no-such-commit"); err == nil {
		t.Error("got no error for an unknown commit")
	}
}

func TestLongRunner_ReportsTestThatFailsOnce(t *testing.T) {
	module := t.TempDir()
	writeFiles(t, module, map[string]string{"go.mod": "module flaky\n", "a_test.go": `package flaky
import ("os"; "testing")
func TestSteady(t *testing.T) {}
func TestFlaky(t *testing.T) {
	if os.Mkdir("marker", 0o700) == nil {
		t.Error("first round")
	}
}`})
	targets, err := packageTests(t.Context(), []string{module + "/..."}, "")
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	r := &runner{rounds: 3, processes: 1, timeout: time.Minute, reports: t.TempDir(), out: &out}
	if err := r.run(t.Context(), targets); err == nil || len(r.failures) != 1 || !strings.Contains(r.failures[0], "TestFlaky") {
		t.Fatalf("got error %v, want one failure of TestFlaky:\n%s", err, &out)
	}
	reports, err := os.ReadDir(r.reports)
	if err != nil || len(reports) != 1 {
		t.Fatalf("got reports %v and error %v, want one report", reports, err)
	}
	if text, err := os.ReadFile(filepath.Join(r.reports, reports[0].Name())); !strings.Contains(string(text), "first round") {
		t.Errorf("got report %q and error %v, want the test's output", text, err)
	}

	r = &runner{rounds: 1, processes: 1, timeout: time.Minute, reports: r.reports, out: &out}
	if err := r.run(t.Context(), targets); err != nil {
		t.Errorf("with passing tests: %v", err)
	}
}
