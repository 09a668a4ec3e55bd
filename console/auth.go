package console

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

func (c *Config) hasCredentials() bool { return c.Password != "" || c.Token != "" }

// localOnly reports whether the console serves only local requests, because no
// password, token or Authorize function is set.
func (c *Config) localOnly() bool { return !c.hasCredentials() && c.Authorize == nil }

var errNoCredentials = fmt.Errorf("%w: the console has no credentials; set Password, Token or Authorize in console.Config, or AllowLocal for development", errForbidden)

func rejectWithoutCredentials(w http.ResponseWriter, _ *http.Request) {
	setSecurityHeaders(w.Header())
	toProblem(errNoCredentials).write(w)
}

// authenticate reports whether r has a valid password or token, or none is required.
func (c *Config) authenticate(r *http.Request) bool {
	if !c.hasCredentials() {
		return true
	}
	if _, password, ok := r.BasicAuth(); ok {
		return secretMatches(c.Password, password)
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.EqualFold(scheme, "Bearer") && secretMatches(c.Token, strings.TrimLeft(token, " "))
}

func (c *Config) challenge(h http.Header) {
	if c.Password != "" {
		h.Add("WWW-Authenticate", `Basic realm="Escapement", charset="UTF-8"`)
	}
	if c.Token != "" {
		h.Add("WWW-Authenticate", `Bearer realm="Escapement"`)
	}
}

// secretMatches reports whether given equals a non-empty secret. It compares
// digests, so that timing reveals neither the secret nor its length.
func secretMatches(secret, given string) bool {
	want, got := sha256.Sum256([]byte(secret)), sha256.Sum256([]byte(given))
	return secret != "" && subtle.ConstantTimeCompare(want[:], got[:]) == 1
}

// credentialUser returns the basic auth user name, or a placeholder if there is none.
// It is the default [Config.User] when a password or token is configured.
func credentialUser(r *http.Request) string {
	name, _, basic := r.BasicAuth()
	switch {
	case !basic:
		return "token"
	case name == "" || !isValidName(name):
		return "anonymous"
	}
	return name
}

// proxyHeaders, like any X-Forwarded-* header, show that a request came through a proxy.
var proxyHeaders = []string{"Forwarded", "Via", "X-Real-Ip", "True-Client-Ip", "Cf-Connecting-Ip"}

// checkLocal returns an error if r shows any sign of originating on another
// machine. A nil result proves nothing: a proxy on this machine can produce a
// request that is identical to a local one.
func checkLocal(r *http.Request) error {
	switch {
	case !isLoopback(r.RemoteAddr):
		return errors.New("the client is on another machine")
	case !isLoopback(r.Host): // also defeats DNS rebinding
		return errors.New("the Host header is not a loopback address")
	case r.ProtoMajor == 1 && r.ProtoMinor == 0: // a bare proxy_pass in nginx before 1.29.7; later versions leave no trace
		return errors.New("HTTP/1.0 indicates a proxy")
	}

	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded-") || slices.Contains(proxyHeaders, name) {
			return fmt.Errorf("the %.40s header indicates a proxy", name)
		}
	}
	if isInboundLink(r) {
		return nil
	}
	for _, name := range []string{"Origin", "Referer"} {
		for _, value := range r.Header.Values(name) {
			if u, err := url.Parse(value); err != nil || value != "" && !isLoopback(u.Host) {
				return fmt.Errorf("the %s header is not a URL with a loopback host", name)
			}
		}
	}
	return nil
}

// isInboundLink reports whether a browser is following a link from another site.
// [checkLocal] normally takes another site's Referer as a sign of a remote client, but
// a local user who clicks a link sends one too. Allowing that request is safe, because
// the linking site cannot read the response.
func isInboundLink(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site") // "none" if the user initiated the request
	return r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate" && (site == "cross-site" || site == "none")
}

func isLoopback(hostport string) bool {
	host := (&url.URL{Host: hostport}).Hostname()
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
