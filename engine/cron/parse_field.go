package cron

import (
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
)

// bounds returns the field's inclusive range. Weekdays are 0 to 6.
func (f Field) bounds() (lo, hi int) {
	switch f {
	case FieldSecond, FieldMinute:
		return 0, 59
	case FieldHour:
		return 0, 23
	case FieldDayOfMonth:
		return 1, 31
	case FieldMonth:
		return 1, 12
	case FieldDayOfWeek:
		return 0, 6
	default:
		return minYear, maxYear
	}
}

func (f Field) isDay() bool { return f == FieldDayOfMonth || f == FieldDayOfWeek }

func (p *parser) parseField(f Field, tok token, node *Node) bool {
	p.field = f
	if tok.text == "*" {
		*node = Wildcard{}
		return true
	}

	if !p.checkChars(tok) {
		return false
	}
	if tok.text == "?" {
		*node = Wildcard{Question: true}
		return true
	}

	first, rest, list := strings.Cut(tok.text, ",")
	if !list {
		n, ok := p.parseItem(token{first, tok.pos}, false)
		*node = n
		return ok
	}

	items := make([]Node, 0, 2+strings.Count(rest, ","))
	for text, pos := first, tok.pos; ; {
		n, ok := p.parseItem(token{text, pos}, true)
		if !ok {
			return false
		}
		items = append(items, n)
		if !list {
			*node = List{items}
			return true
		}
		pos += len(text) + 1
		text, rest, list = strings.Cut(rest, ",")
	}
}

func (p *parser) checkChars(tok token) bool {
	for i, c := range tok.text {
		at := tok.pos + i
		switch {
		case c >= '0' && c <= '9', c >= 'A' && c <= 'Z', c >= 'a' && c <= 'z', c == '*', c == ',', c == '-', c == '/':
		case (c == '(' || c == ')') && p.dialect.Has(Hashed):
		case c == '?' && !p.field.isDay():
			return p.fail(KindBadQuestion, at, message.CronQuestionField, message.HintFieldOrder)
		case c == '?' && tok.text != "?":
			return p.fail(KindBadQuestion, at, message.CronQuestionAlone, "")
		case c == '?':
		case (c == '#' || c == '+') && p.field != FieldDayOfWeek:
			return p.fail(KindBadModifier, at, message.CronWeekdayModifier, "")
		case c == '+':
			return p.fail(KindBadModifier, at, message.CronPlusPosition, "")
		case c == '#':
		default:
			return p.fail(KindBadChar, at, fmt.Sprintf(message.CronBadCharacter, c), charHint(c))
		}
	}
	return true
}

func (p *parser) parseItem(tok token, inList bool) (Node, bool) {
	if tok.text == "" {
		return nil, p.fail(KindShape, tok.pos, message.CronEmptyItem, message.HintExtraComma)
	}

	// L, W and # are specific to the day fields.
	var n Node
	var done, ok bool
	switch p.field {
	case FieldDayOfMonth:
		n, done, ok = p.parseDayModifier(tok, inList)
	case FieldDayOfWeek:
		n, done, ok = p.parseWeekdayModifier(tok, inList)
	default:
		done, ok = p.rejectModifiers(tok)
	}
	if done {
		return n, ok
	}

	base, step, hasStep := strings.Cut(tok.text, "/")
	n, ok = p.parseBase(token{base, tok.pos})
	if !ok {
		return nil, false
	}

	every := 1
	if hasStep {
		if every, ok = p.parseStep(token{step, tok.pos + len(base) + 1}, n); !ok {
			return nil, false
		}
	}

	if r, isRange := n.(Range); isRange && r.From == r.To {
		return Value{r.From}, true // 5-5 and 5-5/2 match only 5, unlike 5/2
	}

	if !hasStep {
		return n, true
	}
	return Step{Of: n, N: every}, true
}

// parseBase parses the part of a list item before any "/step": *, H, a range or a value.
func (p *parser) parseBase(tok token) (Node, bool) {
	switch {
	case tok.text == "*":
		return Wildcard{}, true
	case tok.text == "":
		return nil, p.fail(KindBadStep, tok.pos, message.CronStepNoBase, fmt.Sprintf(message.HintUse, "*/n"))
	case strings.Contains(tok.text, "*"):
		return nil, p.fail(KindShape, tok.pos, message.CronStarMixed, starHint(tok.text))
	case p.dialect.Has(Hashed) && (tok.text == "H" || strings.ContainsAny(tok.text, "()")):
		return p.parseHash(tok)
	case strings.Contains(tok.text, "-"):
		r, ok := p.parseRange(tok)
		return r, ok
	}

	v, ok := p.parseValue(tok)
	if ok && p.field == FieldDayOfWeek {
		v %= 7
	}
	return Value{v}, ok
}

