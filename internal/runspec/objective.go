package runspec

import (
	"cmp"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/store"
)

// CheckObjective returns an error that wraps [store.ErrInvalid] unless o is valid or nil.
func CheckObjective(o *store.Objective) error {
	if o == nil {
		return nil
	}
	if err := objective.Target(*o).Check(); err != nil {
		return fmt.Errorf("%w: %w", err, store.ErrInvalid)
	}
	return nil
}

// objectiveCodec returns the codec of one value of a task's objective. Setting any of them, even
// to zero, gives the task an objective.
func objectiveCodec[T comparable](kind Kind, jsonType string, field func(*store.Objective) *T, parse func(OptionValueDecoder) T) runOptionCodec {
	value := func(t *RunTemplate) (v T) {
		if t.Objective != nil {
			v = *field(t.Objective)
		}
		return v
	}
	return runOptionCodec{
		Kind:   kind,
		schema: map[string]any{"type": jsonType},
		parse:  func(d OptionValueDecoder) any { return parse(d) },
		apply: func(t, _ *RunTemplate, parsed any) error {
			if own, isSet := parsed.(T); isSet {
				t.Objective = new(*cmp.Or(t.Objective, new(store.Objective))) // it may be shared
				*field(t.Objective) = own
			}
			return CheckObjective(t.Objective)
		},
		render: func(t *RunTemplate) (any, bool) { return value(t), t.Objective != nil },
		equal: func(a, b *RunTemplate) bool {
			return (a.Objective == nil) == (b.Objective == nil) && value(a) == value(b)
		},
	}
}

func objectiveDurationCodec(field func(*store.Objective) *int64) runOptionCodec {
	c := objectiveCodec(KindDuration, "string", field, func(d OptionValueDecoder) int64 { return int64(d.Duration()) })
	c.render = func(t *RunTemplate) (any, bool) {
		if t.Objective == nil {
			return nil, false
		}
		return time.Duration(*field(t.Objective)).String(), *field(t.Objective) != 0
	}
	return c
}

func tolerateCodec() runOptionCodec {
	c := objectiveCodec(KindNumber, "number", func(o *store.Objective) *float64 { return &o.Tolerate }, func(d OptionValueDecoder) float64 { return d.Number(0, 1) })
	c.schema["minimum"], c.schema["exclusiveMaximum"] = 0, 1
	return c
}
