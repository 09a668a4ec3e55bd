package console

import (
	"regexp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/secret"
)

const (
	secretValue = `[^\s"'&,;]+`
	authScheme  = `(?i:(?:bearer|basic)\s+)?`
)

var (
	secretLabel = secret.CredentialPattern + `["']?\s*`

	// user:password@host in a URL.
	urlPassword = regexp.MustCompile(`(://[^/\s:@]+:)[^/\s@]+@`)
	// Bearer and Basic credentials.
	authCredentials = regexp.MustCompile(`(?i)\b((?:bearer|basic)\s+)[A-Za-z0-9._~+/=-]{8,}`)
	// Assignments such as token=… and password: ….
	secretAssignment = regexp.MustCompile(`\b(` + secretLabel + `[=:]\s*["']?` + authScheme + `)` + secretValue)
	// The same, except for a colon between two words, as in a sentence.
	literalAssignment = regexp.MustCompile(`\b(` + secretLabel + `(?:=\s*["']?|:\s*["']|:))` + secretValue)

	// How the scheduler's errors name their subject, as in: step "get-token": timed out.
	errorSubject = regexp.MustCompile(`\b(?:task|step|workflow|schedule|queue|enqueue|secret) "[\w./-]+": \b`)
	quotation    = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`")
)

// maskText masks the secrets in text from a user, handler or program.
func maskText(text string) string {
	var out strings.Builder
	done := 0
	for _, at := range errorSubject.FindAllStringIndex(text, -1) {
		colon := at[1] - len(": ") // it starts no assignment
		out.WriteString(maskSecrets(text[done:colon], secretAssignment))
		done = colon
	}
	return out.String() + maskSecrets(text[done:], secretAssignment)
}

// maskDiagnostic masks the secrets in one of the scheduler's own errors about a file,
// which quotes any text copied from that file.
func maskDiagnostic(text string) string {
	return maskSecrets(quotation.ReplaceAllStringFunc(text, maskText), literalAssignment)
}

func maskSecrets(text string, assignment *regexp.Regexp) string {
	if text == "" {
		return ""
	}
	text = urlPassword.ReplaceAllString(text, "${1}"+masked+"@")
	text = authCredentials.ReplaceAllString(text, "${1}"+masked)
	return assignment.ReplaceAllString(text, "${1}"+masked)
}

// maskProblem masks the text, or a part of the text, of a kind of health problem.
func maskProblem(kind, text string) string {
	if (health.Problem{Kind: kind}).Diagnostic() {
		return maskDiagnostic(text)
	}
	return maskText(text)
}

// maskHealth masks the secrets in h's reasons, which may quote the errors of handlers.
func maskHealth(h scheduler.Health) scheduler.Health {
	h.Reasons, h.Problems = slices.Clone(h.Reasons), slices.Clone(h.Problems)
	kinds := make(map[string]string) // by reason
	for i, p := range h.Problems {
		kinds[p.Reason] = p.Kind
		h.Problems[i].Reason = maskProblem(p.Kind, p.Reason)
	}
	for i, reason := range h.Reasons {
		h.Reasons[i] = maskProblem(kinds[reason], reason)
	}
	return h
}
