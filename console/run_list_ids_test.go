package console_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// enqueueWithSuffix creates a pending run that is newer than all others, and returns its ID.
func (w *fixture) enqueueWithSuffix(suffix string) string {
	w.Helper()
	time.Sleep(time.Second)
	text := scheduler.NewRunID().String()
	id, err := scheduler.ParseRunID(text[:len(text)-len(suffix)] + suffix)
	apitest.NoError(w.T, err)
	task := scheduler.NewTask[map[string]string, string]("greet")
	apitest.Enqueue(w.T, w.s, task, map[string]string{"name": "Mei"}, scheduler.WithID(id), scheduler.In(time.Hour))
	time.Sleep(time.Second)
	return id.String()
}

func (w *fixture) wantRunPage(query string, wantMore bool, want ...string) (page console.RunPage) {
	w.Helper()
	w.mustDo(&page, "GET runs?"+query, "")
	var got []string
	for _, r := range page.Runs {
		got = append(got, r.ID.String())
	}
	apitest.WantLines(w.T, query, got, want...)
	apitest.WantEqual(w.T, query+" has a cursor", page.Next != "", wantMore)
	return page
}

func TestRuns_SlowSuffixSearchContinues(t *testing.T) {
	var slow atomic.Bool
	mask := func(string, string) bool {
		if slow.Swap(false) {
			time.Sleep(time.Second)
		}
		return false
	}
	withConsole(t, console.Config{Mask: mask}, func(w *fixture) {
		old := w.enqueueWithSuffix("0a0a0a0a")
		for i := range 300 {
			w.enqueueWithSuffix(fmt.Sprintf("%08d", i))
		}
		recent := w.enqueueWithSuffix("0b0b0b0b")

		const query = "id=0a0a0a0a,0b0b0b0b"
		w.wantRunPage(query, false, old, recent)

		slow.Store(true)
		first := w.wantRunPage(query, true, recent)
		apitest.WantEqual(w.T, "first page is partial", !first.Searched.IsZero(), true)
		last := w.wantRunPage(query+"&after="+first.Next, false, old)
		apitest.WantEqual(w.T, "last page is partial", !last.Searched.IsZero(), false)
	})
}

func TestRuns_SuffixSearchReturnsEveryMatch(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		whole := w.enqueueWithSuffix("0b0b0b")
		matches := make([]string, 12) // newest first
		for i := range matches {
			matches[len(matches)-1-i] = w.enqueueWithSuffix("0a0a0a")
		}
		w.wantRunPage("id=0a0a0a", false, matches...)
		w.wantRunPage("id=0a0a0a&limit=12", false, matches...)
		w.wantRunPage("id=0a0a0a,0A0A0A&limit=3", true, matches[:3]...)

		query := "id=0a0a0a," + whole
		first := w.wantRunPage(query+"&limit=3", true, matches[0], matches[1], whole)
		w.wantRunPage(query+"&after="+first.Next, false, matches[2:]...)
		for _, other := range []string{"id=0b0b0b", "id=" + whole, "limit=1"} {
			w.wantProblem(http.StatusBadRequest, "GET runs?"+other+"&after="+first.Next, "")
		}

		// Whole IDs are cut at the limit, and have no cursor.
		w.wantRunPage("limit=1&id="+whole+","+matches[0], false, whole)
		w.wantRunPage(query+"&limit=1", false, matches[0])
	})
}
