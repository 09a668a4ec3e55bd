package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/site/forward"
)

// A standby relays API requests to the owner of the data directory as a hub does to a site.
// The owner executes them, and the standby's [Config] makes every decision about access.

const relayRetryInterval = 20 * time.Millisecond

var unrelayedRoutes = []string{
	"GET health", "GET settings", // describe this process
	"GET export", "POST purge", "POST tenants/{name}/erase", // could outlast the owner, like bulk operations and backups
	"DELETE calendars/{name}", // the takeover may need it
}

func (r *apiRoute) pattern() string { return r.method + " " + r.path }

func (r *apiRoute) relayed() bool {
	return r.action != Bulk && r.action != Backup && !slices.Contains(unrelayedRoutes, r.pattern())
}

// serveStandbys lets s execute relayed requests while it owns a data directory's socket.
func serveStandbys(s *scheduler.Scheduler, title string) {
	api := sync.OnceValue(func() *router {
		return newRouter(s, &Config{
			Title: title, AllowDelete: true, AllowResolve: true, Authorize: askStandby,
			User:  func(r *http.Request) string { return hubCallerOf(r).User },
			Scope: func(r *http.Request) Scope { return Scope{hubCallerOf(r).Tenants, hubCallerOf(r).Queues} },
		}, (*apiRoute).relayed)
	})
	internals.Node(s).OfferStandbyAPI(&forward.Grant{
		Serve: func(w http.ResponseWriter, r *http.Request, caller []byte, ask func([]byte) (bool, error)) bool {
			return api().serveHub(w, r, caller, ask)
		},
	})
}

func askStandby(r *http.Request, action Action, on Target) error {
	question, _ := json.Marshal(hubQuestion{Action: action, On: on}) // encoding cannot fail
	if allowed, _ := hubCallerOf(r).ask(question); !allowed {
		return fmt.Errorf("the standby did not authorize %s", action)
	}
	return nil
}

// relay serves q from the owner. After an error, nothing has been written.
func (rt *router) relay(q *apiRequest, owner node.StandbyLink) error {
	if err := rt.admission.checkWrite(q); err != nil {
		return err
	}
	body, err := io.ReadAll(q.http.Body)
	if err != nil {
		return bodyError(err)
	}
	ctx := q.ctx()
	if q.route.streams() {
		watched, cancel := rt.live.logs.shutdown.watch(q.http)
		defer cancel()
		ctx = watched
	}

	r := &relayedRequest{rt: rt, q: q, owner: owner, body: body}
	if _, ok := r.holdWhile(ctx, r.wouldBeReverted); !ok {
		return deployProblem()
	}
	err = r.send(ctx)
	if err == nil && r.rejectedWith(scheduler.ErrUnknownTask) {
		if err = owner.IntroduceTasks(ctx); err == nil {
			err = r.send(ctx)
		}
	}
	if err == nil {
		err = r.preserve(ctx)
	}

	switch {
	case err != nil:
	case r.rejectedWith(errNoRoute): // the owner is of an earlier release
		return deployProblem()
	case r.rejectedWith(errForbidden) && r.denial != nil: // the owner has recorded it, but lacks the reason
		toProblem(r.denial).write(q.w)
		return nil
	}
	return r.response.finish(err)
}

type relayedRequest struct {
	rt    *router
	q     *apiRequest
	owner node.StandbyLink
	body  []byte

	// Of the last try.
	response *siteResponse
	denial   error
}

// send tries until an owner responds. It never repeats a write that may have been executed.
func (r *relayedRequest) send(ctx context.Context) error {
	for {
		r.response, r.denial = &siteResponse{q: r.q}, nil
		call := &forward.Call{Request: r.describe(), Body: r.body, Answer: r.answer, Begin: r.response.begin, Write: r.response.write}
		switch err := r.owner.Relay(ctx, call); {
		case errors.Is(err, forward.ErrDenied):
			return deployProblem()
		case err != nil && call.Fetched && r.q.route.action.isWrite():
			return fmt.Errorf("%w: the owner of the data directory did not respond", scheduler.ErrOutcomeUnknown)
		case !errors.Is(err, forward.ErrOffline) || r.response.stream != nil:
			return err
		}
		if !clock.Sleep(ctx, relayRetryInterval) {
			return deployProblem()
		}
	}
}

func (r *relayedRequest) describe() forward.Request {
	q, header := r.q, make(http.Header)
	copyHeaders(header, q.http.Header, forwardedHeaders...)
	caller, _ := json.Marshal(&hubCaller{ // encoding cannot fail
		User: q.user, From: q.clientHost, Buffered: q.buffered(), Masks: r.rt.config.Mask != nil, Tenants: q.scope.Tenants, Queues: q.scope.Queues,
	})
	return forward.Request{Method: q.route.method, URI: q.http.URL.RequestURI(), Header: header, Timeout: q.maxWait(), Caller: caller}
}

func (r *relayedRequest) answer(encoded []byte) bool {
	var question hubQuestion
	if err := json.Unmarshal(encoded, &question); err != nil || question.Action == "" {
		return r.rt.answerSite(r.q, encoded)
	}
	r.denial = r.q.authorize(question.Action, question.On)
	return r.denial == nil
}

func (r *relayedRequest) rejectedWith(target error) bool {
	if r.response.head.Status < http.StatusBadRequest {
		return false
	}
	p := new(Problem)
	err := json.Unmarshal(r.response.document, p)
	return err == nil && errors.Is(p, target)
}
