package console

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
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
		time.Sleep(2 * backlogAlertAge)

		active, err := newAlertEvaluator(s).observeCluster(t.Context(), new(alertRuleInput))
		apitest.NoError(t, err)
		kinds := make(map[string]int)
		for _, alert := range active.Problems {
			kinds[alert.Kind]++
		}
		apitest.WantEqual(t, "alerts by kind", []int{kinds["no_worker"], kinds["queue"], kinds["more_queues"]}, []int{1, len(calls) - 1, 0})
	})
}
