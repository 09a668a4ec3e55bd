package console

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongManyQueues_AllReachNotifications(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		calls := make([]scheduler.Call, maxListedQueues+20)
		for i := range calls {
			calls[i] = apitest.Echo.With("", scheduler.InQueue(strconv.Itoa(i)), scheduler.Requires("host", "absent"))
		}
		apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
		time.Sleep(2 * alerting.BacklogAge)

		active, err := alerting.NewEvaluator(s, newWorkloadReader(s)).ObserveCluster(t.Context(), new(alerting.Input))
		apitest.NoError(t, err)
		kinds := make(map[string]int)
		for _, alert := range active.Problems {
			kinds[alert.Kind]++
		}
		apitest.WantEqual(t, "alerts by kind", []int{kinds["no_worker"], kinds["queue"], kinds["more_queues"]}, []int{1, len(calls) - 1, 0})
	})
}

func TestBacklogAlert_StaysOpenIfTheOldestRunLeavesDuringTheCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.NoError(t, apitest.ErrOf(apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 2), scheduler.Requires("host", "absent"))))
		time.Sleep(2 * alerting.BacklogAge)

		e := newWorkloadReader(s)
		q, end := e.admission.begin(apiRoute{method: http.MethodGet, action: Read}, nil, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		defer end()
		in := new(alertRuleInput)
		apitest.NoError(t, e.overview.loadQueues(q, in))
		apitest.WantEqual(t, "kept open with its oldest run", in.MayOmitBacklog(s, scheduler.DefaultQueue), false)

		in.reader.waiting.oldest[scheduler.DefaultQueue] = nil // in the cache
		apitest.NoError(t, e.overview.loadQueues(q, in))
		apitest.WantEqual(t, "kept open without it", in.MayOmitBacklog(s, scheduler.DefaultQueue), true)
	})
}
