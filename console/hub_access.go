package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/store"
)

// HubAccess is the level of access that a site grants the users of its hub; see [GrantHub].
type HubAccess string

// The levels of access.
const (
	HubNone    HubAccess = "none"    // the default
	HubRead    HubAccess = "read"    // [Read], [ReadInput] and [ReadAudit]
	HubOperate HubAccess = "operate" // also change runs, schedules, calendars, queues and tenants
)

// GrantHub makes a site serve the API requests that its hub forwards, which are those with
// the query parameter "site". The site needs no listener or console of its own. Call it on
// every node of the site, before or after Start; a later call applies to later requests.
//
// The hub's [Config] authenticates and authorizes each user, whom the site's audit log
// records as "hub:NAME". Of c, only Title, Mask, ReadOnly and AllowResolve apply. Backups,
// deletion and changes to the cluster are never allowed.
//
// It returns [scheduler.ErrInvalid] if access is unknown, or s has no remote.WithHub.
func GrantHub(s *scheduler.Scheduler, access HubAccess, c Config) error {
	n := internals.Node(s)
	switch {
	case n.Site() == "":
		return fmt.Errorf("console: grant hub access: the scheduler is not a site; use remote.WithHub: %w", scheduler.ErrInvalid)
	case access == HubNone:
		n.SiteCalls.Grant.Store(nil)
		return nil
	case access != HubRead && access != HubOperate:
		return fmt.Errorf("console: hub access must be none, read or operate, got %q: %w", access, scheduler.ErrInvalid)
	}

	rt := newRouter(s, &Config{
		Title: c.Title, Mask: c.Mask, ReadOnly: c.ReadOnly, AllowResolve: c.AllowResolve,
		User:      func(r *http.Request) string { return hubCallerOf(r).name() },
		Authorize: func(r *http.Request, a Action, on Target) error { return hubCallerOf(r).authorize(access, a, on) },
	}, (*apiRoute).forwarded)
	n.SiteCalls.Grant.Store(&forward.Grant{Access: string(access), Serve: rt.serveHub})
	return nil
}

// serveHub implements [forward.Grant].
func (rt *router) serveHub(w http.ResponseWriter, r *http.Request, encodedCaller []byte, ask func([]byte) (bool, error)) (complete bool) {
	defer func() { // as in an HTTP server, a panic ends only its request
		if p := recover(); p != nil && p != any(http.ErrAbortHandler) {
			internals.Node(rt.live.sched).Logger().Error("forwarded request panicked", keyPanic, p, keyStack, string(debug.Stack()))
		}
	}()

	caller := &hubCaller{site: rt.live.sched, ask: ask}
	if json.Unmarshal(encodedCaller, caller) != nil {
		return false
	}
	if caller.Buffered {
		w = bufferedWriter{w}
	}
	r.RemoteAddr = caller.From
	rt.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), hubCallerContextKey{}, caller)))
	return true
}

// A hubCaller is the user of a forwarded request. Only the site can resolve the request's
// targets, and only the hub has the rules for them, so the site sends it questions.
// The JSON form is part of the protocol.
type hubCaller struct {
	User       string   `json:"user"`
	From       string   `json:"from"`
	Allowed    []Action `json:"allowed"`    // on the site as a whole
	Authorizes bool     `json:"authorizes"` // the hub has [Config.Authorize]
	Masks      bool     `json:"masks"`      // the hub has [Config.Mask]
	Buffered   bool     `json:"buffered"`   // see [apiRequest.buffered]

	Tenants []string `json:"tenants,omitempty"` // of the user's [Scope]; only from a standby
	Queues  []string `json:"queues,omitempty"`  // likewise

	site    *scheduler.Scheduler
	ask     func(question []byte) (bool, error)
	answers sync.Map // hubQuestion → bool; a bulk operation uses them after its request
}

// A hubQuestion asks whether the user may perform Action or, without one, see a field of a
// task's payload. The JSON form is part of the protocol.
type hubQuestion struct {
	Action Action `json:"action,omitzero"`
	On     Target `json:"on"`
	Field  string `json:"field,omitzero"`
}

type hubCallerContextKey struct{}

// hubCallerOf returns nil unless r was forwarded.
func hubCallerOf(r *http.Request) *hubCaller {
	caller, _ := r.Context().Value(hubCallerContextKey{}).(*hubCaller)
	return caller
}

func (c *hubCaller) name() string { return strings.TrimSuffix("hub:"+c.User, ":") }

func (c *hubCaller) authorize(access HubAccess, action Action, on Target) error {
	if action.isWrite() && access != HubOperate {
		return errors.New("the site grants its hub only reading; start it with --hub-access operate (in Go, console.HubOperate)")
	}
	allowed := slices.Contains(forwardedActions, action) && slices.Contains(c.Allowed, action)
	if allowed && c.Authorizes && on != (Target{}) {
		allowed = c.permits(hubQuestion{Action: action, On: c.withHubSchedule(on)})
	}
	if !allowed {
		return fmt.Errorf("the hub did not authorize %s", action)
	}
	return nil
}

// withHubSchedule names the hub's schedule in the target of a delegated run or its step.
// The copy has no schedule, and would escape the hub's rules about it. c may be nil.
func (c *hubCaller) withHubSchedule(on Target) Target {
	if c == nil || !c.Authorizes || on.Schedule != "" {
		return on
	}
	for id := store.RunID(on.Run); !id.IsZero(); {
		run, err := internals.Node(c.site).Runs.Find(id)
		if err != nil {
			break
		}
		if source := run.HubSource(); source != nil {
			on.Schedule = source.Schedule
			break
		}
		if run.Step == nil {
			break
		}
		id = run.Step.Parent
	}
	return on
}

// permits returns the hub's answer, or false if there is none.
func (c *hubCaller) permits(question hubQuestion) bool {
	if answer, ok := c.answers.Load(question); ok {
		return answer.(bool)
	}
	encoded, _ := json.Marshal(question) // encoding cannot fail
	answer, _ := c.ask(encoded)
	c.answers.Store(question, answer)
	return answer
}
