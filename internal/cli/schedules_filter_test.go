package cli_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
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
