package cli_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/threshold"
)

func TestLongRecovery_BackupRestoreAndRecover(t *testing.T) {
	t.Chdir(t.TempDir())
	withServer(t, func(sh *shell) {
		for range 2 {
			time.Sleep(time.Minute)
			sh.enqueuePending(3)
		}
		sh.run("backup jobs.backup", 0, `jobs.backup +\d+`)
		sh.run("backup jobs.backup", 2, `--yes`)
		sh.run("inspect data", 4, `stop`)
		time.Sleep(time.Minute)
	}, scheduler.WithDataDir("data"), scheduler.WithBackups("backups", time.Hour, 2))

	sh := newShell(t)
	sh.run("restore jobs.backup restored --node b", 0, `node: +b`, `unfinished_runs: +6`, `any writes acknowledged .*lost`)
	sh.run("restore jobs.backup restored", 4)
	sh.run("restore missing.backup other", 3)
	sh.run("restore backups earlier --at 2000-01-01T00:01:30Z --json", 0, `"unfinished_runs": 3`)
	from := regexp.MustCompile(`2000-\S+`).FindString(sh.run("backups list backups", 0, `CURRENT\n.* a +6 .*true`, `Snapshots of history`, `\.backup`))
	sh.run("inspect backups --at "+from, 0, `unfinished_runs: +0`)

	sh.run("backups list earlier/log", 3, `no backups`)
	sh.run("backups delete backups unknown -y", 3)
	sh.run("restore backups staging --copy", 0, `paused`)
	sh.run("recover dta recovered -y", 3, `no such directory`)

	sh.write("data/state.db", "garbage")
	sh.run("verify data", 8, `problems: +state.db`, `Error: .*escapement recover data NEW_DIR`)
	sh.run("recover data recovered", 2, `--yes`)
	sh.run("recover data recovered --backups backups -y", 0, `node: +a`, `unfinished_runs: +6`)
}

func TestBackup_DiscardsCorruptDownload(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := newShell(t)
	sh.handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/octet-stream")
	})
	sh.run("backup jobs.backup --url http://localhost", 8, `incomplete`)
	if files, _ := os.ReadDir("."); len(files) > 0 {
		t.Errorf("got files %v, want none", files)
	}
}

func TestRecovery_CompressedBackupIsNotCorrupt(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := newShell(t)
	sh.write("jobs.backup.gz", "\x1f\x8b\x08\x00")
	sh.run("verify jobs.backup.gz", 2, `decompress`)
	sh.run("restore jobs.backup.gz data", 2, `decompress it first\n`)
}

func TestRecovery_EncryptedBackups(t *testing.T) {
	t.Chdir(t.TempDir())
	var keys [2]string
	for i := range keys {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			t.Fatal(err)
		}
		keys[i] = key.String()
	}
	withServer(t, func(sh *shell) {
		sh.write("right.key", keys[0])
		sh.write("wrong.key", keys[1])
		sh.enqueuePending(3)
		sh.run("backup unverified.backup", 0, `not verified`)
		sh.run("backup jobs.backup --key-file wrong.key", 5, `another key`)
		sh.run("backup jobs.backup --key-file right.key", 0)
		time.Sleep(time.Minute)
	}, scheduler.WithDataDir("data"), scheduler.WithBackups("backups", time.Hour, 2), encryption.WithBackupKeys(keys[0]))

	sh := newShell(t)
	sh.run("backups list backups", 0)
	sh.run("restore backups restored", 5, `--key-file`)
	sh.run("verify jobs.backup --key-file wrong.key", 5, `wrong backup key`)
	sh.run("verify jobs.backup --key-file missing.key", 3)
	sh.run("verify jobs.backup --key-file jobs.backup", 2, `not an age secret key`)
	if out := sh.run("verify jobs.backup --key-file "+keys[0], 2); strings.Contains(out, keys[0]) {
		t.Errorf("the error contains the key: %s", out)
	}
	sh.run("restore backups restored --key-file wrong.key --key-file right.key", 0, `unfinished_runs: +3`)
}

// sealRuns finishes a run, and waits until it is in a history file.
func (sh *shell) sealRuns() {
	sh.Helper()
	sh.run(`runs enqueue echo "`+strings.Repeat("x", 20_000)+`" --wait`, 0)
	time.Sleep(time.Minute)
	sh.run("queues set other --limit 1", 0) // a commit after the idle time
	time.Sleep(time.Minute)
}

func TestLongDamagedNode_KeepsCommandsWorking(t *testing.T) {
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	for name, damage := range map[string]func(path string) error{
		"missing": os.Remove,
		"corrupt": func(path string) error {
			data, err := os.ReadFile(path)
			clear(data[len(data)/4:])
			return errors.Join(err, os.WriteFile(path, data, 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			withServer(t, (*shell).sealRuns, scheduler.WithDataDir("data"))
			files := disk.Glob("data/history", "*.seg")
			if len(files) != 1 {
				t.Fatalf("got history files %q, want one", files)
			}
			if err := damage(files[0]); err != nil {
				t.Fatal(err)
			}
			file := regexp.QuoteMeta(filepath.Base(files[0]))

			withServer(t, func(sh *shell) {
				time.Sleep(time.Hour)
				sh.enqueuePending(2)
				sh.run(`runs enqueue echo '"readable"' --wait`, 0)
				sh.run("backup jobs.backup", 0, `jobs.backup +\d+`, `lacks the finished runs.*`+file)
				sh.run("status", 0, `leader`, file)
				sh.run("overview", 0)

				sh.run("runs delete -y --tenant nobody", 0)
				sh.run("runs delete -y --task echo --state succeeded", 1, file)
				sh.run("runs list --state succeeded --from -1m --json", 0, `"runs": \[\]`)
				sh.run("runs purge -y", 0)
			}, scheduler.WithDataDir("data"))
			newShell(t).run("restore jobs.backup restored", 0, `unfinished_runs: +2`, file)
		})
	}
}

func TestLongBackupsList_FailsOnlyWithoutAnyCompleteBackup(t *testing.T) {
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	t.Chdir(t.TempDir())
	for _, dir := range []string{"one", "other"} {
		withServer(t, (*shell).sealRuns, scheduler.WithDataDir(dir), scheduler.WithBackups("backups", 50*time.Second, 1))
	}

	sh := newShell(t)
	dirs := disk.Glob("backups", "*")
	for i, code := range []int{0, 8} {
		if err := os.RemoveAll(filepath.Join(dirs[i], "a.parts")); err != nil {
			t.Fatal(err)
		}
		sh.run("backups list backups", code, `MISSING`, `history .*`+filepath.Base(dirs[i])+`.* lacks parts`)
	}
}
