package commandfile

import (
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/secret"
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

// credentialNames returns the variables that clearly hold credentials.
func credentialNames(env map[string]string) (names []string) {
	for name, value := range env {
		if secret.IsCredential(name, value) {
			names = append(names, name)
		}
	}
	return names
}