func (p *parser) parseRange(tok token) (Range, bool) {
	from, to, _ := strings.Cut(tok.text, "-")
	if from == "" || to == "" || strings.Contains(to, "-") {
		return Range{}, p.fail(KindBadRange, tok.pos, message.CronRangeEnds, fmt.Sprintf(message.HintUse, "from-to"))
	}

	a, ok := p.parseValue(token{from, tok.pos})
	if !ok {
		return Range{}, false
	}
	b, ok := p.parseValue(token{to, tok.pos + len(from) + 1})
	if !ok {
		return Range{}, false
	}

	if p.field == FieldDayOfWeek && b == 0 && a > 0 && (to[0] > '9' || p.dialect.Has(Wrap)) {
		b = 7 // a Sunday that ends a range comes after Saturday
	}

	if a > b && (!p.dialect.Has(Wrap) || p.field == FieldYear) {
		hint := message.HintReversedRange // swapping the ends would select the opposite values
		if p.field == FieldYear {
			hint = fmt.Sprintf(message.HintDidYouMean, to+"-"+from)
		}
		return Range{}, p.fail(KindBadRange, tok.pos, message.CronRangeReversed, hint)
	}
	if p.field == FieldDayOfWeek && a == 7 { // 7-2 is 0-2, 7-7 is 0
		a, b = 0, b%7
	}

	return Range{a, b}, true
}

// maxStep is the largest n accepted in "*/n". No field has that many values.
const maxStep = 9999

// parseStep parses the number after a slash. n is the item before it.
func (p *parser) parseStep(tok token, n Node) (int, bool) {
	if strings.Contains(tok.text, "/") {
		return 0, p.fail(KindBadStep, tok.pos, message.CronTwoSlashes, "")
	}

	v, digits := parseDigits(tok.text)
	switch {
	case !digits:
		return 0, p.fail(KindBadStep, tok.pos, fmt.Sprintf(message.CronStepNotInteger, tok.text), "")
	case v == 0:
		return 0, p.fail(KindBadStep, tok.pos, message.CronStepZero, "")
	case v > maxStep:
		return 0, p.fail(KindBadStep, tok.pos, message.CronStepTooLarge, "")
	}

	if b, single := n.(Value); single && !p.dialect.Has(NStep) {
		_, hi := p.field.bounds()
		return 0, p.fail(KindBadStep, tok.pos-1, message.CronStepOnValue,
			fmt.Sprintf(message.HintDidYouMean, p.field.format(p.dialect, Step{Range{b.N, hi}, v})))
	}

	return v, true
}

// parseHash parses H or H(a-b), which stand for a value derived from the hash key.
func (p *parser) parseHash(tok token) (Node, bool) {
	lo, hi := p.field.bounds()
	switch {
	case p.field == FieldYear:
		return nil, p.fail(KindBadHash, tok.pos, message.CronHashInYear, "")
	case p.hashKey == "":
		return nil, p.fail(KindBadHash, tok.pos, message.CronHashNoKey, "")
	case tok.text == "H":
		if p.field == FieldDayOfMonth {
			hi = 28 // a day that every month has
		}
		return Hash{From: lo, To: hi, Bare: true}, true
	}

	inner, opened := strings.CutPrefix(tok.text, "H(")
	inner, closed := strings.CutSuffix(inner, ")")
	if !opened || !closed || strings.ContainsAny(inner, "()") || !strings.Contains(inner, "-") {
		return nil, p.fail(KindBadHash, tok.pos, fmt.Sprintf(message.CronHashSyntax, tok.text), message.HintHashSyntax)
	}
	r, ok := p.parseRange(token{inner, tok.pos + 2})
	switch {
	case !ok:
		return nil, false
	case r.From > r.To:
		return nil, p.fail(KindBadHash, tok.pos, message.CronHashReversed, "")
	}
	return Hash{From: r.From, To: r.To}, true
}
