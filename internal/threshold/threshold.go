// Package threshold declares internal limits that tests can lower, so that the code
// behind them (compaction, eviction, splitting a batch) runs constantly instead of
// once in a million runs.
//
// Use it only for limits that do not affect the replicated state or a documented
// guarantee.
package threshold

// A Limit is an "after N" constant.
type Limit struct {
	value, usual, least int
}

var all []*Limit

// New returns a limit with the usual value, which [Shrink] may lower as far as least.
// Call it only to initialize a package-level variable.
func New(usual, least int) *Limit {
	l := &Limit{value: usual, usual: usual, least: least}
	all = append(all, l)
	return l
}

var named = make(map[string]*Limit)

// Named makes l available to [Lower], and returns it.
func (l *Limit) Named(name string) *Limit {
	named[name] = l
	return l
}

// Lower sets a [Limit.Named] limit for the rest of the process. Call it before
// a scheduler starts.
func Lower(name string, value int) { named[name].value = value }

// Get returns the current value.
func (l *Limit) Get() int { return l.value }

// Shrink lowers most limits to between one and four times their least value, and
// returns a function that restores them. random returns a number in [0, n). Neither
// function may be called while a scheduler is running in the process.
func Shrink(random func(n int) int) (restore func()) {
	for _, l := range all {
		if random(5) > 0 {
			l.value = min(l.least+random(3*l.least+1), l.usual)
		}
	}
	return func() {
		for _, l := range all {
			l.value = l.usual
		}
	}
}
