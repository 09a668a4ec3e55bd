package ai

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// redactor removes secrets and invisible characters from untrusted text, such as
// errors and logs, before it reaches a user or model.
type redactor struct {
	custom func(string) string // may be nil
}

var secrets = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]+-----.*?(-----END [A-Z ]+-----|$)` + // keys and certificates
	`|(?i:\b(bearer|basic)\s+[\w.~+/=-]{8,})` +
	`|(?i:[\w-]*(password|passwd|secret|token|api[_-]?key|authorization|credential)[\w-]*["']?\s*[=:]\s*["']?((bearer|basic)\s+)?[^\s"',;&]+)` +
	`|\b(sk|pk|ghp|gho|github_pat|xox[bp])[-_][A-Za-z0-9_-]{16,}|\b(AKIA|AIza)[A-Za-z0-9_-]{16,}` + // tokens of well-known services
	`|://[^\s/@:]+:[^\s/@]+@` + // URL passwords
	`|\beyJ[\w-]+\.[\w-]+\.[\w-]+` + // JSON Web Tokens
	`|[\w.+-]+@[\w-]+(\.[\w-]+)+`) // email addresses

const redacted = "[hidden]"

func (rd *redactor) clean(text string) string {
	text = strings.Map(func(r rune) rune {
		if isInvisible(r) {
			return -1
		}
		return r
	}, text)
	text = secrets.ReplaceAllString(text, redacted)
	if rd.custom != nil {
		text = rd.custom(text)
	}
	return text
}

// excerpt redacts text and truncates it to at most limit bytes of whole characters.
// It redacts first, because a truncated secret may no longer match its pattern.
func (rd *redactor) excerpt(text string, limit int) string {
	text = rd.clean(text)
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

func isInvisible(r rune) bool {
	return unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.In(r, unicode.Cf, unicode.Co) || r == unicode.ReplacementChar
}

func escapeInvisible(text string) string {
	var b strings.Builder
	for _, r := range text {
		if isInvisible(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isSecretField(name string) bool {
	name = strings.ToLower(name)
	words := []string{"password", "passwd", "secret", "token", "api_key", "apikey", "authorization", "credential"}
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
}

// cleanAll redacts every string in a decoded JSON value, in place.
func (rd *redactor) cleanAll(v any) any {
	switch v := v.(type) {
	case string:
		return rd.clean(v)
	case []any:
		for i := range v {
			v[i] = rd.cleanAll(v[i])
		}
	case map[string]any:
		for name, value := range v {
			if _, text := value.(string); text && isSecretField(name) {
				v[name] = redacted
				continue
			}
			v[name] = rd.cleanAll(value)
		}
	}
	return v
}
