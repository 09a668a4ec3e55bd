package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestCache_AwaitsQuickRefresh(t *testing.T) {
	for name, tc := range map[string]struct {
		spent, limit, cost time.Duration
		want               int
	}{
		"after a dead node": {spent: overviewPeerTimeout, cost: time.Millisecond, want: 2},
		"lint":              {limit: requestTimeout, cost: time.Second, want: 2},
		"slow":              {cost: time.Second, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				budget := &cacheRefreshBudget{spawn: func(refresh func(context.Context)) bool {
					go refresh(t.Context())
					return true
				}}
				var cache cachedValue[int]
				for round, want := range []int{1, tc.want} {
					r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
					q := &apiRequest{http: r, budget: budget, started: time.Now().Add(-tc.spent), cacheWait: tc.limit}
					got, err := cache.get(q, shortTTL, func(context.Context) (int, error) {
						time.Sleep(tc.cost)
						return round + 1, nil
					})
					if got != want || err != nil {
						t.Errorf("got load %d, %v, want load %d", got, err, want)
					}
					time.Sleep(maxTTL)
				}
			})
		})
	}
}
