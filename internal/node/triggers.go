package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// triggers give schedules their meaning. What the data of a trigger says depends on calendars that the cluster keeps, and on Go
// functions that only some nodes have and that may hang: so these are asked, with a patience.
type Triggers struct {
	replica   *Replica
	calendars trigger.Cache
	asker     *triggereval.Asker
}

func newTriggers(r *Replica, peers *Peers, funcs map[string]triggereval.Func, deliver func(*dispatch.Query, dispatch.QueryResult, error)) *Triggers {
	t := &Triggers{replica: r}
	t.asker = triggereval.New(triggereval.Config{
		Trigger:   func(name string) triggereval.Func { return funcs[name] },
		Calendars: &t.calendars,
		Peers:     r.otherNodes,
		Ask: func(ctx context.Context, node string, q *triggereval.Question) (*triggereval.Reply, error) {
			a, err := peers.ask(ctx, node, question{Trigger: q})
			if err != nil {
				return nil, err
			}
			return a.Trigger, nil
		},
		Told: deliver,
	})
	return t
}

// Query begins a query that may ask Go triggers of this node. It does not outlast ctx.
func (t *Triggers) Query(ctx context.Context) *triggereval.Query { return t.asker.Query(ctx) }

// Env returns what the meaning of a schedule's trigger depends on: the named calendars, as find has them now, and Go triggers, of
// which a nil query has none.
func (t *Triggers) Env(find func(name string) *store.Calendar, sc *store.Schedule, q *triggereval.Query) trigger.Env {
	wall, elapsed := t.replica.Now()
	env := trigger.Env{ID: sc.ID, Cache: &t.calendars, Shift: wall - elapsed}
	if q != nil {
		env.Custom = func(name string, params []byte) (cron.Schedule, error) { return q.Make(sc.ID, name, params) }
	}

	calendars := make(map[string]*store.Calendar)
	for i := range sc.Trigger.Except {
		if name := sc.Trigger.Except[i].Calendar; name != "" {
			calendars[name] = find(name)
		}
	}
	env.Calendar = func(name string) *store.Calendar { return calendars[name] }
	return env
}

// compile gives the trigger of a schedule its meaning, with the calendars of the state. Go triggers have none: the dispatcher
// asks them.
func (t *Triggers) compile(st *store.State, sc *store.Schedule) (*trigger.Rule, error) {
	rule, err := trigger.Compile(&sc.Trigger, t.Env(st.Calendar, sc, nil))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	return rule, nil
}

// FirstTick asks the Go trigger of a schedule that does not exist yet for its first tick. Errors: [triggereval.ErrUnavailable],
// [store.ErrInvalid], that of ctx.
func (t *Triggers) FirstTick(ctx context.Context, sc *store.Schedule, patience time.Duration) (int64, error) {
	wall, _ := t.replica.LeaderNow()
	var q *dispatch.Query
	t.replica.View(func(st *store.State) { q = dispatch.NewQuery(st, sc, dispatch.QueryNext, wall) })
	for _, x := range q.Schedule.Trigger.Except {
		if x.Calendar != "" {
			return 0, fmt.Errorf("%w: %w calendar %q", store.ErrInvalid, trigger.ErrUnknown, x.Calendar)
		}
	}

	next, err := t.asker.First(ctx, q, patience)
	if err == nil || ctx.Err() != nil || errors.Is(err, triggereval.ErrUnavailable) {
		return next, err
	}
	return 0, fmt.Errorf("%w: %w", store.ErrInvalid, err)
}

// NotAsked reports whether an error says that a Go trigger could not be asked. It may answer another time.
func NotAsked(err error) bool {
	return errors.Is(err, triggereval.ErrUnavailable) || errors.Is(err, triggereval.ErrMissing)
}
