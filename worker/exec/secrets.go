package exec

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// A Secret returns a password or key. The worker calls it for each attempt, so the
// value can be rotated. It is not stored in inputs or the Raft log; see
// [Program].Secrets for how output is redacted.
type Secret func(ctx context.Context) (string, error)

// fetchSecrets resolves all secrets. That can be slow, so it returns the cause of
// ctx if the attempt was canceled meanwhile.
func fetchSecrets(ctx context.Context, secrets map[string]Secret) (map[string]string, error) {
	values := make(map[string]string, len(secrets))
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		value, err := secrets[name](ctx)
		if err != nil {
			return nil, fmt.Errorf("secret %q: %w", name, err)
		}
		values[name] = value
	}
	return values, context.Cause(ctx)
}

type redactor struct {
	forms   []string // what replace replaces
	replace *strings.Replacer
	wrapped multilineBase64SecretMatcher
	longest int // length of the longest encoded secret, allowing for line breaks
}

// minSecret is the shortest secret to redact. Shorter ones match by chance.
const minSecret = 6

func newRedactor(secrets map[string]string) *redactor {
	r := new(redactor)
	found := make(map[string]bool)
	for _, secret := range secrets {
		// Output is redacted by line, so also match each line of a multiline secret.
		for _, part := range append(strings.Split(secret, "\n"), secret) {
			if part = strings.TrimRight(part, "\r\n"); len(part) < minSecret {
				continue
			}
			for _, form := range escapedForms(part) {
				found[form] = true
			}
			r.wrapped = append(r.wrapped, base64Forms(part)...)
		}
	}

	slices.Sort(r.wrapped)
	r.wrapped = slices.Compact(r.wrapped)
	for _, form := range r.wrapped {
		found[form] = true
		r.longest = max(r.longest, 2*len(form))
	}

	// Prefer the longest match.
	r.forms = slices.SortedFunc(maps.Keys(found), func(a, b string) int { return len(b) - len(a) })
	var pairs []string
	for _, form := range r.forms {
		r.longest = max(r.longest, len(form))
		pairs = append(pairs, form, "***")
	}
	r.replace = strings.NewReplacer(pairs...)
	return r
}

// escapedForms returns a secret in its plain, URL and JSON forms.
func escapedForms(secret string) []string {
	// Go escapes more than JavaScript and Python, and PHP also escapes slashes.
	quoted := string(quote(secret))
	bare := strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&", `\\`, `\\`).Replace(quoted)
	return []string{secret, url.QueryEscape(secret), url.PathEscape(secret), quoted, bare, strings.ReplaceAll(bare, "/", `\/`)}
}

func base64Forms(secret string) (all []string) {
	// Inside a longer string, such as "user:password", a secret has three base64
	// alignments. Omit the edge characters, which depend on adjacent bytes.
	for before := range 3 {
		first, end := (before*8+5)/6, (before+len(secret))*8/6
		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			all = append(all, encoding.EncodeToString([]byte("\x00\x00"[:before] + secret))[first:end])
		}
	}
	return all
}

func (r *redactor) redact(s string) string { return r.replace.Replace(r.wrapped.redact(s)) }

// redactHeader returns a copy of header without the secrets in its values.
func (r *redactor) redactHeader(header http.Header) http.Header {
	header = header.Clone()
	for _, values := range header {
		for i := range values {
			values[i] = r.redact(values[i])
		}
	}
	return header
}
