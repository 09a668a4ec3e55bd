package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/httpbind"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

type apiRequest struct {
	http       *http.Request
	untimed    *http.Request // without the request timeout
	w          http.ResponseWriter
	route      apiRoute
	user       string
	clientHost string // network address
	scope      Scope
	target     Target // set once the input is resolved

	status   int    // 0 means 200, or 204 without a body
	location string // of the created resource, relative to api/v1
	version  string // resource version for the ETag, if any

	stream  *streamResponse // if set, replaces an output that is too large to hold
	spooled []*spooledList  // replace fields of the output
	scan    *backgroundScan // set if the request is served in the background

	budget        *cacheRefreshBudget
	started       time.Time
	cacheWait     time.Duration // replaces maxCacheWait, if set
	partial       bool          // some statistics are still loading
	authorize     func(Action, Target) error
	authorizeLive func(Action, Target) error // in a historical view, authorizes against the present
	acquireSearch func() error               // blocks until the user may start a text search
	searchKind    searchKind                 // of the search that acquireSearch admits
	cleanups      []func()

	redact   *redactor
	payloads func(*scheduler.Run) (input, result json.RawMessage) // see [redactor.payloadReader]
}

func (q *apiRequest) ctx() context.Context { return q.http.Context() }

// anonymousRequest wraps a request that was denied before routing, so that the
// denial can be logged.
func anonymousRequest(r *http.Request) *apiRequest {
	return &apiRequest{http: r, route: apiRoute{action: Read}, clientHost: remoteHost(r)}
}

func remoteHost(r *http.Request) string {
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		return host
	}
	return r.RemoteAddr
}

func (q *apiRequest) withAuthor(ctx context.Context, note string) context.Context {
	return replica.WithAuthor(ctx, q.user, note, q.clientHost)
}

// callerKey identifies the caller for rate limiting.
func (q *apiRequest) callerKey() string { return cmp.Or(q.user, q.clientHost) }

// respond writes a handler's output. The ETag is the resource version, if any,
// followed by a hash of the body.
func (q *apiRequest) respond(out any) {
	if q.stream != nil {
		out = q.stream
	}
	if _, empty := out.(noContent); empty {
		q.w.WriteHeader(http.StatusNoContent)
		return
	}
	if s, ok := out.(*streamResponse); ok {
		s.send(q)
		return
	}
	body, err := encodeBody(out, q.spooled)
	if err != nil {
		toProblem(fmt.Errorf("encode response: %w", err)).write(q.w)
		return
	}

	h := q.w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "private, no-cache")
	tag := `"` + q.version + "." + base64.RawURLEncoding.EncodeToString(body.hash()[:9]) + `"`
	h.Set("ETag", tag)
	if q.http.Method == http.MethodGet && strings.Contains(q.http.Header.Get("If-None-Match"), tag) {
		q.w.WriteHeader(http.StatusNotModified)
		return
	}
	if q.location != "" {
		h.Set("Location", mountPath(q.http)+"api/v1/"+q.location)
	}
	if q.status != 0 {
		q.w.WriteHeader(q.status)
	}
	_ = body.write(q.w) // the client may have disconnected
}

// matchesVersion reports whether the If-Match header allows a write to a resource
// with the given version. The header must be absent, "*", the version itself, or an
// ETag of that version.
func (q *apiRequest) matchesVersion(version string) bool {
	expected := q.ifMatch()
	return expected == "" || expected == "*" || expected == version
}

// ifMatch returns the resource version from the ETag in the If-Match header.
func (q *apiRequest) ifMatch() string {
	header := strings.TrimPrefix(q.http.Header.Get("If-Match"), "W/") // compressing proxies weaken ETags
	version, _, _ := strings.Cut(strings.Trim(header, `"`), ".")
	return version
}

// takeParam removes a query parameter from the request and returns its value.
func (q *apiRequest) takeParam(name string) (string, error) {
	query, err := httpbind.ParseQuery(q.http.URL.RawQuery)
	if err != nil {
		return "", &invalidRequestError{err}
	}
	value, err := httpbind.Single(name, query[name])
	if err != nil {
		return "", invalid("parameter %w", err)
	}
	if query.Has(name) {
		query.Del(name)
		u := *q.http.URL
		u.RawQuery = query.Encode()
		q.http.URL = &u
	}
	return value, nil
}

// fillRequiredLists replaces the nil slices among a response's required fields with
// empty ones. They would be encoded as null, and the OpenAPI document promises arrays.
func fillRequiredLists(response any) {
	v := reflect.ValueOf(response).Elem()
	if v.Kind() != reflect.Struct {
		return
	}
	for f, list := range v.Fields() {
		isList := f.Type.Kind() == reflect.Slice && f.Type != reflect.TypeFor[json.RawMessage]()
		if isList && list.IsNil() && f.IsExported() && !strings.Contains(f.Tag.Get("json"), ",omit") {
			list.Set(reflect.MakeSlice(f.Type, 0, 0))
		}
	}
}

// encodeJSON marshals v without HTML escaping; responses are never parsed as HTML.
func encodeJSON(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return b.Bytes(), err
}
