package store

import "github.com/escapement-go/scheduler/internal/schedtable"

// ScheduleDeclared reports whether a schedule ID belongs to a declaration in code or in
// a file. That includes a deleted schedule, unless its application pruned it.
func (s *State) ScheduleDeclared(id string) bool {
	t := s.scheduleTable
	ref := t.slots.Find(id)
	if ref == 0 || t.slots.Flags(ref)&schedtable.Declared == 0 {
		return false
	}
	return !t.deleted.Has(ref) || t.at(ref).Pruned == nil
}

func (g *ScheduleGuard) holds(s *State) bool {
	var version uint64
	if sc := s.Schedule(g.ID); sc != nil {
		version = sc.Version
	}
	return version == g.Version && !s.ScheduleDeclared(g.ID)
}
