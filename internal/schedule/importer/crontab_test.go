package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/schedule/importer"
)

// importCommands imports a user crontab, and reads its commands file back.
func importCommands(t *testing.T, im *importer.Importer, crontab string) []commandfile.Command {
	t.Helper()
	if err := im.Add(t.Context(), "crontab", crontab, importer.Crontab); err != nil {
		t.Fatal(err)
	}
	data, err := im.CommandsFile()
	if err != nil {
		t.Fatal(err)
	}
	file, err := commandfile.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	return file.Commands
}

func TestImport_ChangesNamesOnlyIfReadable(t *testing.T) {
	for entry, want := range map[string]string{
		"# Nightly\n@daily /opt/backup.sh >> /var/log/b.log":     "backup backup",
		"@daily cd /srv && php artisan queue:prune":              "artisan artisan-queue-prune",
		"# Clear the upload cache\n@daily find /srv/up -delete":  "find clear-the-upload-cache",
		"#Ansible: Sync mirror\n@daily rsync -a a b":             "rsync sync-mirror",
		"# 清理 tmp 里的旧文件\n@daily find /tmp -delete":               "find find-tmp",
		"@daily run-parts --report /etc/cron.daily":              "run-parts run-parts-cron-daily",
		"@daily curl -s https://a:secret@www.example.com/x":      "curl curl-example-com",
		"@daily mysqldump --password secret shop":                "mysqldump mysqldump-shop",
		"@daily for f in /var/spool/out/*; do gzip \"$f\"; done": "for gzip-out",
		"@daily date >> /var/log/beats":                          "date date-beats",
		"@daily (( 1 ))":                                         "job job",
	} {
		plain, readable := importCommands(t, new(importer.Importer), entry), importCommands(t, &importer.Importer{Readable: true}, entry)
		if got := string(plain[0].Task + " " + readable[0].Task); got != want {
			t.Errorf("%q: got %s, want %s", entry, got, want)
		}
	}
}

func TestImport_ReadableLeavesRunOptionsToCommand(t *testing.T) {
	im := &importer.Importer{Readable: true}
	importCommands(t, im, "@daily ./job")
	commands, _ := im.CommandsFile()
	for _, want := range []string{"at_most_once: true\n", "attempts: 1\n", "timeout: none\n"} {
		if !strings.Contains(string(commands), want) {
			t.Errorf("got\n%s\nwant %s", commands, want)
		}
	}

	schedules, _ := im.ScheduleFile()
	code, _ := im.GoFile("main")
	for field, option := range map[string]string{"timeout": "NoTimeout", "attempts": "Attempts: 1", "at_most_once": "AtMostOnce"} {
		if strings.Contains(string(schedules), field) || !strings.Contains(string(code), option) {
			t.Errorf("want %s in the task only, got\n%s\n%s", field, schedules, code)
		}
	}
}

func TestImport_KeepsCommentAboveJob(t *testing.T) {
	for above, want := range map[string]commandfile.Text{
		"####\n# Backup\n#\n# 3 times a day is too often\n# ----": "Backup\n3 times a day is too often",
		"# Unrelated\n":                  "",
		"# Old\n#0 3 * * * ./old\n# New": "New",
		"# Edit this file to introduce tasks.\n# m h  dom mon dow   command": "",
		"# For the first job\n@daily ./first":                                "",
		"#PGPASSWORD=old":                                                    "",
	} {
		commands := importCommands(t, new(importer.Importer), above+"\n@daily ./job")
		if got := commands[len(commands)-1].Description; got != want {
			t.Errorf("%q: got %q, want %q", above, got, want)
		}
	}
}

func TestImport_WritesPasswordOnce(t *testing.T) {
	const crontab = "@daily ./a\nPGPASSWORD=hunter2\nDB=one\nAPI_TOKEN=abc\n@daily ./b\nDB=two\n@daily ./c\nPGPASSWORD=\n@daily ./d"
	for _, readable := range []bool{false, true} {
		im := &importer.Importer{Readable: readable}
		var got []string
		for _, c := range importCommands(t, im, crontab) {
			got = append(got, fmt.Sprintf("%s/%s", c.Env["DB"], c.Secrets["PGPASSWORD"].Value))
		}
		if got, want := strings.Join(got, " "), "/ one/hunter2 two/hunter2 two/"; got != want {
			t.Errorf("readable %t: got variables %s, want %s", readable, got, want)
		}

		commands, _ := im.CommandsFile()
		code, _ := im.GoFile("main")
		for _, file := range [][]byte{commands, code} {
			if n := strings.Count(string(file), "hunter2"); n != 1 {
				t.Errorf("readable %t: got the password %d times in\n%s", readable, n, file)
			}
		}
	}
}

func TestImport_MapsMailTo(t *testing.T) {
	for line, want := range map[string]string{
		"":                                   "commandfile.Recipients(nil)",
		`MAILTO=""`:                          "commandfile.Recipients{}",
		"MAILTO=a@example.com,b@example.com": `commandfile.Recipients{"a@example.com", "b@example.com"}`,
		"MAILTO=root,a@example.com":          `commandfile.Recipients{"a@example.com"}`,
		"MAILTO=a@example.com\nMAILTO=root":  "commandfile.Recipients(nil)",
	} {
		im := new(importer.Importer)
		if got := fmt.Sprintf("%#v", importCommands(t, im, line+"\n@daily ./a")[0].MailTo); got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
		if got, want := strings.Contains(fmt.Sprint(im.Notes()), "--smtp-url"), line != `MAILTO=""`; got != want {
			t.Errorf("%q: note on SMTP is %t, want %t", line, got, want)
		}
	}
}

func TestImport_RebootJobHasNoSchedule(t *testing.T) {
	im := new(importer.Importer)
	var got []string
	for _, c := range importCommands(t, im, "@reboot ./warm\n@reboot ./relay &\n@reboot cat%input\n@daily ./warm") {
		got = append(got, fmt.Sprint(c.Task, " ", c.AtBoot))
	}
	if got, want := strings.Join(got, ", "), "reboot.warm true, reboot.relay false, warm false"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if schedules := im.Schedules(); len(schedules) != 1 || schedules[0].ID != "warm" {
		t.Errorf("got schedules %v, want only warm", schedules)
	}

	im = new(importer.Importer)
	importCommands(t, im, "@reboot ./warm")
	writeOutput(t, im) // an empty list of schedules must load
}

func TestImport_NotesZoneThatCrontabChanges(t *testing.T) {
	for zone, want := range map[string]bool{"America/New_York": true, "Europe/Berlin": false, "": false} {
		im := &importer.Importer{Zone: "Europe/Berlin"}
		importCommands(t, im, "CRON_TZ="+zone+"\n@daily ./job")
		if got := len(im.Issues) > 0 && im.Issues[0].Source == "crontab:1" && im.Issues[0].Effect == importer.Note; got != want {
			t.Errorf("CRON_TZ=%s: got %v, want a note: %t", zone, im.Issues, want)
		}
	}
}
