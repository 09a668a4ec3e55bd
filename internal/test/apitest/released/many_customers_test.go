package released_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongManyQueues_ListIsRevalidatedByETag(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		const customers = 1100
		job := scheduler.NewJob[string]("remind")
		a.deploy(scheduler.WithFunc(job, a.record))
		var calls []scheduler.Call
		for i := range customers {
			name := fmt.Sprint("c", i)
			calls = append(calls, job.With("", scheduler.InQueue(name), scheduler.ForTenant(name), scheduler.In(time.Hour)))
		}
		apitest.NoError(t, apitest.ErrOf(a.EnqueueMany(t.Context(), calls)))
		time.Sleep(time.Minute)

		const token = "token-0123456789abcdef"
		handler := console.New(a.Scheduler, console.Config{Token: token})
		get := func(tag string) *httptest.ResponseRecorder {
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/api/v1/queues", nil)
			r.Header.Set("Authorization", "Bearer "+token)
			r.Header.Set("If-None-Match", tag)
			handler.ServeHTTP(w, r)
			return w
		}

		first := get("")
		var list console.Queues
		apitest.NoError(t, json.Unmarshal(first.Body.Bytes(), &list))
		apitest.WantEqual(t, "queues and tenants", []int{len(list.Queues), len(list.Tenants)}, []int{customers, customers})
		tag := first.Header().Get("ETag")
		apitest.WantEqual(t, "status without a change", get(tag).Code, http.StatusNotModified)
		apitest.NoError(t, a.PauseQueue(t.Context(), "c999"))
		apitest.WantEqual(t, "status after a change", get(tag).Code, http.StatusOK)
	})
}

func TestLongManySchedules_AllRunWhileTheApplicationFillsMemory(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		const customers = 2000
		var ran atomic.Int64
		job := scheduler.NewJob[int]("remind", scheduler.InQueue("mail"))
		a.deploy(scheduler.WithQueue("mail", scheduler.Queue{Rate: scheduler.Rate{N: 40, Per: time.Second}}),
			scheduler.WithFunc(job, func(context.Context, int) error {
				ran.Add(1)
				return nil
			}))
		apitest.NoError(t, apitest.ErrOf(job.EnqueueMany(t.Context(), a.Scheduler, make([]int, 10_000), scheduler.In(24*time.Hour))))

		fillMemory(t)

		for i := range customers {
			a.edit(fmt.Sprint("c", i), `{"task": "remind", "input": 0, "cron": "1 * * * *", "catch_up": "none"}`)
		}
		time.Sleep(time.Minute + 55*time.Second)
		apitest.WantEqual(t, "runs", ran.Load(), customers)
	})
}

// fillMemory gives the application a cache, with which its heap is at 83% of its limit.
func fillMemory(t *testing.T) {
	t.Helper()
	cache := make([]byte, 440<<20)
	runtime.GC()
	var heap runtime.MemStats
	runtime.ReadMemStats(&heap)
	previous := debug.SetMemoryLimit(int64(heap.HeapAlloc) * 6 / 5)
	t.Cleanup(func() {
		debug.SetMemoryLimit(previous)
		runtime.KeepAlive(cache)
	})
}

func TestLongManySchedules_NoTickIsLostBehindAPausedQueue(t *testing.T) {
	type scenario struct {
		fields  string
		restart bool
		ticks   int64
	}
	runCases(t, map[string]scenario{
		"no catch-up, and a restart": {`"cron": "1 * * * *", "catch_up": "none"`, true, 1},
		"the next tick comes":        {`"cron": "1,2 * * * *", "overlap": "allow"`, false, 2},
	}, func(t *testing.T, a *app, c scenario) {
		const customers = 1200
		var ran atomic.Int64
		job := scheduler.NewJob[int]("remind", scheduler.InQueue("mail"))
		handler := scheduler.WithFunc(job, func(context.Context, int) error {
			ran.Add(1)
			return nil
		})
		a.deploy(handler)
		apitest.NoError(t, apitest.ErrOf(job.EnqueueMany(t.Context(), a.Scheduler, make([]int, 10_000), scheduler.In(24*time.Hour))))
		apitest.NoError(t, a.PauseQueue(t.Context(), "mail"))
		for i := range customers {
			a.edit(fmt.Sprint("c", i), `{"task": "remind", "input": 0, `+c.fields+`}`)
		}
		fillMemory(t)

		advanceTo(2*time.Minute + 5*time.Second)
		if c.restart {
			a.deploy(handler)
		}
		apitest.NoError(t, a.ResumeQueue(t.Context(), "mail"))
		time.Sleep(15 * time.Second)
		apitest.WantEqual(t, "runs", ran.Load(), c.ticks*customers)
	})
}

func TestLongManySchedules_PayrollRunsBesideRunsThatLackAWorker(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		job := scheduler.NewJob[string]("script")
		a.deploy(scheduler.WithFunc(job, a.record))
		apitest.NoError(t, apitest.ErrOf(job.EnqueueMany(t.Context(), a.Scheduler, make([]string, 10_000), scheduler.InQueue("bulk"), scheduler.In(time.Minute))))
		apitest.NoError(t, a.PauseQueue(t.Context(), "bulk"))
		for i := range 1200 {
			a.edit(fmt.Sprint("c", i), `{"task": "script", "input": "render", "cron": "1 * * * *", "requires": {"gpu": "yes"}}`)
		}
		a.edit("payroll", `{"task": "script", "input": "payroll", "cron": "2 * * * *"}`)
		fillMemory(t)

		advanceTo(2*time.Minute + time.Second)
		a.wantEffects("payroll")
	})
}
