package site

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/health"
)

// A linkHealth holds a link's current problems, one per kind. It is safe for concurrent use.
type linkHealth struct {
	mu       sync.Mutex
	problems map[*health.Definition]health.Problem
}

// set reports err as a problem of the given kind, or clears that problem if err is nil. It
// does nothing once ctx is done, because err may then be only the cancellation.
func (h *linkHealth) set(ctx context.Context, kind *health.Definition, subject string, err error) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.problems[kind].Reason
	switch {
	case ctx.Err() != nil:
	case err == nil:
		delete(h.problems, kind)
	default:
		h.problems[kind] = kind.New(subject, err.Error())
	}
	return h.problems[kind].Reason != before
}

// clearOutage removes the problems of earlier connections.
func (h *linkHealth) clearOutage() {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.problems, health.HubUnreachable)
	delete(h.problems, health.HubRefused)
}

func (h *linkHealth) list() []health.Problem {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.SortedFunc(maps.Values(h.problems), func(a, b health.Problem) int { return cmp.Compare(a.Kind, b.Kind) })
}
