package cron

import (
	"strconv"
	"time"
)

// String returns the expression in canonical form: single spaces, no leading zeros,
// weekday names, and a uniform spelling of the L (last) and # (nth weekday) modifiers.
// Parsing the result with the same options yields the same schedule and string.
func (e *Expr) String() string {
	a := e.AST()
	return a.format(e.opts.Dialect)
}

func (a *AST) format(d Dialect) string {
	p := exprPrinter{dialect: d}
	p.writeAST(a)
	return string(p.buf)
}

type exprPrinter struct {
	buf     []byte
	dialect Dialect
	field   Field
}

func (p *exprPrinter) write(s string) { p.buf = append(p.buf, s...) }

func (p *exprPrinter) writeAST(a *AST) {
	if a.Zone != "" {
		p.write("CRON_TZ=" + a.Zone + " ")
	}

	switch {
	case a.Every > 0:
		p.write("@every " + a.Every.String())
		return
	case a.Macro != "":
		p.write(a.Macro)
		return
	}

	for field, node := range a.fields() {
		if n := len(p.buf); n > 0 && p.buf[n-1] != ' ' {
			p.write(" ")
		}
		if field == FieldDayOfWeek && a.Both {
			p.write("+")
		}

		p.field = field
		p.writeNode(node)
	}
}

func (p *exprPrinter) writeNode(n Node) {
	switch n := n.(type) {
	case Wildcard:
		if n.Question && p.dialect.Has(quartzDays) {
			p.write("?")
		} else {
			p.write("*")
		}
	case Value:
		p.writeValue(n.N)
	case Range:
		p.writeRange(n)
	case Step:
		p.writeNode(n.Of)
		p.write("/" + strconv.Itoa(n.N))
	case List:
		for i, item := range n.Items {
			if i > 0 {
				p.write(",")
			}
			p.writeNode(item)
		}
	case Last:
		p.writeLastDay(n.Before)
	case DayOrLast:
		p.write(strconv.Itoa(n.Day) + "L")
	case NearestWeekday:
		if n.Last {
			p.writeLastDay(n.Day)
		} else {
			p.write(strconv.Itoa(n.Day))
		}
		p.write("W")
	case NthWeekday:
		p.writeValue(int(n.Weekday))
		if n.N == LastWeek {
			p.write("#L")
		} else {
			p.write("#" + strconv.Itoa(n.N))
		}
	case Hash:
		p.write("H")
		if !n.Bare {
			p.write("(")
			p.writeRange(Range{n.From, n.To})
			p.write(")")
		}
	}
}

func (p *exprPrinter) writeValue(n int) {
	if p.field == FieldDayOfWeek {
		p.write(dayName(time.Weekday(n % 7)))
		return
	}
	p.write(strconv.Itoa(n))
}

// writeRange writes a range such as "MON-FRI". The weekday range "0-7" covers the whole
// week and stays numeric, because "SUN-SUN" would mean one day. That range never
// occurs in the Quartz dialect, where 7 is Saturday.
func (p *exprPrinter) writeRange(r Range) {
	if p.field == FieldDayOfWeek && r.From == 0 && r.To == 7 {
		p.write("0-7")
		return
	}
	p.writeValue(r.From)
	p.write("-")
	p.writeValue(r.To)
}

func (p *exprPrinter) writeLastDay(before int) {
	p.write("L")
	if before > 0 {
		p.write("-" + strconv.Itoa(before))
	}
}

func dayName(w time.Weekday) string { return dayNames[3*w : 3*w+3] }

func (f Field) format(d Dialect, n Node) string {
	p := exprPrinter{dialect: d, field: f}
	p.writeNode(n)
	return string(p.buf)
}
