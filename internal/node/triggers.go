package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// TriggerService compiles and evaluates schedule triggers. They depend on replicated
// calendars and on custom Go functions, which may exist only on other nodes and are
// called with a timeout.
type TriggerService struct {
	replica   *replica.Replica
	calendars trigger.CalendarCache
	exprs     trigger.ExprCache
	evaluator *triggereval.Evaluator
	custom    atomic.Pointer[map[string]triggereval.TriggerFactory] // Registry.Triggers, which can be evaluated before Start
}

func newTriggerService(r *replica.Replica, peers *PeerClient, deliver func(*dispatch.TriggerEvalRequest, dispatch.TriggerEvalResult, error)) *TriggerService {
	t := &TriggerService{replica: r}
	t.evaluator = triggereval.New(triggereval.Config{
		Trigger:   func(name string) triggereval.TriggerFactory { return (*t.custom.Load())[name] },
		Calendars: &t.calendars,
		Peers:     r.OtherNodes,
		CallPeer: func(ctx context.Context, node string, q *triggereval.Request) (*triggereval.Response, error) {
			res, err := peers.request(ctx, node, peerRequest{Trigger: q})
			if err != nil {
				return nil, err
			}
			return res.Trigger, nil
		},
		OnResult: deliver,
	})
	return t
}

// Query returns an evaluator of schedules' custom triggers, valid until ctx is done.
func (t *TriggerService) Query(ctx context.Context) *triggereval.TriggerPreviewEvaluator {
	return t.evaluator.Preview(ctx)
}

// Env returns the dependencies needed to compile sc's trigger. It looks up the
// trigger's calendars with find immediately, and does not retain find. q evaluates
// custom triggers; if q is nil, they are unavailable.
func (t *TriggerService) Env(find func(name string) *store.Calendar, sc *store.Schedule, q *triggereval.TriggerPreviewEvaluator) trigger.CompileDependencies {
	wall, elapsed := t.replica.Now()
	env := trigger.CompileDependencies{ID: sc.ID, Cache: &t.calendars, Exprs: &t.exprs, Shift: wall - elapsed}
	if q != nil {
		env.Custom = func(name string, params []byte) (cron.Schedule, error) { return q.Build(sc.ID, name, params) }
	}

	if len(sc.Trigger.Except) == 0 {
		return env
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

// compile compiles a built-in trigger. The dispatcher evaluates custom triggers
// asynchronously instead.
func (t *TriggerService) compile(st *store.State, sc *store.Schedule) (dispatch.CompiledTrigger, error) {
	compiled, err := trigger.Compile(&sc.Trigger, t.Env(st.Calendar, sc, nil))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	return compiled, nil
}

// planPeriods implements [dispatch.Config].PlanPeriods.
func (t *TriggerService) planPeriods(st *store.State, old *store.Schedule, put *store.PutSchedule, now store.Moment) *store.PeriodPlan {
	change := trigger.PeriodChange{
		Old: old, Calendar: st.Calendar, Cache: &t.calendars, Returns: trigger.Returns(old, put, now.Elapsed), Wall: now.Wall, Elapsed: now.Elapsed,
	}
	if sc := &put.Schedule; sc.Trigger.OncePer != 0 {
		var err error
		if change.New, err = trigger.Compile(&sc.Trigger, t.Env(st.Calendar, sc, nil)); err != nil {
			return nil
		}
		if sc.Trigger.Kind == store.TriggerTimes && put.Next <= now.Wall {
			change.Late = put.Next
		}
	}
	return change.Plan()
}

// FirstTick returns the time at which a new schedule's custom trigger first fires.
// Errors: [triggereval.ErrUnavailable], [store.ErrInvalid], the context's error.
func (t *TriggerService) FirstTick(ctx context.Context, sc *store.Schedule, timeout time.Duration) (int64, error) {
	wall, _ := t.replica.LeaderNow()
	var q *dispatch.TriggerEvalRequest
	t.replica.View(func(st *store.State) { q = dispatch.NewQuery(st, sc, dispatch.QueryNext, wall) })
	for _, x := range q.Schedule.Trigger.Except {
		if x.Calendar != "" {
			return 0, fmt.Errorf("%w: %w calendar %q", store.ErrInvalid, trigger.ErrUnknown, x.Calendar)
		}
	}

	next, err := t.evaluator.First(ctx, q, timeout)
	if err == nil || ctx.Err() != nil || errors.Is(err, triggereval.ErrUnavailable) {
		return next, err
	}
	return 0, fmt.Errorf("%w: %w", store.ErrInvalid, err)
}

// IsTriggerUnavailable reports whether err means that a custom trigger could not be
// reached. A retry may succeed.
func IsTriggerUnavailable(err error) bool {
	return errors.Is(err, triggereval.ErrUnavailable) || errors.Is(err, triggereval.ErrMissing)
}
