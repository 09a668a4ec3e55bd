package console_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestAudit_FiltersByTargetAndShowsReason(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		ids := []string{"one", "two", "three"}
		for _, id := range ids {
			w.mustDo(nil, "POST schedules", `{"id": "`+id+`", "task": "greet", "input": "x", "every": "1h", "note": "reason for `+id+`"}`)
		}
		for _, id := range ids {
			w.mustDo(nil, "DELETE schedules/"+id, "")
		}

		for _, id := range ids {
			var got console.Audit
			w.mustDo(&got, "GET audit?target="+id, "")
			if rows := got.Changes; len(rows) != 2 || rows[0].Action != "delete schedule" || rows[0].Count != 1 || rows[1].Note != "reason for "+id {
				t.Errorf("%s: got %+v, want its deletion and its creation", id, rows)
			}
		}
	})
}

func TestAudit_RedactsSignalValuesAndFilters(t *testing.T) {
	config := console.Config{
		Authorize: func(r *http.Request, action console.Action, _ console.Target) error {
			if action == console.ReadInput && r.Header.Get("User") == "auditor" {
				return errors.New("no access to inputs")
			}
			return nil
		},
		Mask: func(task, field string) bool {
			return task == "greet" && field == "iban" || task == "review" && field == "salary"
		},
	}
	withConsole(t, config, func(w *fixture) {
		call := scheduler.NewTask[string, string]("greet").With("needle", scheduler.In(time.Hour), scheduler.Meta("token", "two hidden words"))
		id, err := w.s.Enqueue(w.Context(), call)
		if err != nil {
			w.Fatal(err)
		}
		w.mustDo(nil, "POST runs/"+id.String()+"/signals/review", `{"answer": "go ahead", "password": "hidden", "iban": "hidden", "salary": "hidden"}`)
		w.mustDo(nil, "POST runs/cancel?state=scheduled&text=needle&meta.token=two+hidden+words", "")
		synctest.Wait()

		for _, route := range []string{"audit", "journal"} {
			for user, readsInput := range map[string]bool{"admin": true, "auditor": false} {
				body, _ := io.ReadAll(w.do("GET "+route+"?target="+id.String(), "", "User: "+user).Body)
				for text, want := range map[string]bool{"state=scheduled": true, "go ahead": readsInput, "needle": readsInput, "hidden": false} {
					if got := strings.Contains(string(body), text); got != want {
						t.Errorf("%s as %s: contains %q is %v, want %v:\n%s", route, user, text, got, want, body)
					}
				}
			}
		}
	})
}
