package cron

import (
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// A parser parses one expression. On an error, a method calls fail and all its
// callers return false.
type parser struct {
	expr    string
	dialect Dialect
	hashKey string
	field   Field            // current field
	zone    *zoneOffsetTable // from the TZ= prefix
	err     error
}

// parse returns the syntax tree and the zone of the TZ= prefix, if any. The error
// is a *SyntaxError or *ZoneError.
func parse(expr string, o Options) (ast AST, z *zoneOffsetTable, err error) {
	p := parser{expr: expr, dialect: o.Dialect, hashKey: o.HashKey}
	if len(expr) > MaxLength {
		p.expr = expr[:MaxLength]
		p.fail(KindTooLong, MaxLength, fmt.Sprintf(message.CronTooLong, len(expr), MaxLength), "")
		return AST{}, nil, p.err
	}
	if !p.parseExpression(&ast) || !p.checkCanonicalLength(&ast) {
		return AST{}, nil, p.err
	}
	return ast, p.zone, nil
}

// checkCanonicalLength fails if the expression's String form would exceed MaxLength
// and so could not be parsed again. Weekday numbers become longer names in that form.
func (p *parser) checkCanonicalLength(ast *AST) bool {
	if len(p.expr) < MaxLength/3 { // names at most double the length, plus a few bytes
		return true
	}
	if n := len(ast.format(p.dialect)); n > MaxLength {
		p.field = FieldExpression
		return p.fail(KindTooLong, 0, fmt.Sprintf(message.CronTooLongExpanded, n, MaxLength), "")
	}
	return true
}

func (p *parser) fail(kind Kind, pos int, msg, hint string) bool {
	if p.err == nil {
		p.err = &SyntaxError{Expr: p.expr, Field: p.field, Pos: pos, Kind: kind, Msg: msg, Hint: hint}
	}
	return false
}

func (p *parser) parseExpression(ast *AST) bool {
	pos, ok := p.parseZonePrefix(ast, p.skipBlanks(0))
	if !ok {
		return false
	}

	pos = p.skipBlanks(pos)
	switch {
	case pos == len(p.expr) && p.zone != nil:
		return p.fail(KindFieldCount, pos, message.CronOnlyZone, "")
	case pos == len(p.expr):
		return p.fail(KindEmpty, 0, message.CronEmpty, message.HintEveryMinute)
	case p.expr[pos] == '@':
		return p.parseMacro(ast, pos)
	}
	if !p.parseFields(ast, pos) {
		p.explainForeignSyntax(pos)
		return false
	}
	return true
}

// parseZonePrefix parses an optional TZ= or CRON_TZ= prefix and returns where it
// ends. It loads the zone right away, so that the typo "TZ=UTC0 9 * * *" is reported
// as a bad zone name rather than a missing field.
func (p *parser) parseZonePrefix(ast *AST, pos int) (end int, ok bool) {
	rest := p.expr[pos:]
	if !strings.HasPrefix(rest, "TZ=") && !strings.HasPrefix(rest, "CRON_TZ=") {
		return pos, true
	}

	at := pos + strings.IndexByte(rest, '=') + 1
	if !p.dialect.Has(ZonePrefix) {
		p.field = FieldMinute
		return pos, p.fail(KindBadChar, at-1, fmt.Sprintf(message.CronBadCharacter, '='), message.HintZonePrefix)
	}

	for end = at; end < len(p.expr) && !isBlank(p.expr[end]); {
		end++
	}
	if end == at {
		return pos, p.fail(KindShape, at, message.CronNoZone, fmt.Sprintf(message.HintUse, "CRON_TZ=Europe/Berlin"))
	}

	ast.Zone = p.expr[at:end]
	p.zone, p.err = loadZone(ast.Zone, at)
	return end, p.err == nil
}

func (p *parser) skipBlanks(pos int) int {
	for pos < len(p.expr) && isBlank(p.expr[pos]) {
		pos++
	}
	return pos
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

type token struct {
	text string
	pos  int
}

func (p *parser) parseFields(ast *AST, pos int) bool {
	var words [7]token
	n, end := 0, len(p.expr)
	if p.dialect.isAWS() {
		if inner, ok := cutAWSWrapper(p.expr[pos:]); ok {
			pos += len(awsPrefix)
			pos, end = p.skipBlanks(pos), pos+len(inner)
		}
	}
	for pos < end {
		start := pos
		for pos < end && !isBlank(p.expr[pos]) {
			pos++
		}
		if n < len(words) {
			words[n] = token{p.expr[start:pos], start}
		}
		n++
		pos = p.skipBlanks(pos)
	}

	minCount, maxCount := p.dialect.fieldCounts()
	if want := min(max(n, minCount), maxCount); n != want {
		return p.fail(KindFieldCount, words[0].pos, fmt.Sprintf(message.CronFieldCount, n, want), p.fieldCountHint(n, words[:min(n, 7)]))
	}

	in := words[:n]
	if p.dialect.Has(Seconds) || p.dialect.Has(OptionalSeconds) && n > minCount {
		if !p.parseField(FieldSecond, in[0], &ast.Second) {
			return false
		}
		in = in[1:]
	}

	ok := p.parseField(FieldMinute, in[0], &ast.Minute) &&
		p.parseField(FieldHour, in[1], &ast.Hour) &&
		p.parseField(FieldDayOfMonth, in[2], &ast.DayOfMonth) &&
		p.parseField(FieldMonth, in[3], &ast.Month) &&
		p.parseWeekdayField(in[4], ast)

	if ok && len(in) > 5 {
		ok = p.parseField(FieldYear, in[5], &ast.Year)
	}
	return ok && p.checkQuestionMarks(ast, in[4].pos)
}

// parseWeekdayField parses the weekday field. A + prefix means that a date must
// match both the weekday and the day of month.
func (p *parser) parseWeekdayField(tok token, ast *AST) bool {
	if len(tok.text) > 1 && tok.text[0] == '+' {
		ast.Both = true
		tok.text, tok.pos = tok.text[1:], tok.pos+1
	}
	return p.parseField(FieldDayOfWeek, tok, &ast.DayOfWeek)
}

// checkQuestionMarks enforces Quartz's rule that exactly one day field is ?.
func (p *parser) checkQuestionMarks(ast *AST, pos int) bool {
	if !p.dialect.Has(quartzDays) {
		return true
	}
	dom, _ := ast.DayOfMonth.(Wildcard)
	dow, _ := ast.DayOfWeek.(Wildcard)
	if dom.Question == dow.Question {
		return p.fail(KindBadQuestion, pos, message.CronQuestionRequired, message.HintQuestion)
	}
	return true
}

var macros = map[string]AST{
	"@yearly":   macro("@yearly", Value{0}, Value{0}, Value{1}, Value{1}, Wildcard{}),
	"@annually": macro("@yearly", Value{0}, Value{0}, Value{1}, Value{1}, Wildcard{}),
	"@monthly":  macro("@monthly", Value{0}, Value{0}, Value{1}, Wildcard{}, Wildcard{}),
	"@weekly":   macro("@weekly", Value{0}, Value{0}, Wildcard{}, Wildcard{}, Value{0}),
	"@daily":    macro("@daily", Value{0}, Value{0}, Wildcard{}, Wildcard{}, Wildcard{}),
	"@midnight": macro("@daily", Value{0}, Value{0}, Wildcard{}, Wildcard{}, Wildcard{}),
	"@hourly":   macro("@hourly", Value{0}, Wildcard{}, Wildcard{}, Wildcard{}, Wildcard{}),
}

func macro(name string, minute, hour, dom, month, dow Node) AST {
	return AST{Macro: name, Minute: minute, Hour: hour, DayOfMonth: dom, Month: month, DayOfWeek: dow}
}

func (p *parser) parseMacro(ast *AST, pos int) bool {
	name := strings.TrimRight(p.expr[pos:], " \t")
	if strings.HasPrefix(name, "@every") {
		return p.parseEvery(ast, pos, name)
	}

	m, ok := macros[name]
	switch {
	case ok:
		m.Zone = ast.Zone
		*ast = m
		return true
	case name == "@reboot":
		return p.fail(KindUnsupportedMacro, pos, message.CronReboot, "")
	default:
		return p.fail(KindBadMacro, pos, fmt.Sprintf(message.CronUnknownMacro, name), macroHint(name))
	}
}

// minEvery is the shortest @every interval. Anything less is a busy loop.
const minEvery = time.Millisecond

func (p *parser) parseEvery(ast *AST, pos int, text string) bool {
	if !p.dialect.Has(Every) {
		return p.fail(KindUnsupportedMacro, pos, message.CronRequiresEvery, "")
	}

	rest := text[len("@every"):]
	arg := strings.TrimLeft(rest, " \t")
	if arg == "" || len(arg) == len(rest) {
		return p.fail(KindBadDuration, pos, message.CronEveryNoDuration, fmt.Sprintf(message.HintUse, `"@every 5m"`))
	}

	at := pos + len(text) - len(arg)
	d, err := time.ParseDuration(arg)
	switch {
	case err != nil:
		return p.fail(KindBadDuration, at, fmt.Sprintf(message.CronBadDuration, arg), durationHint(arg))
	case d <= 0:
		return p.fail(KindBadDuration, at, message.CronDurationPositive, "")
	case d < minEvery:
		return p.fail(KindBadDuration, at, fmt.Sprintf(message.CronDurationMinimum, minEvery.String()), "")
	}

	ast.Every = d
	return true
}
