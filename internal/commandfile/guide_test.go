package commandfile_test

import (
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestGuide_FailedDumpKeepsLastBackup(t *testing.T) {
	guide, err := os.ReadFile("../../docs/serve.md")
	apitest.NoError(t, err)
	_, block, _ := strings.Cut(string(guide), "# commands.conf\n")
	block, _, _ = strings.Cut(block, "```")
	backup, dir := parse(t, block).Commands[0], t.TempDir()
	for _, program := range []string{string(backup.Path), "gzip"} {
		if _, err := osexec.LookPath(program); err != nil {
			t.Skip("the example needs " + program)
		}
	}

	var saved []byte
	for _, dump := range []string{"echo", "false"} {
		script := strings.NewReplacer("pg_dump", dump, "/backup/", "").Replace(string(backup.Shell))
		cmd := osexec.CommandContext(t.Context(), string(backup.Path), "-c", script)
		cmd.Dir = dir
		if err := cmd.Run(); (err == nil) != (dump == "echo") {
			t.Errorf("with %s as pg_dump: got %v", dump, err)
		}
		data, err := os.ReadFile(filepath.Join(dir, "shop.sql.gz"))
		apitest.NoError(t, err)
		if saved != nil && string(data) != string(saved) {
			t.Error("the failed dump replaced the backup")
		}
		saved = data
	}
}
