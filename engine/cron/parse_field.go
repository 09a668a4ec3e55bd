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

func (p *parser) parseField(f Field, w token, node *Node) bool {
	p.field = f
	if w.text == "*" {
		*node = Wildcard{}
		return true
	}

	if !p.checkChars(w) {
		return false
	}
	if w.text == "?" {
		*node = Wildcard{Question: true}
		return true
	}

	first, rest, list := strings.Cut(w.text, ",")
	if !list {
		n, ok := p.item(token{first, w.pos}, false)
		*node = n
		return ok
	}

	items := make([]Node, 0, 2+strings.Count(rest, ","))
	for text, pos := first, w.pos; ; {
		n, ok := p.item(token{text, pos}, true)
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

func (p *parser) checkChars(w token) bool {
	for i, c := range w.text {
		at := w.pos + i
		switch {
		case c >= '0' && c <= '9', c >= 'A' && c <= 'Z', c >= 'a' && c <= 'z', c == '*', c == ',', c == '-', c == '/':
		case (c == '(' || c == ')') && p.dialect.Has(Hashed):
		case c == '?' && !p.field.isDay():
			return p.fail(KindBadQuestion, at, message.CronQuestionField, message.HintFieldOrder)
		case c == '?' && w.text != "?":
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

// item parses one comma-separated element of a field.
func (p *parser) item(w token, inList bool) (Node, bool) {
	if w.text == "" {
		return nil, p.fail(KindShape, w.pos, message.CronEmptyItem, message.HintExtraComma)
	}

	// L, W and # are specific to the day fields.
	var n Node
	var done, ok bool
	switch p.field {
	case FieldDayOfMonth:
		n, done, ok = p.specialDay(w, inList)
	case FieldDayOfWeek:
		n, done, ok = p.specialWeekday(w, inList)
	default:
		done, ok = p.rejectModifiers(w)
	}
	if done {
		return n, ok
	}

	base, step, hasStep := strings.Cut(w.text, "/")
	n, ok = p.base(token{base, w.pos})
	if !ok {
		return nil, false
	}

	every := 1
	if hasStep {
		if every, ok = p.step(token{step, w.pos + len(base) + 1}, n); !ok {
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

// base parses the part of a list item before any "/step": *, H, a range or a value.
func (p *parser) base(w token) (Node, bool) {
	switch {
	case w.text == "*":
		return Wildcard{}, true
	case w.text == "":
		return nil, p.fail(KindBadStep, w.pos, message.CronStepNoBase, fmt.Sprintf(message.HintUse, "*/n"))
	case strings.Contains(w.text, "*"):
		return nil, p.fail(KindShape, w.pos, message.CronStarMixed, starHint(w.text))
	case p.dialect.Has(Hashed) && (w.text == "H" || strings.ContainsAny(w.text, "()")):
		return p.hash(w)
	case strings.Contains(w.text, "-"):
		r, ok := p.parseRange(w)
		return r, ok
	}

	v, ok := p.value(w)
	if ok && p.field == FieldDayOfWeek {
		v %= 7
	}
	return Value{v}, ok
}

func (p *parser) parseRange(w token) (Range, bool) {
	from, to, _ := strings.Cut(w.text, "-")
	if from == "" || to == "" || strings.Contains(to, "-") {
		return Range{}, p.fail(KindBadRange, w.pos, message.CronRangeEnds, fmt.Sprintf(message.HintUse, "from-to"))
	}

	a, ok := p.value(token{from, w.pos})
	if !ok {
		return Range{}, false
	}
	b, ok := p.value(token{to, w.pos + len(from) + 1})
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
		return Range{}, p.fail(KindBadRange, w.pos, message.CronRangeReversed, hint)
	}
	if p.field == FieldDayOfWeek && a == 7 { // 7-2 is 0-2, 7-7 is 0
		a, b = 0, b%7
	}

	return Range{a, b}, true
}

// maxStep exceeds the size of every field.
const maxStep = 9999

// step parses the number after a slash. n is the item before it.
func (p *parser) step(w token, n Node) (int, bool) {
	if strings.Contains(w.text, "/") {
		return 0, p.fail(KindBadStep, w.pos, message.CronTwoSlashes, "")
	}

	v, digits := number(w.text)
	switch {
	case !digits:
		return 0, p.fail(KindBadStep, w.pos, fmt.Sprintf(message.CronStepNotInteger, w.text), "")
	case v == 0:
		return 0, p.fail(KindBadStep, w.pos, message.CronStepZero, "")
	case v > maxStep:
		return 0, p.fail(KindBadStep, w.pos, message.CronStepTooLarge, "")
	}

	if b, single := n.(Value); single && !p.dialect.Has(NStep) {
		_, hi := p.field.bounds()
		return 0, p.fail(KindBadStep, w.pos-1, message.CronStepOnValue,
			fmt.Sprintf(message.HintDidYouMean, p.field.text(p.dialect, Step{Range{b.N, hi}, v})))
	}

	return v, true
}

// hash parses H or H(a-b), which stand for a value derived from the hash key.
func (p *parser) hash(w token) (Node, bool) {
	lo, hi := p.field.bounds()
	switch {
	case p.field == FieldYear:
		return nil, p.fail(KindBadHash, w.pos, message.CronHashInYear, "")
	case p.key == "":
		return nil, p.fail(KindBadHash, w.pos, message.CronHashNoKey, "")
	case w.text == "H":
		if p.field == FieldDayOfMonth {
			hi = 28 // a day that every month has
		}
		return Hash{From: lo, To: hi, Bare: true}, true
	}

	inner, opened := strings.CutPrefix(w.text, "H(")
	inner, closed := strings.CutSuffix(inner, ")")
	if !opened || !closed || strings.ContainsAny(inner, "()") || !strings.Contains(inner, "-") {
		return nil, p.fail(KindBadHash, w.pos, fmt.Sprintf(message.CronHashSyntax, w.text), message.HintHashSyntax)
	}
	r, ok := p.parseRange(token{inner, w.pos + 2})
	switch {
	case !ok:
		return nil, false
	case r.From > r.To:
		return nil, p.fail(KindBadHash, w.pos, message.CronHashReversed, "")
	}
	return Hash{From: r.From, To: r.To}, true
}
