package cron_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// This reruns TestZones_NoFallbackToUTC in a chroot that has only the test binary.
func TestZones_WorkWithoutSystemDatabase(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("chroot requires root")
	}
	exe, err := os.Executable()
	if err != nil {
		t.Skipf("cannot locate the test binary: %v", err)
	}
	program, err := os.ReadFile(exe)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "test"), program, 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "/test", "-test.run=^TestZones_NoFallbackToUTC$", "-test.v")
	cmd.Dir = "/"
	cmd.Env = []string{}
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root}
	out, err := cmd.CombinedOutput()
	if len(out) == 0 && err != nil {
		t.Skipf("the test binary cannot start in an empty chroot (-race links shared libraries): %v", err)
	}
	if err != nil || !strings.Contains(string(out), "--- PASS: TestZones_NoFallbackToUTC") {
		t.Errorf("without a zone database: %v\n%s", err, out)
	}
}
