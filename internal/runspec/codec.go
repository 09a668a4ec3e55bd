package runspec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An OptionValueDecoder reads one YAML or JSON value. It records type and range errors itself,
// so that it can report all of them with their positions.
type OptionValueDecoder interface {
	Is(keyword string) bool
	Text() string
	Bool() bool
	Count() int              // 0 to math.MaxInt32
	Duration() time.Duration // non-negative
	Number(low, high float64) float64
	StringMap() map[string]string
	CountMap() map[string]int
	ListMap() map[string][]string // a single value counts as a list
}

// A Kind is the type of an option's value, for the generators of clients.
type Kind uint8

// The kinds.
const (
	KindName Kind = iota
	KindBool
	KindCount
	KindNumber
	KindDuration
	KindChoice
	KindPairs   // strings by key
	KindLabels  // a string or a list of strings by key
	KindAmounts // counts by key
)

// A runOptionCodec converts one run option between its text form and a RunTemplate.
type runOptionCodec struct {
	Kind    Kind
	Keyword string   // accepted besides the values of Kind, if not empty
	Choices []string // of KindChoice
	Needs   string   // the option without which a run cannot have this one, if any

	schema map[string]any
	parse  func(OptionValueDecoder) any
	apply  func(t, defaults *RunTemplate, value any) error // value is from parse; nil selects the value in defaults
	render func(t *RunTemplate) (value any, present bool)
	equal  func(a, b *RunTemplate) bool

	off         any  // the text form of the value that render omits, or nil if it cannot override a task's
	zeroIsUnset bool // a zero value is like nil

	isPlacement bool         // see placement
	ownFlag     store.ByName // tells [Inherit] that a placement option is complete

	// These functions are optional.
	renderOver func(t, defaults *RunTemplate) (any, bool)    // for a map whose entries can be removed
	rebase     func(t, from, to *RunTemplate)                // for a map, whose entries are inherited one by one
	inherit    func(t, defaults *RunTemplate)                // fills in what t lacks; see [Inherit]
	rule       func(spec *store.Spec, attempts uint32) error // see withRule
}

// needs marks an option that has no effect without the option named other.
func needs(other string, c runOptionCodec) runOptionCodec {
	c.Needs = other
	return c
}

// withRule adds a conflict check to c, the codec of one run option. For example, the
// rule for AtMostOnce rejects a request for several attempts. [Resolve] calls every rule
// after all options are applied, even if the rule's option is unset. A rule receives
// Resolve's arguments and may modify spec.
func withRule(c runOptionCodec, rule func(spec *store.Spec, attempts uint32) error) runOptionCodec {
	c.rule = rule
	return c
}

// scalarCodec returns a codec for a plain value. The zero value is omitted from output.
func scalarCodec[T comparable](kind Kind, jsonType any, field func(*RunTemplate) *T, parse func(OptionValueDecoder) T) runOptionCodec {
	var zero T
	return runOptionCodec{
		Kind:   kind,
		schema: map[string]any{"type": jsonType},
		parse:  func(d OptionValueDecoder) any { return parse(d) },
		apply: func(t, defaults *RunTemplate, value any) error {
			own, isSet := value.(T)
			if !isSet {
				own = *field(defaults)
			}
			*field(t) = own
			return nil
		},
		render:  func(t *RunTemplate) (any, bool) { return *field(t), *field(t) != zero },
		equal:   func(a, b *RunTemplate) bool { return *field(a) == *field(b) },
		inherit: func(t, defaults *RunTemplate) { *field(t) = cmp.Or(*field(t), *field(defaults)) },
	}
}

func boolCodec(field func(*RunTemplate) *bool) runOptionCodec {
	c := scalarCodec(KindBool, "boolean", field, OptionValueDecoder.Bool)
	c.off = false
	return c
}

// nameCodec returns the codec for a run option that is a name, such as the queue. The
// name must pass [CheckName]. If it is empty, the task's default for the option applies.
func nameCodec(what string, field func(*RunTemplate) *string) runOptionCodec {
	c := scalarCodec(KindName, "string", field, OptionValueDecoder.Text)
	c.apply = func(t, defaults *RunTemplate, value any) error {
		name, _ := value.(string)
		if *field(t) = cmp.Or(name, *field(defaults)); name == "" {
			return nil
		}
		return CheckName(what, name)
	}
	return c
}

// delayCodec returns the codec of a duration option that can be 0.
func delayCodec(field func(*RunTemplate) *int64) runOptionCodec {
	c := scalarCodec(KindDuration, "string", field, func(d OptionValueDecoder) int64 { return int64(d.Duration()) })
	c.render = func(t *RunTemplate) (any, bool) { return time.Duration(*field(t)).String(), *field(t) != 0 }
	return c
}

// durationCodec returns the codec of a duration option where 0 means the task's default.
func durationCodec(field func(*RunTemplate) *int64) runOptionCodec {
	c := delayCodec(field)
	c.zeroIsUnset = true
	return c
}

// noLimit is the parsed form of "none" for a [limitCodec].
type noLimit struct{}

