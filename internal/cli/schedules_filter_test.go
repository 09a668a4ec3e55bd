package cli_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
)

func TestSchedules_ByFilter(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, id := range []string{"a1", "a2", "b1"} {
			sh.run("schedules set "+id+" --task echo --cron @yearly --tenant "+id[:1], 0)
		}
		sh.run("schedules list --tenant a --limit 1", 0, `\na1 .*\nMore.*--after "a1"`)
		sh.run("schedules list --tenant a --after a1", 0, `TRIGGER\na2 .*\n$`)

		for _, args := range []string{"pause", "delete", "delete --all", "delete a1 --tenant b", "delete a1 --dry-run", "delete --tenant ''"} {
			sh.run("schedules "+args+" -y", 2)
		}
		sh.run("schedules pause --tenant a", 2, `Pause 2 of 2 matching schedules.*--yes`)
		sh.run("schedules pause --all -y", 0, `done +3`, `skipped: 1`)
		sh.run("schedules resume --prefix b -y", 0, `done +1`)
		sh.run("schedules delete --paused=false --dry-run", 0, `2 +1`, `1 +declared`)
		sh.run("schedules delete --paused -y", 0, `done +2`)
		sh.run("schedules list", 0, `TRIGGER\nb1 .*\nfixed .*\n$`)
	}, scheduler.WithSchedule("fixed", scheduler.Cron("@yearly"), echo.With("")))
}

func TestLongSchedulesList_StreamsAndDetectsTruncation(t *testing.T) {
	body := `{"schedules":[` + strings.Repeat(`{"id":"x"},`, 5000) + `{"id":"y"}]}`
	sh := newShell(t)
	sh.env["ESCAPEMENT_URL"] = "http://localhost/"
	sh.handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, body)
	})

	var want bytes.Buffer
	if err := json.Indent(&want, []byte(body), "", "  "); err != nil {
		t.Fatal(err)
	}
	if sh.run("schedules list --json", 0) != want.String() {
		t.Error("the output is not the indented response")
	}
	if got := strings.Count(sh.run("schedules list", 0), "\n"); got != 5001 {
		t.Errorf("got %d rows after the heading, want 5001", got)
	}

	body = strings.TrimSuffix(body, "]}")
	sh.run("schedules list", 6, "the list is incomplete")
}

func TestFilters_NameWithCommas(t *testing.T) {
	withServer(t, func(sh *shell) {
		for id, tenant := range map[string]string{"short": "Elm", "long": "Elm, Ltd.", "json": "[1,2]"} {
			sh.run("schedules set "+id+" --task echo --cron @yearly --tenant '"+tenant+"'", 0)
		}
		sh.run("schedules delete --tenant 'Elm, Ltd.' -y", 2, "ambiguous.*--tenant-exact")
		sh.run("schedules delete --tenant-exact '' -y", 2, "must not be empty")
		sh.run("schedules delete --tenant-exact 'Elm, Ltd.' -y", 0, `done +1`)
		sh.run("schedules delete --tenant-exact [1,2] -y", 0, `done +1`)
		sh.run("schedules list", 0, `TRIGGER\nshort .*\n$`)
	})
}

func TestSchedules_Undo(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, id := range []string{"a1", "a2", "a3"} {
			sh.run("schedules set "+id+" --task echo --cron @yearly", 0)
		}
		sh.run("schedules pause a1", 0)
		sh.run("schedules pause --all -y", 0, `To undo: escapement.* schedules undo [0-9a-f-]{36}`)
		id := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(sh.run("audit", 0))

		sh.run("schedules resume --all", 2, `2 by "token" in operation `+id+`, 1 by "token"\. Resume 3 of 3`)
		sh.run("schedules resume --all --dry-run", 0, `2 +token +`+id)
		sh.run("schedules set a2 --cron @monthly", 0)
		sh.run("schedules undo "+id+" --dry-run", 0, `1 +edited`)
		sh.run("schedules undo "+id+" -y", 0, `done +1`, `skipped: 1`)
		sh.run("schedules list --paused", 0, `TRIGGER\na1 .*\na2 .*\n$`)
		sh.run("schedules undo 019b76da-a800-7c31-9e52-6f1d0c178f35 -y", 3, "nothing is left to undo")
		sh.run("schedules undo nonsense -y", 2)
	})
}
