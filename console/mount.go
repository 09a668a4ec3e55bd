package console

import (
	"net/http"
	"net/url"
	"strings"
)

// splitMount splits a request path into the public mount path, which ends in a
// slash, and the rest, which starts with one.
//
// The handler may be mounted with a mux pattern, with [http.StripPrefix], or both.
// A stripped prefix is recovered from RequestURI.
func splitMount(r *http.Request, configured string) (mount, rest string) {
	path := "/" + strings.TrimPrefix(r.URL.Path, "/")
	if configured != "" {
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

	stripped := ""
	if original, err := url.ParseRequestURI(r.RequestURI); err == nil && strings.HasSuffix(original.Path, path) {
		stripped = strings.TrimSuffix(original.Path, path)
	}

	// Drop the optional method and host from "GET example.com/admin/jobs/".
	pattern := r.Pattern[max(0, strings.Index(r.Pattern, "/")):]
	if strings.HasSuffix(pattern, "/") && strings.HasPrefix(path, pattern) {
		return stripped + pattern, path[len(pattern)-1:]
	}
	return stripped + "/", path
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
