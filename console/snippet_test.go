package console_test

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// snippets holds the expected snippets as real code, which proves that they compile.
func snippets(ctx context.Context, s *scheduler.Scheduler) []any {
	parent, err := scheduler.ParseRunID("018cc251-f400-7000-8000-000000000001")
	all := []any{parent, err}
	n, err := s.CancelMany(ctx, scheduler.RunFilter{
		States:  []scheduler.RunState{scheduler.Scheduled, scheduler.Ready}, // includes retrying runs
		Tasks:   []string{"greet"},
		Queues:  []string{"mail", "post"},
		Tenants: []string{"acme"},
		Parent:  parent,
		Meta:    map[string]string{"order": "4711", "x": "a \"b\""},
		Text:    "Mei",
		Took:    1500 * time.Millisecond,
		From:    time.UnixMilli(946684800000),
		To:      time.UnixMilli(946688400000),
	})
	all = append(all, n, err)

	n, err = s.RetryMany(ctx, scheduler.RunFilter{
		States:   []scheduler.RunState{scheduler.Failed, scheduler.Expired},
		Retrying: true,
		Schedule: "daily",
	})
	return append(all, n, err)
}

func TestBulkPreview_SnippetCompiles(t *testing.T) {
	_ = snippets
	source, err := os.ReadFile("snippet_test.go")
	if err != nil {
		t.Fatal(err)
	}
	plain := func(text string) string { return strings.Join(strings.Fields(text), "") }
	compiles := plain(regexp.MustCompile(`(?m)^\tall .*$`).ReplaceAllString(string(source), "")) // these lines only consume the results
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, filter := range []string{
			"action=cancel&state=scheduled,ready&task=greet&queue=mail,post&tenant=acme&parent=018cc251-f400-7000-8000-000000000001&text=Mei&took=1.5s" +
				"&from=2000-01-01T00:00:00Z&to=2000-01-01T01:00:00Z&meta.order=4711&meta.x=" + url.QueryEscape(`a "b"`),
			"action=retry&schedule=daily",
		} {
			var p console.Preview
			w.mustDo(&p, "GET runs/preview?"+filter, "")
			for call := range strings.SplitSeq(strings.TrimSpace(p.Go), "\n})\n") {
				call = strings.TrimPrefix(plain(strings.TrimSuffix(call, "\n})")), "n,err:=") // the second call uses = instead
				if !strings.Contains(compiles, call+"})") {
					t.Errorf("%s: the snippet is not among those that compile:\n%s", filter, call)
				}
			}
		}
	})
}

// In Go, the resulting filter would match other users' runs.
func TestBulkPreview_OmitsSnippetOutOfScope(t *testing.T) {
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	withConsole(t, console.Config{Scope: mail}, func(w *fixture) {
		for queue, some := range map[string]bool{"mail": true, "billing": false} {
			var p console.Preview
			if w.mustDo(&p, "GET runs/preview?action=cancel&queue="+queue, ""); strings.Contains(p.Go, "CancelMany") != some {
				t.Errorf("queue %s: got %q", queue, p.Go)
			}
		}
	})
}
