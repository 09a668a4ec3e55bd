package exec

import (
	"bytes"
	"strings"
)

// A multilineBase64SecretMatcher finds the base64 forms of secrets across line breaks,
// which base64(1), PEM and MIME insert. The breaks may be indented, JSON-escaped or
// replaced with spaces by a shell.
type multilineBase64SecretMatcher []string

// minWrapWidth is how many base64 characters must end an output line for redaction to
// suspect a secret that continues on the next line. Other lines need no buffering.
const minWrapWidth = 16

// redact replaces each fragment of a line-wrapped secret with *** and preserves the
// separators. It returns s unchanged if no secret in it is wrapped.
func (m multilineBase64SecretMatcher) redact(s string) string {
	if len(m) == 0 {
		return s
	}

	joined := stripSeparators(s)
	var secret []bool // indexed like joined
	wrapped := false
	for _, form := range m {
		count := strings.Count(joined, form)
		if count == 0 {
			continue
		}
		wrapped = wrapped || count != strings.Count(s, form)
		if secret == nil {
			secret = make([]bool, len(joined))
		}
		for at := 0; count > 0; count-- {
			at += strings.Index(joined[at:], form)
			for end := at + len(form); at < end; at++ {
				secret[at] = true
			}
		}
	}
	if !wrapped {
		return s
	}
	return maskFragments(s, secret)
}

// mayContinue reports whether text ends with the beginning of a base64-encoded
// secret that may continue on the next line. Only the last window bytes are searched.
func (m multilineBase64SecretMatcher) mayContinue(text []byte, window int) bool {
	text = bytes.TrimSuffix(text, []byte("\r"))
	if len(m) == 0 || len(text) < minWrapWidth || bytes.ContainsFunc(text[len(text)-minWrapWidth:], notBase64) {
		return false
	}

	joined := stripSeparators(string(text[max(len(text)-window, 0):]))
	for _, form := range m {
		for n := 1; n < len(form) && n <= len(joined); n++ {
			if strings.HasSuffix(joined, form[:n]) {
				return true
			}
		}
	}
	return false
}

// maskFragments hides a secret that is split into pieces, for example by line wrapping.
// It replaces each piece in s with *** and keeps the separators, such as line breaks.
// secret has one entry per non-separator byte of s, which is true if the byte is secret.
func maskFragments(s string, secret []bool) string {
	var out strings.Builder
	for masking := false; s != ""; {
		if n := separatorLen(s); n > 0 {
			out.WriteString(s[:n])
			s, masking = s[n:], false
			continue
		}
		if !secret[0] {
			out.WriteByte(s[0])
		} else if !masking {
			out.WriteString("***")
		}
		s, masking, secret = s[1:], secret[0], secret[1:]
	}
	return out.String()
}

func stripSeparators(s string) string {
	var out strings.Builder
	out.Grow(len(s))
	for s != "" {
		n := separatorLen(s)
		if n == 0 {
			out.WriteByte(s[0])
		}
		s = s[max(n, 1):]
	}
	return out.String()
}

// separatorLen returns the length of the separator at the start of s, or 0 if there is
// none. A separator is a whitespace byte, or the two-character text `\n` or `\r`.
func separatorLen(s string) int {
	switch {
	case s[0] == '\n', s[0] == '\r', s[0] == ' ', s[0] == '\t':
		return 1
	case strings.HasPrefix(s, `\n`), strings.HasPrefix(s, `\r`):
		return 2
	}
	return 0
}

func notBase64(r rune) bool {
	return !strings.ContainsRune("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_", r)
}
