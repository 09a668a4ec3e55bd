package importer

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"github.com/escapement-go/scheduler/internal/commandfile"
)

// A variableSet holds the shared variables that a crontab assigns between two jobs.
type variableSet struct {
	commandfile.VariableSet
	name  commandfile.Text
	order int // within its crontab
}

// A variableSharer groups a crontab's variables into sets, so that each assignment is
// written once.
type variableSharer struct {
	file  string
	names *nameAllocator
	all   bool // also share the variables that are not secrets

	setOf map[string]*variableSet // by variable, for its current value
	open  *variableSet            // no job has used it yet; may be nil
	count int
}

func (s *variableSharer) assign(name, value string, secret bool) {
	key := commandfile.Text(name)
	if delete(s.setOf, name); s.open != nil {
		delete(s.open.Env, key)
		delete(s.open.Secrets, key)
	}
	if !secret && !s.all {
		return
	}

	if s.open == nil {
		s.count++
		s.open = &variableSet{name: commandfile.Text(s.names.allocate(cmp.Or(slug(filepath.Base(s.file)), "crontab"), "-")), order: s.count}
		s.open.Env, s.open.Secrets = make(map[commandfile.Text]commandfile.Text), make(map[commandfile.Text]commandfile.Secret)
	}
	if s.setOf[name] = s.open; secret {
		s.open.Secrets[key] = commandfile.Secret{Value: commandfile.Text(value)}
	} else {
		s.open.Env[key] = commandfile.Text(value)
	}
}

// snapshot returns the set of each shared variable. Later assignments go to a new set.
func (s *variableSharer) snapshot() map[string]*variableSet {
	s.open = nil
	return maps.Clone(s.setOf)
}

// variableSets returns the sets that p uses, in the order of their assignments.
func (p *commandSpec) variableSets() []*variableSet {
	return slices.Compact(slices.SortedFunc(maps.Values(p.shared), func(a, b *variableSet) int { return a.order - b.order }))
}
