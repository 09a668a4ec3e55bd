package cron

// This file maps matching local times to Unix seconds under a DST policy.
//
// For RunOnce and Skip the mapping is monotonic: a repeated time maps to its first
// occurrence, and a skipped time to the end of the gap. The first match that the
// clock has not yet reached is therefore the result. Where a local time can fire
// twice, the search visits each zone period instead.

// nextUnix returns the first firing at or after t.
func (e *Expr) nextUnix(t int64) (int64, bool) {
	if t >= unixEnd {
		return 0, false
	}

	t = max(t, unixStart)
	switch {
	case e.ignoresDSTPolicy:
		return e.nextElapsed(t, false)
	case e.opts.DST == Both:
		return e.nextElapsed(t, true)
	case e.opts.DST == Shift:
		return e.nextWithShift(t)
	default:
		return e.nextFixed(t, e.opts.DST == RunOnce)
	}
}

// prevUnix returns the last firing at or before t.
func (e *Expr) prevUnix(t int64) (int64, bool) {
	if t < unixStart {
		return 0, false
	}

	t = min(t, unixEnd)
	switch {
	case e.ignoresDSTPolicy:
		return e.prevElapsed(t, false)
	case e.opts.DST == Both:
		return e.prevElapsed(t, true)
	case e.opts.DST == Shift:
		return e.prevWithShift(t)
	default:
		return e.prevFixed(t, e.opts.DST == RunOnce)
	}
}

// nextFixed returns the first firing at or after Unix time t. A local time that DST
// repeats fires only once. If fireSkipped is set, a local time that DST skips fires
// right after the clocks move forward.
func (e *Expr) nextFixed(t int64, fireSkipped bool) (int64, bool) {
	s := &e.zone.periods[e.zone.periodAt(t)]
	local := max(t+s.offset, s.prevEnd)
	if t == s.start && fireSkipped {
		local = s.prevEnd // include the gap that ends at t
	}

	for {
		match, ok := e.matcher.next(local)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.periodAtLocal(match)]

		switch {
		case match >= s.startLocal():
			return match - s.offset, true
		case fireSkipped:
			return s.start, true
		}

		local = s.startLocal()
	}
}

func (e *Expr) prevFixed(t int64, fireSkipped bool) (int64, bool) {
	s := &e.zone.periods[e.zone.periodAt(t)]
	local := t + s.offset
	if local < s.prevEnd {
		local = s.prevEnd - 1 // t is in a repeated hour, whose first pass is over
	}

	for {
		match, ok := e.matcher.prev(local)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.periodAtLocal(match)]

		switch {
		case match >= s.startLocal():
			return match - s.offset, true
		case fireSkipped:
			return s.start, true
		}

		local = s.prevEnd - 1
	}
}

// nextWithShift returns the first firing at or after Unix time t, or false if there is
// none. It applies the [Shift] policy, which delays a time skipped by DST by the length
// of the gap: 02:30 becomes 03:30. A regular firing at 03:15 would then come first, so
// the result is the earlier of the next delayed firing and the next regular one.
func (e *Expr) nextWithShift(t int64) (int64, bool) {
	s := &e.zone.periods[e.zone.periodAt(t)]
	best, found := e.nextFromGap(s, t)

	match, ok := e.matcher.next(max(t+s.offset, s.prevEnd))
	if !ok {
		return best, found
	}

	s = &e.zone.periods[e.zone.periodAtLocal(match)]
	next := match - s.offset
	if match < s.startLocal() {
		next = match - s.prevEnd + s.start
		// A regular match just after the gap may fire earlier.
		if match, ok = e.matcher.next(s.startLocal()); ok {
			next = min(next, match-s.offset)
		}
	}

	if found {
		next = min(next, best)
	}
	return next, true
}

// nextFromGap returns the first DST-delayed firing at or after Unix time t, if any. When
// clocks jump from 02:00 to 03:00, the [Shift] policy delays a 02:30 firing to 03:30.
// Only the jump at the start of time zone period s is considered.
func (e *Expr) nextFromGap(s *zoneOffsetPeriod, t int64) (int64, bool) {
	if t-s.start >= s.startLocal()-s.prevEnd {
		return 0, false
	}
	match, ok := e.matcher.next(t - s.start + s.prevEnd)
	return match - s.prevEnd + s.start, ok && match < s.startLocal()
}

func (e *Expr) prevWithShift(t int64) (int64, bool) {
	s := &e.zone.periods[e.zone.periodAt(t)]
	local := t + s.offset
	if local < s.prevEnd {
		local = s.prevEnd - 1
	}

	for {
		match, ok := e.matcher.prev(local)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.periodAtLocal(match)]

		best, found := e.prevFromGap(s, t)
		if match >= s.startLocal() && (!found || match-s.offset > best) {
			return match - s.offset, true
		}

		if found {
			return best, true
		}

		local = s.prevEnd - 1
	}
}

// prevFromGap returns the last DST-delayed firing at or before Unix time t, if any. When
// clocks jump from 02:00 to 03:00, the [Shift] policy delays a 02:30 firing to 03:30.
// Only the jump at the start of time zone period s is considered.
func (e *Expr) prevFromGap(s *zoneOffsetPeriod, t int64) (int64, bool) {
	if s.startLocal() <= s.prevEnd {
		return 0, false
	}
	match, ok := e.matcher.prev(min(t-s.start+s.prevEnd, s.startLocal()-1))
	return match - s.prevEnd + s.start, ok && match >= s.prevEnd
}

// nextElapsed returns the first firing at or after Unix time t. A local time that
// DST repeats fires twice. If fireSkipped is set, a local time that DST skips fires
// right after the clocks move forward.
func (e *Expr) nextElapsed(t int64, fireSkipped bool) (int64, bool) {
	z := e.zone
	k := z.periodAt(t)
	s := &z.periods[k]
	local := t + s.offset
	if fireSkipped && t == s.start {
		local = min(local, s.prevEnd)
	}

	for {
		match, ok := e.matcher.next(local)
		if ok && match < z.endLocal(k) {
			return max(match-s.offset, s.start), true
		}

		// No match in this period; continue in the next.
		k++
		if k == len(z.periods) {
			return 0, false
		}
		s = &z.periods[k]

		if s.startLocal() >= local {
			// This transition repeats no local time from l on. Neither do later
			// ones, since periods are longer than overlaps, so jump to r.
			if !ok {
				return 0, false
			}
			k = max(k, z.periodAtLocal(match))
			s = &z.periods[k]
			local = match
		} else {
			local = s.startLocal()
		}

		if !fireSkipped {
			local = max(local, s.startLocal())
		}
	}
}

func (e *Expr) prevElapsed(t int64, fireSkipped bool) (int64, bool) {
	z := e.zone
	k := z.periodAt(t)
	s := &z.periods[k]
	local := t + s.offset

	for {
		match, ok := e.matcher.prev(local)
		if ok && (match >= s.startLocal() || fireSkipped && match >= s.prevEnd) {
			return max(match-s.offset, s.start), true
		}

		k--
		if k < 0 {
			return 0, false
		}

		end := z.endLocal(k) - 1
		if end > local {
			local = end // search the first pass of the repeated times
		} else {
			if !ok {
				return 0, false
			}
			// Nothing matches between r and l. If r repeats, use its second pass.
			j := z.periodAtLocal(match)
			if j < k && z.periods[j+1].startLocal() <= match {
				j++
			}
			k = min(k, j)
			local = min(match, z.endLocal(k)-1)
		}

		s = &z.periods[k]
	}
}
