package runspec

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/store"
)

// MaxName is the maximum length of a name in bytes.
const MaxName = 255

// CheckName requires 1 to 255 bytes of valid UTF-8 without control characters.
// what describes the name in the error.
func CheckName(what, name string) error {
	if isASCIIName(name) {
		return nil
	}
	switch {
	case name == "":
		return fmt.Errorf("%s is empty: %w", what, store.ErrInvalid)
	case len(name) > MaxName:
		return fmt.Errorf("%s of %d bytes is longer than %d: %w", what, len(name), MaxName, store.ErrInvalid)
	case !utf8.ValidString(name):
		return fmt.Errorf("%s %q is not valid UTF-8: %w", what, name, store.ErrInvalid)
	case strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("%s %q has a control character: %w", what, name, store.ErrInvalid)
	}
	return nil
}

// isASCIIName is the fast path of CheckName, which may be called for every run.
func isASCIIName(name string) bool {
	for i := range len(name) {
		if name[i] < ' ' || name[i] > '~' {
			return false
		}
	}
	return name != "" && len(name) <= MaxName
}

// CheckUnreservedName is like [CheckName], but also rejects internal names.
func CheckUnreservedName(what, name string) error {
	if name == store.Locks || name == store.SessionLabel {
		return fmt.Errorf("%s %q is reserved: %w", what, name, store.ErrInvalid)
	}
	return CheckName(what, name)
}

// CheckRequirements checks that a run's labels, resources and start deadline are in
// canonical form, so that equal requirements have equal encodings.
func CheckRequirements(spec *store.Spec) (err error) {
	if spec.Within != 0 && spec.Within != RoundUp(spec.Within) {
		err = fmt.Errorf("StartWithin %v must be rounded to 1, 2 or 5 times a power of ten nanoseconds, such as 500ms, 2s or 10s: %w", time.Duration(spec.Within), store.ErrInvalid)
	}
	for i, l := range spec.Labels {
		if i > 0 && cmp.Or(cmp.Compare(spec.Labels[i-1].Key, l.Key), cmp.Compare(spec.Labels[i-1].Value, l.Value)) >= 0 {
			err = cmp.Or(err, fmt.Errorf("labels must be sorted and unique: %w", store.ErrInvalid))
		}
		err = cmp.Or(err, CheckUnreservedName("label", l.Key))
	}
	for i, u := range spec.Uses {
		if i > 0 && spec.Uses[i-1].Name >= u.Name || u.N == 0 {
			err = cmp.Or(err, fmt.Errorf("resources must be sorted, unique and have positive amounts: %w", store.ErrInvalid))
		}
		err = cmp.Or(err, CheckName("resource", u.Name))
	}
	return err
}

// RoundUp rounds a positive n up to the series 1, 2, 5, 10, 20, 50, ..., at most 1e18.
// This keeps the number of distinct values small.
func RoundUp(n int64) int64 {
	for step := int64(1); ; step *= 10 {
		for _, m := range []int64{1, 2, 5} {
			if step > math.MaxInt64/10 || n <= m*step {
				return max(m*step, 1)
			}
		}
	}
}

// CheckTime rejects a time that does not fit in int64 Unix nanoseconds.
func CheckTime(t time.Time) error {
	if t.IsZero() || t.Year() < 1678 || t.Year() > 2261 {
		return fmt.Errorf("time %v must be within the years 1678 to 2261: %w", t, store.ErrInvalid)
	}
	return nil
}

const maxForecast = 35 * 24 * time.Hour

// CheckForecastRange rejects a range that is empty or too long to forecast.
func CheckForecastRange(from, to time.Time) error {
	if err := cmp.Or(CheckTime(from), CheckTime(to)); err != nil {
		return err
	}
	if window := to.Sub(from); window <= 0 || window > maxForecast {
		return fmt.Errorf("range from %v to %v must be non-empty and at most 35 days: %w", from, to, store.ErrInvalid)
	}
	return nil
}

// CheckPositive rejects a zero or negative duration.
func CheckPositive(what string, d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("%s %v is not positive: %w", what, d, store.ErrInvalid)
	}
	return nil
}

// CheckPayload limits a run's input and its metadata to limit bytes each.
func CheckPayload(input []byte, meta []store.Pair, limit int) error {
	if len(input) > limit {
		return PayloadTooLarge("input", len(input), limit)
	}
	size := 0
	for _, p := range meta {
		size += len(p.Key) + len(p.Value)
	}
	if size > limit {
		return PayloadTooLarge("meta", size, limit)
	}
	return nil
}

// PayloadTooLarge returns an error that wraps [store.ErrPayloadTooLarge].
func PayloadTooLarge(what string, size, limit int) error {
	return fmt.Errorf("%w: %s of %d bytes exceeds the limit of %d: raise --max-payload (in Go, WithMaxPayload), or pass a reference to the data",
		store.ErrPayloadTooLarge, what, size, limit)
}
