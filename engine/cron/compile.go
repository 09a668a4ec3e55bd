package cron

func (e *Expr) compile(ast *AST) {
	if ast.Every > 0 {
		e.every = ast.Every
		return
	}

	e.ignoresDSTPolicy = isPeriodic(ast.Minute) || isPeriodic(ast.Hour)

	key := e.opts.HashKey
	tm := &e.matcher

	// Omitted fields default to second 0 and every year.
	tm.second = 1
	if ast.Second != nil {
		tm.second = fieldMask(ast.Second, FieldSecond, key)
	}

	tm.minute = fieldMask(ast.Minute, FieldMinute, key)
	tm.hour = uint32(fieldMask(ast.Hour, FieldHour, key))
	tm.month = uint16(fieldMask(ast.Month, FieldMonth, key))

	tm.days.anyDOM, tm.days.anyDOW = isWildcard(ast.DayOfMonth), isWildcard(ast.DayOfWeek)
	tm.days.both = ast.Both || e.opts.Dialect.Has(And)
	tm.days.addDays(ast.DayOfMonth, key)
	tm.days.addWeekdays(ast.DayOfWeek, key)

	tm.years = [4]uint64{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}
	if ast.Year != nil && !isWildcard(ast.Year) {
		tm.years = [4]uint64{}
		for _, n := range listItems(ast.Year) {
			forEachValue(n, FieldYear, key, func(y int) { tm.years[(y-minYear)>>6] |= 1 << ((y - minYear) & 63) })
		}
	}

	tm.precompute()
}

func fieldMask(n Node, f Field, key string) (set uint64) {
	lo, hi := f.bounds()
	if isWildcard(n) {
		return (1<<(hi-lo+1) - 1) << lo
	}
	if v, ok := n.(Value); ok {
		return 1 << v.N
	}
	for _, item := range listItems(n) {
		forEachValue(item, f, key, func(v int) { set |= 1 << v })
	}
	return set
}

func (dm *dayMatcher) addDays(n Node, key string) {
	if dm.anyDOM {
		return
	}

	for _, n := range listItems(n) {
		switch n := n.(type) {
		case Last:
			dm.last |= 1 << n.Before
		case DayOrLast:
			dm.addDayOrLast(n.Day)
		case NearestWeekday:
			dm.nearest, dm.nearestKind = uint8(n.Day), nearestToDay
			if n.Last {
				dm.nearestKind = nearestToLast
			}
		default:
			forEachValue(n, FieldDayOfMonth, key, func(d int) { dm.dom |= 1 << d })
		}
	}
}

func (dm *dayMatcher) addDayOrLast(day int) {
	switch {
	case day <= 28: // every month has it
		dm.dom |= 1 << day
	case day == 31:
		dm.last |= 1
	default:
		dm.orLast |= 1 << day
	}
}

func (dm *dayMatcher) addWeekdays(n Node, key string) {
	if dm.anyDOW {
		return
	}
	for _, n := range listItems(n) {
		if n, ok := n.(NthWeekday); ok {
			dm.hasNth = true
			dm.nth[max(n.N, 0)] |= 1 << n.Weekday
			continue
		}
		forEachValue(n, FieldDayOfWeek, key, func(w int) { dm.dow |= 1 << (w % 7) })
	}
}

// forEachValue calls yield with each value that n matches in cron field f. n must not
// be a list or use the L, W or # modifiers. key is hashed to choose the value of H.
func forEachValue(n Node, f Field, key string, yield func(int)) {
	lo, hi := f.bounds()

	step := 1
	if s, ok := n.(Step); ok {
		n, step = s.Of, s.N
		if h, ok := n.(Hash); ok {
			// The hash selects the starting offset.
			n = Range{h.From + hashValue(key, f, min(step, h.To-h.From+1)), h.To}
		} else if v, ok := n.(Value); ok {
			n = Range{v.N, hi}
		}
	}

	from, to := lo, hi
	switch n := n.(type) {
	case Value:
		from, to = n.N, n.N
	case Range:
		from, to = n.From, n.To
	case Hash:
		from = n.From + hashValue(key, f, n.To-n.From+1)
		to = from
	}

	// A reversed range wraps around.
	size := hi - lo + 1
	if to < from {
		to += size
	}

	for v := from; v <= to; v += step {
		w := v
		if w > hi {
			w -= size
		}
		yield(w)
	}
}
