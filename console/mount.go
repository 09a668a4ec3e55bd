package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

const apiPrefix = "/api/v1/"

// splitMount splits a request path into the public mount path, which ends in a
// slash, and the rest, which starts with one.
//
// Unless it is configured, the mount path is the prefix that [http.StripPrefix]
// removed, followed by the segments that the router's pattern matched. It is never
// guessed from the path alone. That would make each route reachable under any prefix,
// and so bypass path-based rules in a proxy or middleware.
func (rt *router) splitMount(r *http.Request) (mount, rest string) {
	path := "/" + strings.TrimPrefix(r.URL.Path, "/")
	if configured := rt.config.Path; configured != "" {
		mount = "/" + strings.Trim(configured, "/") + "/"
		if mount == "//" {
			mount = "/"
		}
		if relative, ok := strings.CutPrefix(path+"/", mount); ok { // a proxy may have stripped it already
			path = "/" + strings.TrimSuffix(relative, "/")
			if strings.HasSuffix(r.URL.Path, "/") && !strings.HasSuffix(path, "/") {
				path += "/"
			}
		}
		return mount, path
	}

	stripped := strippedPrefix(r)
	if matchPattern(r.Pattern, stripped) != "" {
		return stripped + "/", path // StripPrefix ran after the router
	}
	if !strings.HasSuffix(r.Pattern, "/") && rt.isEndpoint(r) {
		return stripped + "/", path // a pattern such as "/api/*" exposes part of a console at the root
	}

	escaped := "/" + strings.TrimPrefix(r.URL.EscapedPath(), "/")
	matched := matchPattern(r.Pattern, escaped)
	rest, _ = url.PathUnescape(escaped[len(matched):]) // EscapedPath is always valid
	return stripped + matched + "/", cmp.Or(rest, "/")
}

// isEndpoint reports whether r's whole path names an asset or an API route.
func (rt *router) isEndpoint(r *http.Request) bool {
	if !strings.HasPrefix(r.URL.Path, apiPrefix) {
		return assets()[strings.TrimPrefix(r.URL.Path, "/")] != nil
	}
	_, pattern := rt.mux.Handler(r)
	return strings.Contains(pattern, apiPrefix)
}

// strippedPrefix returns the URL-escaped prefix that middleware removed from r's
// path, without a trailing slash.
func strippedPrefix(r *http.Request) string {
	original, err := url.ParseRequestURI(r.RequestURI)
	if err != nil {
		return ""
	}
	prefix, ok := strings.CutSuffix(original.EscapedPath(), r.URL.EscapedPath())
	if !ok {
		return ""
	}
	return strings.TrimSuffix(prefix, "/")
}

// matchPattern returns the leading segments of a URL-escaped path that a route
// pattern matches before its trailing wildcard, or "" if it does not match. It reads
// the patterns that [http.ServeMux], chi and echo v5 store in [http.Request.Pattern]:
//
//	GET example.com/admin/jobs/
//	/{org}/jobs/{rest...}
//	/:org/jobs/*
func matchPattern(pattern, path string) string {
	_, pattern, _ = strings.Cut(pattern, "/") // drop the method and host
	end := 0
	for want := range strings.SplitSeq(strings.TrimSuffix(pattern, "*"), "/") {
		if want == "" || want == "{$}" || strings.HasSuffix(want, "...}") {
			break
		}
		segment, _, _ := strings.Cut(strings.TrimPrefix(path[end:], "/"), "/")
		text, _ := url.PathUnescape(segment)
		isParameter := strings.ContainsAny(want, "{:")
		if segment == "" || !isParameter && want != text && want != segment {
			return ""
		}
		end += 1 + len(segment)
	}
	return path[:end]
}

// notFound reports an unknown API route. If the path has a prefix that the console
// does not expect, the client's URL or the mount path is wrong. That response is plain
// text, since a client would take a 404 problem document for a missing resource.
func notFound(w http.ResponseWriter, r *http.Request) {
	err := fmt.Errorf("%w: %s %s", errNoRoute, r.Method, r.URL.Path)
	if strings.HasPrefix(r.URL.Path, apiPrefix) {
		toProblem(err).write(w)
		return
	}
	err = fmt.Errorf("%w; the API is under %sapi/v1/; if the console is mounted at another path, set Path in console.Config", err, mountPath(r))
	if strings.HasPrefix(r.URL.Path, "/api/") { // possibly another version of the API
		toProblem(err).write(w)
		return
	}
	http.Error(w, err.Error(), http.StatusNotFound)
}

// escapedSuffix returns the end of the URL-escaped path raw whose unescaped form
// equals rest, or "" if there is none. Escaping rest again would not work, because
// a slash within a name (%2F) would become a path separator.
func escapedSuffix(raw, rest string) string {
	for i := range raw {
		if raw[i] == '/' {
			if text, err := url.PathUnescape(raw[i:]); err == nil && text == rest {
				return raw[i:]
			}
		}
	}
	return ""
}

type mountPathContextKey struct{}

func mountPath(r *http.Request) string {
	mount, _ := r.Context().Value(mountPathContextKey{}).(string)
	return mount
}
