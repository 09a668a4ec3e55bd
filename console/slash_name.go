package console

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// slashStandIn replaces the name "/" while a request passes through [http.ServeMux], whose
// wildcards take that segment for a trailing slash even if it is escaped.
const slashStandIn = "\x00"

// originalURLContextKey holds the URL of a request from before hideSlashNames changed it.
type originalURLContextKey struct{}

// hideSlashNames returns r with slashStandIn in each segment of an API path that is "%2F".
func hideSlashNames(r *http.Request) *http.Request {
	if !strings.HasPrefix(r.URL.RawPath, apiPrefix) {
		return r
	}
	segments, found := strings.Split(r.URL.RawPath, "/"), false
	for i, segment := range segments {
		if strings.EqualFold(segment, "%2F") {
			segments[i], found = url.PathEscape(slashStandIn), true
		}
	}
	if !found {
		return r
	}

	hidden := r.Clone(context.WithValue(r.Context(), originalURLContextKey{}, r.URL))
	hidden.URL.RawPath = strings.Join(segments, "/")
	hidden.URL.Path, _ = url.PathUnescape(hidden.URL.RawPath) // RawPath is always valid
	return hidden
}

// restoreSlashNames reverts hideSlashNames in a request that has matched the route.
func restoreSlashNames(r *http.Request, route *apiRoute) {
	original, ok := r.Context().Value(originalURLContextKey{}).(*url.URL)
	if !ok {
		return
	}
	r.URL = original
	for segment := range strings.SplitSeq(route.path, "/") {
		if name := strings.Trim(segment, "{}"); r.PathValue(name) == slashStandIn {
			r.SetPathValue(name, "/")
		}
	}
}
