package store

// ScheduleDeclared reports whether a schedule ID belongs to a declaration in code or in
// a file. That includes a deleted schedule, unless its application pruned it.
func (s *State) ScheduleDeclared(id string) bool {
	if entry := s.scheduleTable.byID[id]; entry != nil {
		return ScheduleRef{id: id, scheduleEntry: entry}.Declared()
	}
	tombstone := s.DeletedSchedule(id)
	return tombstone != nil && tombstone.Declared != 0 && tombstone.Pruned == nil
}

func (g *ScheduleGuard) holds(s *State) bool {
	var version uint64
	if sc := s.Schedule(g.ID); sc != nil {
		version = sc.Version
	}
	return version == g.Version && !s.ScheduleDeclared(g.ID)
}
