package console_test

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
)

const (
	oneRun  = `{"task": "greet", "input": "<Mei & Lars>", "in": "100h"}`
	twoRuns = `{"runs": [` + oneRun + `, ` + oneRun + `]}`
)

func (w *fixture) wantStatus(want int, call, body string, header ...string) {
	w.Helper()
	if res := w.do(call, body, header...); res.StatusCode != want {
		w.Errorf("%s %.60q: got %s %s, want %d", call, header, res.Status, readBody(w.T, res), want)
	}
}

func (w *fixture) wantRunCount(want int) {
	w.Helper()
	var page console.RunPage
	if w.mustDo(&page, "GET runs", ""); len(page.Runs) != want {
		w.Errorf("got %d runs, want %d", len(page.Runs), want)
	}
}

func TestIdempotencyKey_AcceptsAnyString(t *testing.T) {
	for _, key := range []string{"3b241101-e2bb-4255-8caf-4136c566a96", "order\t\xff", strings.Repeat("x", 1000)} {
		withConsole(t, console.Config{}, func(w *fixture) {
			var run console.Run
			w.mustDo(&run, "POST runs", oneRun)
			for i, tc := range []struct {
				call, body string
				status     int
			}{
				{"POST runs", oneRun, http.StatusCreated},
				{"POST runs/many", twoRuns, http.StatusCreated},
				{"POST runs/" + run.ID.String() + "/again", "", http.StatusCreated},
				{"POST schedules/daily/run", "", http.StatusCreated},
				{"POST runs/" + run.ID.String() + "/signals/ping", "1", http.StatusOK},
				{"POST runs/retry?state=failed", "", http.StatusAccepted},
			} {
				header := "Idempotency-Key: " + key + strconv.Itoa(i)
				w.wantStatus(tc.status, tc.call, tc.body, header)
				time.Sleep(time.Second)
				w.wantStatus(http.StatusOK, tc.call, tc.body, header)
			}
			w.wantRunCount(6)
		}, daily)
	}
}

func TestIdempotencyKey_IsPerUserDurableAndExpires(t *testing.T) {
	const key = "Idempotency-Key: order-1"
	dir := scheduler.WithDataDir(t.TempDir())
	config := console.Config{User: userHeader}
	withConsole(t, config, func(w *fixture) {
		w.wantStatus(http.StatusCreated, "POST runs", oneRun, key, "User: ann")
		w.wantStatus(http.StatusCreated, "POST runs", oneRun, key, "User: bob")
		w.wantStatus(http.StatusUnprocessableEntity, "POST runs", `{"task": "greet"}`, key, "User: ann")

		for _, want := range []int{http.StatusOK, http.StatusCreated} {
			w.restartAfter(13*time.Hour, config, dir)
			w.wantStatus(want, "POST runs", oneRun, key, "User: ann")
		}
	}, dir)
}

func (w *fixture) restartAfter(d time.Duration, c console.Config, dir scheduler.Option) {
	w.Helper()
	apitest.Shutdown(w.T, w.s)
	time.Sleep(d)
	w.s = start(w.T, dir)
	w.h = console.New(w.s, c)
}

func TestIdempotencyKey_DeduplicatesConcurrentRequests(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var wg sync.WaitGroup
		for range 16 {
			own := &fixture{T: w.T, h: console.New(w.s, console.Config{})}
			wg.Go(func() {
				if res := own.do("POST runs/many", twoRuns, "Idempotency-Key: k"); res.StatusCode >= 300 {
					w.Errorf("got %s", res.Status)
				}
			})
		}
		wg.Wait()
		w.wantStatus(http.StatusUnprocessableEntity, "POST runs/many", `{"runs": [`+oneRun+`]}`, "Idempotency-Key: k")
		w.wantRunCount(2)
	})
}

func TestLongIdempotencyKey_FailsIfItCannotBeStored(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		filler := records.Open[string](w.s, "x")
		for i, size := 0, 60_000; size > 0; i++ {
			if _, err := filler.Put(w.Context(), strconv.Itoa(i), strings.Repeat("x", size), 0); errors.Is(err, scheduler.ErrConflict) {
				size /= 2
			} else if err != nil {
				w.Fatal(err)
			}
		}
		w.wantStatus(http.StatusConflict, "POST runs", oneRun, "Idempotency-Key: k")
		w.wantRunCount(0)
	})
}

func TestEnqueueMany_AcceptsOldUUIDAsKey(t *testing.T) {
	dir := scheduler.WithDataDir(t.TempDir())
	withConsole(t, console.Config{}, func(w *fixture) {
		used, unused := "Idempotency-Key: "+scheduler.NewRunID().String(), "Idempotency-Key: "+scheduler.NewRunID().String()
		w.wantStatus(http.StatusCreated, "POST runs/many", twoRuns, used)
		w.restartAfter(25*time.Hour, console.Config{}, dir)
		w.wantStatus(http.StatusOK, "POST runs/many", twoRuns, used)
		w.wantStatus(http.StatusCreated, "POST runs/many", twoRuns, unused)
		w.wantStatus(http.StatusOK, "POST runs/many", twoRuns, unused)
	}, dir)
}

// Once retention has deleted a run, its key is indistinguishable from an unused
// one, so accepting old keys would run a late retry twice.
func TestIdempotencyKey_RejectsOldUUIDAfterRunIsDeleted(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		const body = `{"task": "greet", "input": "Mei"}`
		used, unused := scheduler.NewRunID().String(), scheduler.NewRunID().String()
		w.wantStatus(http.StatusCreated, "POST runs", body, "Idempotency-Key: "+used)
		time.Sleep(25 * time.Hour)
		w.wantStatus(http.StatusNotFound, "GET runs/"+used, "")

		for _, key := range []string{used, unused} {
			w.wantInvalid("add a prefix", "POST runs", body, "Idempotency-Key: "+key)
			w.wantInvalid("add a prefix", "POST runs/retry?state=failed", "", "Idempotency-Key: "+key)
		}
		w.wantRunCount(0)

		w.wantStatus(http.StatusCreated, "POST runs", oneRun, "Idempotency-Key: order-"+unused)
		w.wantStatus(http.StatusOK, "POST runs", oneRun, "Idempotency-Key: order-"+unused)
	}, scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}))
}
