package commandfile

import (
	"context"
	"maps"
	"regexp"
	"slices"

	"github.com/escapement-go/scheduler/worker/exec"
)

// A PlainSecret is a variable under env that is named like a secret.
type PlainSecret struct {
	Task, Name string
	Line       int // of the command
}

// PlainSecrets returns the first use of each such variable with each value.
func (f *File) PlainSecrets() (found []PlainSecret) {
	seen := make(map[[2]Text]bool)
	for _, c := range f.Commands {
		for _, name := range slices.Sorted(maps.Keys(c.Env)) {
			assignment := [2]Text{name, c.Env[name]}
			if c.Env[name] != "" && isSecretName(string(name)) && !seen[assignment] {
				seen[assignment] = true
				found = append(found, PlainSecret{string(c.Task), string(name), c.line})
			}
		}
	}
	return found
}

// Programs consume a command's output, so redacting it takes more evidence than [Mask] needs.
// The name must end in a word for a credential, unlike SORT_KEY, SECRET_NAME or PAGE_TOKEN.
var (
	credentialName = regexp.MustCompile(`(?i)(PASS(WORD|WD|PHRASE|CODE)|(^|_)PASS|_PWD?|SECRET|TOKEN|SECRET_KEY_BASE|` +
		`(API|APP|ACCESS|AUTH|SECRET|PRIVATE|ENCRYPTION|SIGNING|MASTER|LICENSE)_?KEY)(_?\d+)?$`)
	dataName = regexp.MustCompile(`(?i)(^|_)(PAGE|PAGINATION|NEXT|CONTINUATION|SYNC|RESUME|IDEMPOTENCY|START|STOP|END)_?TOKEN|` +
		`(^|_)(FIRST|SECOND|LAST|RENDER)_PASS$`)

	// filePath matches the location of a key. Base64 may start with a slash, but has no dot.
	filePath = regexp.MustCompile(`^(/(etc|run|var|home|root|opt|srv|mnt)/|[~.]?/.*\.)[\w./-]+$`)
)

func isCredential(name, value string) bool {
	return credentialName.MatchString(name) && !dataName.MatchString(name) && !filePath.MatchString(value)
}

// redactPlainSecrets turns the variables that clearly hold credentials into secrets. The
// program gets the same environment, but their values are removed from its output.
func redactPlainSecrets(p *exec.Program) {
	for name, value := range p.Env {
		if isCredential(name, value) && p.Secrets[name] == nil { // a name in both remains an error
			delete(p.Env, name)
			p.Secrets[name] = func(context.Context) (string, error) { return value, nil }
		}
	}
}
