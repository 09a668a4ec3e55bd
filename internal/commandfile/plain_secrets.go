package commandfile

import (
	"context"
	"maps"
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

// redactPlainSecrets turns the variables that are named like secrets into secrets. The
// program gets the same environment, but their values are removed from its output.
func redactPlainSecrets(p *exec.Program) {
	for name, value := range p.Env {
		if isSecretName(name) && p.Secrets[name] == nil { // a name in both remains an error
			delete(p.Env, name)
			p.Secrets[name] = func(context.Context) (string, error) { return value, nil }
		}
	}
}