// limitCodec returns the codec of a duration option that "none" turns off, even if the
// task has a default. Zero has that meaning too if zeroIsNone is set, which it is for the
// options that accept zero in Go. For the others, zero selects the task's default.
func limitCodec(zeroIsNone bool, field func(*RunTemplate) *int64) runOptionCodec {
	base := delayCodec(field)
	c := base
	c.Keyword, c.off = "none", "none"
	c.zeroIsUnset = !zeroIsNone
	c.parse = func(d OptionValueDecoder) any {
		if d.Is("none") {
			return noLimit{}
		}
		return base.parse(d)
	}
	c.apply = func(t, defaults *RunTemplate, value any) error {
		if value == (noLimit{}) {
			*field(t) = 0
			return nil
		}
		return base.apply(t, defaults, value)
	}
	return c
}

// countCodec returns the codec for a run option that is a non-negative integer. If
// the value is 0, the task's default for the option applies.
func countCodec(field func(*RunTemplate) *uint32) runOptionCodec {
	c := scalarCodec(KindCount, "integer", field, func(d OptionValueDecoder) uint32 { return uint32(d.Count()) })
	c.schema["minimum"] = 0
	c.zeroIsUnset = true
	return c
}

// numberCodec returns a codec for a non-negative number in [low, high]. A value
// equal to def is omitted from output.
func numberCodec(low, high, def float64, field func(*RunTemplate) *float64) runOptionCodec {
	c := scalarCodec(KindNumber, "number", field, func(d OptionValueDecoder) float64 { return max(d.Number(low, high), explicitZero) })
	c.off = def
	c.schema["minimum"] = low
	if high < maxFactor { // otherwise unbounded
		c.schema["maximum"] = high
	}
	c.render = func(t *RunTemplate) (any, bool) {
		if *field(t) == explicitZero {
			return 0, true
		}
		return *field(t), *field(t) != def
	}
	return c
}

// withKeyword extends a codec so that the given keyword stands for one special value.
func withKeyword[T comparable](base runOptionCodec, field func(*RunTemplate) *T, keyword string, value T) runOptionCodec {
	c := base
	c.Keyword = keyword
	c.parse = func(d OptionValueDecoder) any {
		if d.Is(keyword) {
			return value
		}
		return base.parse(d)
	}
	c.render = func(t *RunTemplate) (any, bool) {
		if *field(t) == value {
			return keyword, true
		}
		return base.render(t)
	}
	return c
}

func timeoutCodec() runOptionCodec {
	field := func(t *RunTemplate) *int64 { return &t.Timeout }
	return withKeyword(durationCodec(field), field, "none", store.NoTimeout)
}

func attemptsCodec() runOptionCodec {
	field := func(t *RunTemplate) *uint32 { return &t.Retry.Attempts }
	c := countCodec(field)
	c.schema["type"], c.schema["pattern"] = []string{"integer", "string"}, "^unlimited$"
	return withKeyword(c, field, "unlimited", store.Unlimited)
}

func priorityCodec() runOptionCodec {
	names := []string{store.Low.String(), store.Normal.String(), store.High.String(), store.Critical.String()}
	return runOptionCodec{
		Kind:    KindChoice,
		Choices: names,
		schema:  map[string]any{"enum": names},
		parse:   func(d OptionValueDecoder) any { return d.Text() },
		apply: func(t, defaults *RunTemplate, value any) error {
			name, _ := value.(string)
			class := slices.Index(names, cmp.Or(name, defaults.Priority.String()))
			if class < 0 {
				return fmt.Errorf("priority %q: want low, normal, high or critical: %w", name, store.ErrInvalid)
			}
			t.Priority = store.Priority(class)
			return nil
		},
		render: func(t *RunTemplate) (any, bool) { return t.Priority, true },
		equal:  func(a, b *RunTemplate) bool { return a.Priority == b.Priority },
	}
}

func metaCodec() runOptionCodec {
	toMap := func(pairs []store.Pair) map[string]string {
		m := make(map[string]string, len(pairs))
		for _, p := range pairs {
			m[p.Key] = p.Value
		}
		return m
	}
	return runOptionCodec{
		Kind:   KindPairs,
		schema: map[string]any{"type": "object", "additionalProperties": map[string]any{"type": "string"}},
		parse:  func(d OptionValueDecoder) any { return d.StringMap() },
		apply: func(t, defaults *RunTemplate, value any) error {
			meta := toMap(defaults.Meta)
			overrides, _ := value.(map[string]string)
			maps.Copy(meta, overrides)

			t.Meta = nil
			for _, key := range slices.Sorted(maps.Keys(meta)) {
				if err := CheckName("meta key", key); err != nil {
					return err
				}
				t.Meta = append(t.Meta, store.Pair{Key: key, Value: meta[key]})
			}
			return nil
		},
		render: func(t *RunTemplate) (any, bool) { return toMap(t.Meta), len(t.Meta) > 0 },
		equal:  func(a, b *RunTemplate) bool { return slices.Equal(a.Meta, b.Meta) },
		rebase: func(t, from, to *RunTemplate) { t.Meta = rebaseEntries(t.Meta, from.Meta, to.Meta, pairKey) },
	}
}
