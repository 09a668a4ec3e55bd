package cli_test

import (
	"os"
	"strings"
	"testing"
)

func (sh *shell) write(name, text string) {
	sh.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		sh.Fatal(err)
	}
}

func TestLint_Expressions(t *testing.T) {
	sh := newShell(t)
	sh.run("lint '30 2 * * *' --zone Europe/Berlin --from 2027-03-27T12:00:00Z", 0, `Sun 2027-03-28 03:00:00 CEST\n +Mon 2027-03-29 02:30`)
	sh.run("lint '@every 1.5h' @daily 'H * * * *' 'TZ=Asia/Tokyo 0 9 * * *'", 0, `09:00:00 JST`)
	sh.run("lint '0 0 9 ? * 2' --dialect quartz", 0, `Mon .* 09:00`)
	sh.run("lint '0 9 1 * MON'", 0, `warning`)
	sh.run("lint '0 9 1 * MON' --strict", 1)
	sh.run("lint '0 0 31 2 *'", 1, `never`)
	sh.run("lint '61 * * * *' --json", 1, `"errors"`, `minute`)
}

func TestLint_Files(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := newShell(t)
	sh.write("good.yaml", `schedules:
  - {id: digest, task: mail, cron: "0 9 * * *", except: [{days: ["2027-01-02"]}, {calendar: holidays}]}
  - {id: poll, task: mail, every: 1h, max_runs: 1}
  - {id: last, task: mail, after_all: [digest, poll]}
`)
	sh.run("lint good.yaml --from 2026-12-31T12:00:00Z --zone Asia/Tokyo", 0, `01-01 09:00:00 JST\n +Sun 2027-01-03`, `poll .*\n.*\n(\n|\z)`)
	sh.run("lint good.yaml --tasks report", 1, `good.yaml:2:\d+: digest: .*mail`)

	sh.write("monthly.yaml", "schedules:\n  - {id: pay, task: t, cron: '0 9 25 * *', once_per: month}\n")
	sh.run("lint monthly.yaml", 0, `skips a month that has had its tick`)

	sh.write("bad.yaml", "schedules:\n  - {id: a, task: t, corn: '@daily'}\n")
	sh.run("lint bad.yaml 'no such file.yaml' good.yaml", 1, `\nbad.yaml:2:\d+: .*corn`, `no such file.yaml: `, `digest`)
}

func TestLint_GroupsSharedFindings(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := newShell(t)
	lines := []string{"schedules:"}
	for _, id := range "abcdef" {
		lines = append(lines, "  - {id: "+string(id)+", task: mail, cron: '* 9 * * *'}")
	}
	sh.write("many.yaml", strings.Join(lines, "\n")+"\n")
	sh.run("lint many.yaml", 0, `a: warning: star-minute: .*\n +and 5 more schedules, such as b, c, d; --all`)
	sh.run("lint many.yaml --strict", 1, `problems found: 6`)
	sh.run("lint many.yaml --all", 0, `(.: warning: star-minute: .*\n.*){6}`)
	sh.run("lint many.yaml --json", 0, `(?s)("star-minute".*){6}`)
}

func TestImport_WritesFilesOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := newShell(t)
	sh.stdin = "0 3 * * * /bin/backup.sh\n"
	sh.run("import - --dry-run", 0, `stdin:1 +backup +0 3`, `pass --zone`)
	sh.run("import - --zone Berlin", 2, `--zone`)

	sh.write("commands.go", "mine")
	sh.run("import -", 4, `--output`)
	if files, _ := os.ReadDir("."); len(files) != 1 {
		t.Errorf("got files %v, want only commands.go", files)
	}

	sh.stdin += "@never /bin/warm\n@reboot /bin/warm\n"
	sh.run("import - -o jobs --zone Asia/Tokyo", 1, `stdin:2 +skipped +.*@never`, `stdin:3 +reboot.warm +@reboot`, `--smtp-url`)
	sh.run("lint jobs --tasks backup --strict", 0, `03:00:00 JST`)
}
