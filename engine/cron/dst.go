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
	case e.elapsed:
		return e.nextElapsed(t, false)
	case e.opts.DST == Both:
		return e.nextElapsed(t, true)
	case e.opts.DST == Shift:
		return e.nextShift(t)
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
	case e.elapsed:
		return e.prevElapsed(t, false)
	case e.opts.DST == Both:
		return e.prevElapsed(t, true)
	case e.opts.DST == Shift:
		return e.prevShift(t)
	default:
		return e.prevFixed(t, e.opts.DST == RunOnce)
	}
}

// nextFixed returns the first firing at or after Unix time t. A local time that DST
// repeats fires only once. If fireSkipped is set, a local time that DST skips fires
// right after the clocks move forward.
func (e *Expr) nextFixed(t int64, fireSkipped bool) (int64, bool) {
	s := &e.zone.periods[e.zone.at(t)]
	l := max(t+s.offset, s.frontier)
	if t == s.start && fireSkipped {
		l = s.frontier // include the gap that ends at t
	}

	for {
		r, ok := e.matcher.next(l)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.atLocal(r)]

		switch {
		case r >= s.startLocal():
			return r - s.offset, true
		case fireSkipped:
			return s.start, true
		}

		l = s.startLocal()
	}
}

func (e *Expr) prevFixed(t int64, fireSkipped bool) (int64, bool) {
	s := &e.zone.periods[e.zone.at(t)]
	l := t + s.offset
	if l < s.frontier {
		l = s.frontier - 1 // t is in a repeated hour, whose first pass is over
	}

	for {
		r, ok := e.matcher.prev(l)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.atLocal(r)]

		switch {
		case r >= s.startLocal():
			return r - s.offset, true
		case fireSkipped:
			return s.start, true
		}

		l = s.frontier - 1
	}
}

// nextShift returns the first firing at or after Unix time t under the [Shift]
// policy. That policy delays a time skipped by DST by the length of the gap, so
// 02:30 becomes 03:30. A regular firing at 03:15 would then come first, so both
// kinds are searched.
func (e *Expr) nextShift(t int64) (int64, bool) {
	s := &e.zone.periods[e.zone.at(t)]
	best, found := e.nextShifted(s, t)

	r, ok := e.matcher.next(max(t+s.offset, s.frontier))
	if !ok {
		return best, found
	}

	s = &e.zone.periods[e.zone.atLocal(r)]
	next := r - s.offset
	if r < s.startLocal() {
		next = r - s.frontier + s.start
		// A regular match just after the gap may fire earlier.
		if r, ok = e.matcher.next(s.startLocal()); ok {
			next = min(next, r-s.offset)
		}
	}

	if found {
		next = min(next, best)
	}
	return next, true
}

// nextShifted is like nextShift, but considers only the local times that were
// skipped when the clocks moved forward at the start of s.
func (e *Expr) nextShifted(s *zoneOffsetPeriod, t int64) (int64, bool) {
	if t-s.start >= s.startLocal()-s.frontier {
		return 0, false
	}
	r, ok := e.matcher.next(t - s.start + s.frontier)
	return r - s.frontier + s.start, ok && r < s.startLocal()
}

func (e *Expr) prevShift(t int64) (int64, bool) {
	s := &e.zone.periods[e.zone.at(t)]
	l := t + s.offset
	if l < s.frontier {
		l = s.frontier - 1
	}

	for {
		r, ok := e.matcher.prev(l)
		if !ok {
			return 0, false
		}
		s = &e.zone.periods[e.zone.atLocal(r)]

		best, found := e.prevShifted(s, t)
		if r >= s.startLocal() && (!found || r-s.offset > best) {
			return r - s.offset, true
		}

		if found {
			return best, true
		}

		l = s.frontier - 1
	}
}

// prevShifted is like nextShifted, but returns the last firing at or before t.
func (e *Expr) prevShifted(s *zoneOffsetPeriod, t int64) (int64, bool) {
	if s.startLocal() <= s.frontier {
		return 0, false
	}
	r, ok := e.matcher.prev(min(t-s.start+s.frontier, s.startLocal()-1))
	return r - s.frontier + s.start, ok && r >= s.frontier
}

// nextElapsed returns the first firing at or after Unix time t. A local time that
// DST repeats fires twice. If fireSkipped is set, a local time that DST skips fires
// right after the clocks move forward.
func (e *Expr) nextElapsed(t int64, fireSkipped bool) (int64, bool) {
	z := e.zone
	k := z.at(t)
	s := &z.periods[k]
	l := t + s.offset
	if fireSkipped && t == s.start {
		l = min(l, s.frontier)
	}

	for {
		r, ok := e.matcher.next(l)
		if ok && r < z.endLocal(k) {
			return max(r-s.offset, s.start), true
		}

		// No match in this period; continue in the next.
		k++
		if k == len(z.periods) {
			return 0, false
		}
		s = &z.periods[k]

		if s.startLocal() >= l {
			// This transition repeats no local time from l on. Neither do later
			// ones, since periods are longer than overlaps, so jump to r.
			if !ok {
				return 0, false
			}
			k = max(k, z.atLocal(r))
			s = &z.periods[k]
			l = r
		} else {
			l = s.startLocal()
		}

		if !fireSkipped {
			l = max(l, s.startLocal())
		}
	}
}

func (e *Expr) prevElapsed(t int64, fireSkipped bool) (int64, bool) {
	z := e.zone
	k := z.at(t)
	s := &z.periods[k]
	l := t + s.offset

	for {
		r, ok := e.matcher.prev(l)
		if ok && (r >= s.startLocal() || fireSkipped && r >= s.frontier) {
			return max(r-s.offset, s.start), true
		}

		k--
		if k < 0 {
			return 0, false
		}

		end := z.endLocal(k) - 1
		if end > l {
			l = end // search the first pass of the repeated times
		} else {
			if !ok {
				return 0, false
			}
			// Nothing matches between r and l. If r repeats, use its second pass.
			j := z.atLocal(r)
			if j < k && z.periods[j+1].startLocal() <= r {
				j++
			}
			k = min(k, j)
			l = min(r, z.endLocal(k)-1)
		}

		s = &z.periods[k]
	}
}
