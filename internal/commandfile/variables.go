package commandfile

import (
	"fmt"
	"maps"
)

// A VariableSet holds environment variables that several commands share.
type VariableSet struct {
	Env     map[Text]Text   `yaml:"env,omitempty"`
	Secrets map[Text]Secret `yaml:"secrets,omitempty"`
}

// expandVariables copies the shared sets into the commands that list them. A later set
// overrides an earlier one, and a command's own variables override all sets.
func (f *File) expandVariables() error {
	copied := 0
	for i := range f.Commands {
		c := &f.Commands[i]
		if len(c.Variables) == 0 {
			continue
		}

		all := VariableSet{make(map[Text]Text), make(map[Text]Secret)}
		for _, name := range c.Variables {
			set, ok := f.Variables[name]
			if !ok {
				return fmt.Errorf("line %d: task %q: the file's variables have no set named %q", c.line, c.Task, name)
			}
			if copied += len(set.Env) + len(set.Secrets); copied > maxEntries {
				return fmt.Errorf("line %d: the commands use more than %d shared variables in total", c.line, maxEntries)
			}
			all.override(set)
		}
		all.override(VariableSet{c.Env, c.Secrets})
		c.Env, c.Secrets = all.Env, all.Secrets
	}
	return nil
}

// override adds the variables of other to s. A name that other has both as a plain
// variable and as a secret stays in both, and is rejected with the command.
func (s VariableSet) override(other VariableSet) {
	for name := range other.Env {
		delete(s.Secrets, name)
	}
	for name := range other.Secrets {
		delete(s.Env, name)
	}
	maps.Copy(s.Env, other.Env)
	maps.Copy(s.Secrets, other.Secrets)
}
