package store

import (
	"bytes"

	"github.com/cespare/xxhash/v2"
)

// declarationAfter returns the [Declaration] that the schedule old has once p has made it the
// given version. It returns old.Declaration itself if that does not change.
func (p *PutSchedule) declarationAfter(old *Schedule, version uint64) *Declaration {
	last := old.Declaration
	switch {
	case p.Declared == 0, p.Declaration == nil && p.Again(old):
		return last
	case p.Declaration == nil:
		return nil
	}

	next := *p.Declaration
	switch {
	case last != nil && last.Input == next.Input && (p.Again(old) || bytes.Equal(old.Input, p.Schedule.Input)):
		next.InputSince = last.InputSince
	case p.Again(old):
		next.InputSince = 0
	default:
		next.InputSince = version
	}
	if last != nil && sameEncoding(last, &next) {
		return last
	}
	return &next
}

// skipsDrainAfter returns the SkipsDrain that the schedule old, which may be nil, has after p.
func (p *PutSchedule) skipsDrainAfter(old *Schedule) bool {
	if old != nil && p.Declared == 0 && (old.Declared != 0 || p.Converts != 0) {
		return old.SkipsDrain
	}
	return p.SkipsDrain
}

// inputDeclaredAfter reports whether sc has its input from a declaration that changed it after the
// given version.
func (sc *Schedule) inputDeclaredAfter(version uint64) bool {
	d := sc.Declaration
	return d != nil && d.InputSince > version && d.Input == xxhash.Sum64(sc.Input)
}

// acknowledgePause records that a caller has chosen whether sc is paused, and returns the
// updated schedule.
func (h *scheduleCommandHandler) acknowledgePause(sc *Schedule) *Schedule {
	if sc.Declaration == nil || !sc.Declaration.PauseIgnored {
		return sc
	}
	n := *sc
	n.Declaration = new(*sc.Declaration)
	n.Declaration.PauseIgnored = false
	h.schedules.set(&n)
	return &n
}
