// Package redact masks the passwords and tokens in errors and log lines, by their syntax.
package redact

import (
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/internal/secret"
)

// Placeholder replaces a secret.
const Placeholder = "••••"

// Ellipsis must follow text that is truncated before it is masked. A secret that the cut has
// split lacks the end by which it would be recognized, so [Text] accepts this mark instead.
const Ellipsis = "…"

const (
	secretValue = `[^\s"'&,;]+`
	authScheme  = `(?i:(?:bearer|basic)\s+)?`
)

var (
	secretLabel = secret.CredentialPattern + `["']?\s*`

	// user:password@host in a URL.
	urlPassword = regexp.MustCompile(`(://[^/\s:@]+:)[^/\s@]+(@|` + Ellipsis + `)`)
	// Bearer and Basic credentials.
	authCredentials = regexp.MustCompile(`(?i)\b((?:bearer|basic)\s+)(?:[\w.~+/=-]{8,}|[\w.~+/=-]+(` + Ellipsis + `))`)
	// Assignments such as token=… and password: ….
	secretAssignment = regexp.MustCompile(`\b(` + secretLabel + `[=:]\s*["']?` + authScheme + `)` + secretValue)
	// The same, except for a colon between two words, as in a sentence.
	literalAssignment = regexp.MustCompile(`\b(` + secretLabel + `(?:=\s*["']?|:\s*["']|:))` + secretValue)

	// How the scheduler's errors name their subject, as in: step "get-token": timed out.
	errorSubject = regexp.MustCompile(`\b(?:task|step|workflow|schedule|queue|enqueue|secret) "[\w./-]+": \b`)
	quotation    = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`")
)

// Text masks the secrets in text from a user, handler or program.
func Text(text string) string {
	// Most text has no secret, and must not reach the slow regular expressions.
	lower := strings.ToLower(text)
	hasScheme := strings.Contains(lower, "bearer") || strings.Contains(lower, "basic")
	if !hasScheme && !secret.MayMention(lower) && !urlPassword.MatchString(text) {
		return text
	}

	var out strings.Builder
	done := 0
	for _, at := range errorSubject.FindAllStringIndex(text, -1) {
		colon := at[1] - len(": ") // it starts no assignment
		out.WriteString(maskSecrets(text[done:colon], secretAssignment))
		done = colon
	}
	return out.String() + maskSecrets(text[done:], secretAssignment)
}

// Diagnostic masks the secrets in one of the scheduler's own errors about a file,
// which quotes any text copied from that file.
func Diagnostic(text string) string {
	return maskSecrets(quotation.ReplaceAllStringFunc(text, Text), literalAssignment)
}

func maskSecrets(text string, assignment *regexp.Regexp) string {
	if text == "" {
		return ""
	}
	text = urlPassword.ReplaceAllString(text, "${1}"+Placeholder+"${2}")
	text = authCredentials.ReplaceAllString(text, "${1}"+Placeholder+"${2}")
	return assignment.ReplaceAllString(text, "${1}"+Placeholder)
}
