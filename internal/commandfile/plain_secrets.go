package commandfile

import (
	"context"
	"maps"
	"regexp"
	"slices"

	"github.com/escapement-go/scheduler/internal/secret"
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
			if c.Env[name] != "" && secret.IsVariable(string(name)) && !seen[assignment] {
				seen[assignment] = true
				found = append(found, PlainSecret{string(c.Task), string(name), c.line})
			}
		}
	}
	return found
}

var (
	// neverStored matches the names whose values are removed even from a stored result. It
	// must not grow with package secret's list, since later steps consume that result.
	neverStored = regexp.MustCompile(`(?i)(PASS(WORD|WD|PHRASE|CODE)|(^|_)PASS|_PWD?|SECRET|TOKEN|SECRET_KEY_BASE|` +
		`(API|APP|ACCESS|AUTH|SECRET|PRIVATE|ENCRYPTION|SIGNING|MASTER|LICENSE)_?KEY)(_?\d+)?$`)

	// plainWord matches a password such as "postgres", which output may contain by chance.
	plainWord = regexp.MustCompile(`^[a-z_-]{1,12}$`)
)

// hidePlainSecrets masks the variables that clearly hold credentials. The program gets the
// same environment. Where removing a value could corrupt a result, it is masked only for display.
func hidePlainSecrets(p *exec.Program) {
	for name, value := range p.Env {
		if !secret.IsCredential(name, value) || p.Secrets[name] != nil { // a name in both remains an error
			continue
		}
		if plainWord.MatchString(value) || !neverStored.MatchString(name) {
			p.MaskEnv = append(p.MaskEnv, name)
			continue
		}
		delete(p.Env, name)
		p.Secrets[name] = func(context.Context) (string, error) { return value, nil }
	}
}
