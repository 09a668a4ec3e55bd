package cron

import (
	"iter"
	"time"
)

// Expr is a parsed expression and its Options. It is immutable and safe for concurrent use.
//
// It implements [Schedule] and the Schedule interface of github.com/robfig/cron/v3.
type Expr struct {
	src              string
	opts             Options
	zone             *zoneOffsetTable
	every            time.Duration // interval of "@every d", or zero
	ignoresDSTPolicy bool          // minute or hour is * or */n, so the DST policy does not apply
	matcher          timeMatcher
}

// MaxLength is the maximum length in bytes of an expression and of its canonical
// form ([Expr.String]).
const MaxLength = 1024

// Parse parses expr. The defaults are the Standard dialect, UTC and the RunOnce
// policy. The error is a *SyntaxError, *ZoneError or *OptionError.
func Parse(expr string, opts ...Option) (*Expr, error) {
	o := Options{Dialect: Standard}
	for _, opt := range opts {
		opt(&o)
	}
	return o.Parse(expr)
}

// MustParse is like Parse but panics on error.
func MustParse(expr string, opts ...Option) *Expr {
	e, err := Parse(expr, opts...)
	if err != nil {
		panic(err)
	}
	return e
}

// Parse parses expr with these options, applying no defaults. The error is a
// *SyntaxError, *ZoneError or *OptionError.
func (o Options) Parse(expr string) (*Expr, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}

	// Pin the version so that later releases interpret the options identically.
	o.Dialect = o.Dialect.Pinned()

	ast, prefix, err := parse(expr, o)
	if err != nil {
		return nil, err
	}

	e := &Expr{src: expr, opts: o, zone: prefix}
	if o.Zone != "" || prefix == nil { // validate o.Zone even if the prefix overrides it
		z, err := loadZone(o.Zone, -1)
		if err != nil {
			return nil, err
		}
		if prefix == nil {
			e.zone = z
		}
	}

	e.compile(&ast)
	return e, nil
}

// Next returns the first firing strictly after the given instant, in the
// expression's zone, or the zero Time if there is none before 2200. It does not
// allocate, and a distant firing is about as cheap to find as a near one.
func (e *Expr) Next(after time.Time) time.Time {
	if e.every > 0 {
		return e.addInterval(after, e.every)
	}
	return e.toTime(e.nextUnix(after.Unix() + 1))
}

// Prev returns the last firing strictly before the given instant, in the
// expression's zone, or the zero Time if there is none since 1970. For "@every d"
// it subtracts d.
func (e *Expr) Prev(before time.Time) time.Time {
	if e.every > 0 {
		return e.addInterval(before, -e.every)
	}
	t := before.Unix()
	if before.Nanosecond() == 0 {
		t--
	}
	return e.toTime(e.prevUnix(t))
}

// NextN returns up to n firings strictly after the given instant.
func (e *Expr) NextN(after time.Time, n int) []time.Time { return NextN(e, after, n) }

// All yields the firings strictly after the given instant, in order.
func (e *Expr) All(after time.Time) iter.Seq[time.Time] { return All(e, after) }

// Location returns the expression's time zone.
func (e *Expr) Location() *time.Location { return e.zone.loc }

// Source returns the original text of the expression.
func (e *Expr) Source() string { return e.src }

// Options returns the parse options, including the exact version of the cron dialect.
// Options().Parse(Source()) therefore yields the same schedule even in later releases.
func (e *Expr) Options() Options { return e.opts }

// AST returns the syntax tree. To save memory, an Expr does not retain it, so each
// call parses the source again.
func (e *Expr) AST() AST {
	ast, _, err := parse(e.src, e.opts)
	if err != nil {
		panic("cron: cannot reparse a previously valid expression: " + err.Error())
	}
	return ast
}

func (e *Expr) toTime(unix int64, ok bool) time.Time {
	if !ok {
		return time.Time{}
	}
	return time.Unix(unix, 0).In(e.zone.loc)
}

// addInterval returns t+d, or the zero Time outside the supported years.
func (e *Expr) addInterval(t time.Time, d time.Duration) time.Time {
	if t.Unix() >= unixEnd || t.Unix() < unixStart {
		return time.Time{}
	}
	t = t.Add(d).Round(0).In(e.zone.loc)
	if y := t.Year(); y < minYear || y > maxYear {
		return time.Time{}
	}
	return t
}
