package console

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"mime"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// request is one call: who asks, what they may see, and how it is answered.
type request struct {
	http  *http.Request
	w     http.ResponseWriter
	route route
	user  string
	from  string // network address
	scope Scope
	on    Target // what it is about, once that is known

	status   int    // 0: 200, or 204 without an output
	location string // of what was made, below api/v1
	version  string // of the thing that is answered, for If-Match; "" if it has none

	thrift    *thrift
	began     time.Time
	partial   bool // the answer goes without figures that are not known yet
	authorize func(Action, Target) error
	present   func(Action, Target) error // the same about the present, for a question about the past
	search    func() error               // waits until it may look for a text
	ends      []func()

	inputs func(*scheduler.Run) (input, result json.RawMessage) // see inputsFor
}

// ctx returns the context of the call, which ends when nobody waits for the answer any more.
func (q *request) ctx() context.Context { return q.http.Context() }

// longest is how long a call may take, except for streams.
const longest = 30 * time.Second

// begin makes the call of a request. end ends it.
func (a *api) begin(route route, w http.ResponseWriter, r *http.Request) (q *request, end func()) {
	limit := longest
	if route.streams() {
		limit = math.MaxInt64
	}
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	q = &request{w: w, route: route, thrift: &a.thrift, began: time.Now(), from: remoteHost(r)}

	if a.config.User != nil {
		q.user = a.config.User(r)
		ctx = q.by(ctx, "")
	}
	if a.config.Scope != nil {
		q.scope = a.config.Scope(r)
	}

	r = r.WithContext(ctx)
	r.Body = http.MaxBytesReader(w, r.Body, maxBody)
	q.http = r
	q.authorize = func(action Action, on Target) error { return a.authorize(r, action, on) }
	q.inputs = a.inputsFor(r)
	q.search = func() error { return a.search(q) } //nolint:contextcheck // the call has it

	return q, func() {
		for _, end := range q.ends {
			end()
		}
		cancel()
	}
}

// anonymousRequest describes a request that was denied before reaching a route.
func anonymousRequest(r *http.Request) *request {
	return &request{http: r, route: route{action: Read}, from: remoteHost(r)}
}

func remoteHost(r *http.Request) string {
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		return host
	}
	return r.RemoteAddr
}

// by says who changes something, and why.
func (q *request) by(ctx context.Context, note string) context.Context {
	return behind.By(ctx, q.user, note, q.from)
}

// who is the one that bounds are for: the user, or the address of somebody whom nobody knows.
func (q *request) who() string { return cmp.Or(q.user, q.from) }

// search waits for the caller's turn to look for a text. It ends with the call.
func (a *api) search(q *request) error {
	if len(q.ends) > 0 {
		return nil // it is the caller's turn
	}
	end, err := a.bounds.search(q.ctx(), q.who())
	if err == nil {
		q.ends = append(q.ends, end)
	}
	return err
}

// check judges what holds for a route whatever it is about. What it is about is judged once that is read: see serve.
func (a *api) check(q *request) error {
	if q.route.method != http.MethodGet {
		if err := a.foreign.Check(q.http); err != nil {
			return fmt.Errorf("%w: %w", errOrigin, err)
		}
		media, _, _ := mime.ParseMediaType(q.http.Header.Get("Content-Type"))
		if media != "application/json" && (q.http.ContentLength != 0 || media != "") {
			return errMedia
		}
		if q.route.action.changes() {
			if a.config.ReadOnly {
				return errReadOnly
			}
			if q.route.action != Enqueue { // programs ask for as many runs as there is work
				if err := a.bounds.change(q.who()); err != nil {
					return err
				}
			}
		}
	}
	return a.catchUp(q.http)
}

// catchUp waits until this node has the log entry that the client has already seen the effect of at another node, for two
// seconds at most. So behind a load balancer nobody sees an older state after a newer one.
func (a *api) catchUp(r *http.Request) error {
	text := r.Header.Get("Escapement-Index")
	if text == "" {
		return nil
	}
	seen, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return invalid("read the header Escapement-Index: %w", err)
	}

	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for range 200 {
		if a.s.Health(r.Context()).Applied >= seen {
			break
		}
		select {
		case <-tick.C:
		case <-r.Context().Done():
			return context.Cause(r.Context())
		}
	}
	return nil
}

// admit reads the input of a call into in, and asks whether the call is allowed for what the input names.
func (a *api) admit(q *request, in any) error {
	q.w.Header().Set("Escapement-Index", strconv.FormatUint(a.s.Health(q.ctx()).Applied, 10))
	if err := bind(q.http, in); err != nil {
		return err
	}

	if v, ok := in.(validator); ok {
		if err := v.validate(); err != nil {
			return err
		}
	}

	var on Target
	var missing error
	if about, ok := in.(interface {
		target(*api, *request) (Target, error)
	}); ok {
		on, missing = about.target(a, q)
	}
	q.on = on
	// Who may not see a thing does not learn either whether it is there.
	if err := q.authorize(q.route.action, on); err != nil {
		return err
	}
	if missing != nil {
		return missing
	}
	return a.checkPreconditions(q, in)
}

// answer writes the output of a call. Its ETag is a hash of the answer, behind the version of the thing if it has one: what
// has not changed is not sent again.
func (q *request) answer(out any) {
	if _, empty := out.(none); empty {
		q.w.WriteHeader(http.StatusNoContent)
		return
	}
	if s, ok := out.(*stream); ok {
		s.send(q)
		return
	}
	body, err := encode(out)
	if err != nil {
		problemOf(fmt.Errorf("write the answer: %w", err)).write(q.w)
		return
	}

	h := q.w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "private, no-cache")
	sum := sha256.Sum256(body)
	tag := `"` + q.version + "." + base64.RawURLEncoding.EncodeToString(sum[:9]) + `"`
	h.Set("ETag", tag)
	if q.http.Method == http.MethodGet && strings.Contains(q.http.Header.Get("If-None-Match"), tag) {
		q.w.WriteHeader(http.StatusNotModified)
		return
	}
	if q.location != "" {
		h.Set("Location", mounted(q.http)+"api/v1/"+q.location)
	}
	if q.status != 0 {
		q.w.WriteHeader(q.status)
	}
	_, _ = bytes.NewReader(body).WriteTo(q.w) // who does not read the answer any more gets none
}

// matches reports whether the header If-Match has a version, or is not there. It has a number or the ETag of an answer.
func (q *request) matches(version string) bool {
	read := q.ifMatch()
	return read == "" || read == "*" || read == version
}

// ifMatch returns the version in the header If-Match.
func (q *request) ifMatch() string {
	header := strings.TrimPrefix(q.http.Header.Get("If-Match"), "W/") // of a proxy that has compressed the answer
	version, _, _ := strings.Cut(strings.Trim(header, `"`), ".")
	return version
}

// matches checks that the client has read the version of a schedule that is there.
func (a *api) matches(q *request, s *scheduler.Schedule) error {
	if q.matches(strconv.Itoa(s.Version)) {
		return nil
	}

	p := problemOf(fmt.Errorf("%w: version %d is there now", errChanged, s.Version))
	p.Version = s.Version
	read, _ := strconv.Atoi(q.ifMatch())
	all, _ := a.versions(q, schedulePath{ID: s.ID, found: *s}) // the refusal stands without them
	for _, v := range all.Versions {
		if v.Version == s.Version {
			p.By = v.Author
		}
		if read > 0 && v.Version > read && v.Version <= s.Version {
			p.Changes = append(v.Changes, p.Changes...) // the oldest first
		}
	}
	return p
}
