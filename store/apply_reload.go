package store

import (
	"slices"

	"github.com/cespare/xxhash/v2"
)

// applyDefaults applies c, and adds any reload that it reports to the audit log.
func (s *State) applyDefaults(c *SetDefaults) Result {
	res := s.sessionTable.setDefaults(c)
	if res.Code != OK || c.Update == nil || c.Update.Reload == "" {
		return res
	}

	// Processes that load the same edit in the same minute share a row, so that a deploy
	// to many workers does not evict the operators' changes.
	operation := xxhash.Sum64String(c.Update.Reload) + uint64(s.meta.Wall/auditMergeWindow)
	ses, _ := s.Session(c.Session)
	s.audit.add(Change{
		Author: Author{Name: "commands file", Operation: operation},
		Action: "reload commands", Target: ses.Node, Detail: c.Update.Reload, Count: 1, At: s.meta.Wall, Index: s.meta.Index,
	}, false)
	return res
}

// describesCommands reports whether c, which may be nil, has a [CommandInfo].
func (c *SetDefaults) describesCommands() bool {
	return c != nil && slices.ContainsFunc(c.Tasks, func(d TaskDefaults) bool { return d.Command != nil })
}
