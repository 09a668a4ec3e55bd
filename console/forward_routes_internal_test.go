package console

import (
	"slices"
	"testing"
)

func TestForwardedRoutes_ExistAndNeedForwardedActions(t *testing.T) {
	routes := routeTable(new(apiHandlers))
	for _, pattern := range forwardedRoutes {
		i := slices.IndexFunc(routes, func(r apiRoute) bool { return r.method+" "+r.path == pattern })
		if i < 0 || !slices.Contains(forwardedActions, routes[i].action) {
			t.Errorf("%s is not a route, or needs an action that is never forwarded", pattern)
		}
	}
	if added := (apiRoute{method: "GET", path: "runs/{id}/new", action: Read}); added.forwarded() {
		t.Error("a new route is forwarded by default")
	}
}
