package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/s3test"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func TestMain(m *testing.M) {
	if os.Getenv(mainVar) != "" {
		main()
		return
	}
	offset := os.Getenv("CLOCK_OFFSET")
	if offset == "" {
		testmain.Run(m)
	} else if err := runSkewedNode(offset); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// drills maps the functions in testdata/drills.sh to their runbook headings.
var drills = map[string]string{
	"replace_node":       "Replace a node",
	"lose_quorum":        "Two of three nodes lost",
	"lose_every_disk":    "Every disk lost",
	"corrupt_database":   "Corrupt state.db",
	"rotate_secret":      "Rotate the secret",
	"deploy_single_node": "Deploy a single node",
}

// mistakes does the same for testdata/mistakes.sh.
var mistakes = map[string]string{
	"recover_outdated_directory": "Corrupt state.db",
	"recover_lagging_survivor":   "Two of three nodes lost",
	"restore_after_wrong_clock":  "Every disk lost",
	"start_staging_copy":         "Every disk lost",
	"start_empty_after_handover": "Deploy a single node",
	"restore_after_handover":     "Deploy a single node",
	"reboot_after_handover":      "Deploy a single node",
}

func TestRunbook_ProceduresHaveAtMostThreeCommands(t *testing.T) {
	for _, heading := range drills {
		if commands := runbookBlock(t, heading); strings.Count(commands, "\n") > 3 || strings.ContainsAny(commands, ";&|") {
			t.Errorf("%s has more than three commands:\n%s", heading, commands)
		}
	}
}

func TestLongRunbook_Drills(t *testing.T) {
	thorough.Only(t)
	bin := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", bin, ".", "../../examples/service").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}

	for _, drill := range slices.Concat(slices.Sorted(maps.Keys(drills)), slices.Sorted(maps.Keys(mistakes))) {
		t.Run(drill, func(t *testing.T) {
			t.Parallel()
			runDrill(t, bin, drill)
		})
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	encrypted := "ESCAPEMENT_BACKUP_KEYS=" + key.String()
	t.Run("corrupt_database_encrypted", func(t *testing.T) {
		t.Parallel()
		runDrill(t, bin, "corrupt_database", encrypted)
	})
	t.Run("s3", func(t *testing.T) {
		t.Parallel()
		url := s3test.Start(t)
		run := func(t *testing.T, drill, prefix string, env ...string) {
			t.Parallel()
			runDrill(t, bin, drill, append(env, "S3_URL="+s3test.WithPrefix(url, prefix), "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)...)
		}
		t.Run("lose_every_disk_encrypted", func(t *testing.T) { run(t, "lose_every_disk", "encrypted", encrypted) })
		for _, drill := range []string{"lose_every_disk", "recover_outdated_directory", "recover_lagging_survivor", "restore_after_wrong_clock", "start_staging_copy", "start_empty_after_handover"} {
			t.Run(drill, func(t *testing.T) { run(t, drill, drill) })
		}
	})
}

// runbookBlock returns the last shell block under a heading of the runbook.
func runbookBlock(t *testing.T, heading string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	block := regexp.MustCompile("(?s).*```sh\n(.*?)```").FindStringSubmatch(section)
	if block == nil {
		t.Fatalf("the runbook has no commands under %q", heading)
	}
	return block[1]
}

// runDrill runs a drill in Bash, and then kills the processes that it started.
func runDrill(t *testing.T, bin, drill string, env ...string) {
	t.Helper()
	const script = `set -Eeuo pipefail
trap 'echo "FAILED: $BASH_COMMAND" >&2' ERR
trap 'kill -KILL -- -$$' TERM # sent if the test process dies
. testdata/hosts.sh
. testdata/drills.sh
. testdata/mistakes.sh
cd "$WORK"
exec >drill.log 2>&1
%s
procedure() {
%s}
%s`
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	work := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "bash", "-c", fmt.Sprintf(script, runbookBlock(t, "Setup"), runbookBlock(t, cmp.Or(drills[drill], mistakes[drill])), drill))
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Env = append(env, "PATH="+bin+":"+os.Getenv("PATH"), "SERVICE="+bin+"/service", "SKEWED_NODE="+self, "WORK="+work, "TMPDIR="+work)
	for _, host := range []string{"a", "b", "c"} {
		cmd.Env = append(cmd.Env, "HTTP_"+host+"="+harness.FreeAddress(), "RAFT_"+host+"="+harness.FreeAddress())
	}

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	err = cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if none are left
	if err == nil {
		return
	}

	t.Error(err)
	logs, _ := filepath.Glob(work + "/*/service.log")
	for _, path := range append(logs, work+"/drill.log") {
		text, _ := os.ReadFile(path)
		t.Logf("end of %s:\n%s", path, text[max(0, len(text)-4000):])
	}
}
