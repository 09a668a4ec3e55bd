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

		cache := make([]byte, 440<<20)
		defer runtime.KeepAlive(cache)
		runtime.GC()
		var heap runtime.MemStats
		runtime.ReadMemStats(&heap)
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(heap.HeapAlloc) * 6 / 5))

		for i := range customers {
			a.edit(fmt.Sprint("c", i), `{"task": "remind", "input": 0, "cron": "1 * * * *", "catch_up": "none"}`)
		}
		time.Sleep(time.Minute + 55*time.Second)
		apitest.WantEqual(t, "runs", ran.Load(), customers)
	})
}
