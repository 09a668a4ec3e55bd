package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/site/forward"
)

// siteParam is the query parameter that addresses a request to one of the hub's sites.
const siteParam = "site"

// forwardedHeaders are the request headers that a site receives. Credentials are not among them.
var forwardedHeaders = slices.Concat(singleHeaders, []string{"Content-Type", "If-None-Match", "Escapement-Consistency"})

var errNotForwarded = fmt.Errorf("%w: a hub does not forward this operation; perform it at the site", errForbidden)

// forward serves q from the site that it names. After an error, nothing has been written.
func (rt *router) forward(q *apiRequest) error {
	header := make(http.Header)
	copyHeaders(header, q.http.Header, forwardedHeaders...)
	q.http.Header.Del("Escapement-Index") // a position in the site's log
	if err := rt.admitForwarded(q); err != nil {
		return err
	}
	body, err := io.ReadAll(q.http.Body)
	if err != nil {
		return bodyError(err)
	}

	response := &siteResponse{q: q}
	call := &forward.Call{
		Request: forward.Request{Method: q.route.method, URI: q.http.URL.RequestURI(), Header: header, Timeout: q.maxWait(), Caller: rt.describeCaller(q)},
		Body:    body, Begin: response.begin, Write: response.write,
		Answer: func(question []byte) bool { return rt.answerSite(q, question) },
	}
	ctx := q.ctx()
	if q.route.streams() {
		watched, cancel := rt.live.logs.shutdown.watch(q.http)
		defer cancel()
		ctx = watched
	}

	err = response.finish(internals.Node(rt.live.sched).SiteCalls.Do(ctx, q.target.Site, call))
	switch {
	case err == nil:
	case errors.Is(err, forward.ErrDenied):
		err = fmt.Errorf("%w: %v; start it with --hub-access (in Go, console.GrantHub)", errForbidden, err)
	case call.Fetched && q.route.action.isWrite():
		err = fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	return internals.Error(err, "site %q", q.target.Site)
}

// admitForwarded sets the site in q's target, and checks that the user may send q there.
func (rt *router) admitForwarded(q *apiRequest) (err error) {
	if q.target.Site, err = q.takeParam(siteParam); err != nil {
		return err
	}
	switch {
	case q.target.Site == "" || !isValidName(q.target.Site):
		return invalid("parameter %q must be the name of a site, got %.40q", siteParam, q.target.Site)
	case !q.route.forwarded():
		return errNotForwarded
	case !q.scope.unrestricted():
		return fmt.Errorf("%w: a request to a site requires access to all tenants and queues", errForbidden)
	}
	if err := rt.admission.check(q); err != nil {
		return err
	}
	return q.authorize(q.route.action, q.target)
}

// describeCaller returns the encoded [hubCaller] of q.
func (rt *router) describeCaller(q *apiRequest) []byte {
	caller := hubCaller{User: q.user, From: q.clientHost, Buffered: q.buffered(), Authorizes: rt.config.Authorize != nil, Masks: rt.config.Mask != nil}
	for _, action := range forwardedActions {
		if q.authorize(action, q.target) == nil {
			caller.Allowed = append(caller.Allowed, action)
		}
	}
	encoded, _ := json.Marshal(&caller) // encoding cannot fail
	return encoded
}

// answerSite decides an encoded [hubQuestion] for the user of q.
func (rt *router) answerSite(q *apiRequest, encoded []byte) bool {
	var question hubQuestion
	if json.Unmarshal(encoded, &question) != nil {
		return false
	}
	if question.Action == "" {
		return rt.config.Mask == nil || !rt.config.Mask(question.On.Task, question.Field)
	}
	question.On.Site = q.target.Site
	return q.authorize(question.Action, question.On) == nil
}

func copyHeaders(to, from http.Header, names ...string) {
	for _, name := range names {
		for _, value := range from.Values(name) {
			to.Add(name, value)
		}
	}
}
