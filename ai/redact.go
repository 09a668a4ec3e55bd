package ai

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/escapement-go/scheduler/ai/internal/secret"
)

// redactor removes secrets and invisible characters from untrusted text, such as
// errors and logs, before it reaches a user or model.
type redactor struct {
	custom func(string) string // may be nil
}

var secrets = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]+-----.*?(-----END [A-Z ]+-----|$)` + // keys and certificates
	`|(?i:\b(bearer|basic)\s+[\w.~+/=-]{8,})` +
	`|` + secret.MentionPattern + `(?i:["']?\s*[=:]\s*["']?((bearer|basic)\s+)?[^\s"',;&]+)` +
	`|\b(sk|pk|ghp|gho|github_pat|xox[bp])[-_][A-Za-z0-9_-]{16,}|\b(AKIA|AIza)[A-Za-z0-9_-]{16,}` + // tokens of well-known services
	`|://[^\s/@:]+:[^\s/@]+@` + // URL passwords
	`|\beyJ[\w-]+\.[\w-]+\.[\w-]+` + // JSON Web Tokens
	`|` + emailAddress.String())

var emailAddress = regexp.MustCompile(`([\w.+-]+)@[\w-]+(\.[\w-]+)+`)

// keyLine matches a full line of a PEM or OpenSSH key. Logs are read line by line, and
// errors hold only the end of stderr, so the key's header may be missing.
var keyLine = regexp.MustCompile(`(?m)^[A-Za-z0-9+/=]{64}([A-Za-z0-9+/=]{6})?$`)

const redacted = "[hidden]"

func (rd *redactor) clean(text string) string {
	text = strings.Map(func(r rune) rune {
		if isInvisible(r) {
			return -1
		}
		return r
	}, text)
	text = secrets.ReplaceAllString(text, redacted)
	text = keyLine.ReplaceAllStringFunc(text, func(line string) string {
		if line == strings.ToLower(line) { // a checksum or path
			return line
		}
		return redacted
	})
	if rd.custom != nil {
		text = rd.custom(text)
	}
	return text
}

// author hides the domain of an operator's email address. The rest survives
// [redactor.clean], and still identifies who made a change.
func (rd *redactor) author(name string) string {
	if rd.custom != nil {
		name = rd.custom(name) // while it can recognize the address
	}
	return emailAddress.ReplaceAllString(name, "${1}@"+redacted)
}

// excerpt redacts text and truncates it to at most limit bytes of whole characters.
// It redacts first, because a truncated secret may no longer match its pattern.
func (rd *redactor) excerpt(text string, limit int) string {
	return truncateText(rd.clean(text), limit)
}

func truncateText(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// summarizeError returns the redacted first line of an error, followed by its detail.
func (rd *redactor) summarizeError(text string) string {
	first, detail := rd.splitError(text)
	if detail == "" {
		return first
	}
	return first + " (" + detail + ")"
}

// splitError redacts an error, and returns its first line and its last few others on one
// line. A command's first line has only the last of its stderr, which rarely is the cause.
func (rd *redactor) splitError(text string) (first, detail string) {
	const maxLines, maxLineBytes = 5, 160
	text, _, _ = strings.Cut(rd.clean(text), "\ngoroutine ") // a stack ends with the scheduler's frames
	first, rest, _ := strings.Cut(text, "\n")

	var lines []string
	for line := range strings.Lines(rest) {
		line = strings.TrimSpace(line)
		if !strings.HasSuffix(first, line) {
			lines = append(lines, truncateText(line, maxLineBytes))
		}
	}
	lines = slices.Compact(lines)
	return first, strings.Join(lines[max(len(lines)-maxLines, 0):], " | ")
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

// payloadFields are the fields of tool results that hold an application's own data.
var payloadFields = []string{"input", "result", "published", "value", "meta"}

// cleanAll redacts every string in a decoded JSON value, in place.
func (rd *redactor) cleanAll(v any) any { return rd.cleanValue(v, false) }

func (rd *redactor) cleanValue(v any, inPayload bool) any {
	switch v := v.(type) {
	case string:
		return rd.clean(v)
	case []any:
		for i := range v {
			v[i] = rd.cleanValue(v[i], inPayload)
		}
	case map[string]any:
		for name, value := range v {
			_, isText := value.(string)
			isConcurrencyKey := name == "key" && !inPayload
			if isText && !isConcurrencyKey && secret.IsField(name) {
				v[name] = redacted
				continue
			}
			v[name] = rd.cleanValue(value, inPayload || slices.Contains(payloadFields, name))
		}
	}
	return v
}
