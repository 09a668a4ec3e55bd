package reconcile

import (
	"cmp"
	"fmt"
	"math"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/store"
)

// maxName bounds the names of tasks, queues, tenants and schedules, in bytes.
const maxName = 255

// Name accepts any text that can be shown and found again: valid UTF-8 without control characters, of 1 to 255 bytes. what is
// the word for it in an error.
func Name(what, name string) error {
	if plain(name) {
		return nil
	}
	switch {
	case name == "":
		return fmt.Errorf("%s is empty: %w", what, store.ErrInvalid)
	case len(name) > maxName:
		return fmt.Errorf("%s of %d bytes is longer than %d: %w", what, len(name), maxName, store.ErrInvalid)
	case !utf8.ValidString(name):
		return fmt.Errorf("%s %q is not valid UTF-8: %w", what, name, store.ErrInvalid)
	}

	for _, r := range name {
		if unicode.IsControl(r) {
			return fmt.Errorf("%s %q has a control character: %w", what, name, store.ErrInvalid)
		}
	}
	return nil
}

// plain reports whether a name is fine at first sight, as most are: each run may have one.
func plain(name string) bool {
	for i := range len(name) {
		if name[i] < ' ' || name[i] > '~' {
			return false
		}
	}
	return name != "" && len(name) <= maxName
}

// Own is [Name] for what the application gives a name itself. Some names are the scheduler's.
func Own(what, name string) error {
	if name == store.Locks || name == store.SessionLabel {
		return fmt.Errorf("%s %q is the scheduler's own: %w", what, name, store.ErrInvalid)
	}
	return Name(what, name)
}

// Wants reports what is wrong with what a run wants of its worker. Runs that want the same have to say it in the same way, so it is in order.
func Wants(spec *store.Spec) (err error) {
	if spec.Within != 0 && spec.Within != Round(spec.Within) {
		err = fmt.Errorf("start within %v: want 1, 2 or 5 times a power of ten, in ns: %w", time.Duration(spec.Within), store.ErrInvalid)
	}
	for i, l := range spec.Labels {
		if i > 0 && cmp.Or(cmp.Compare(spec.Labels[i-1].Key, l.Key), cmp.Compare(spec.Labels[i-1].Value, l.Value)) >= 0 {
			err = cmp.Or(err, fmt.Errorf("labels are not in order: %w", store.ErrInvalid))
		}
		err = cmp.Or(err, Own("label", l.Key))
	}
	for i, u := range spec.Uses {
		if i > 0 && spec.Uses[i-1].Name >= u.Name || u.N == 0 {
			err = cmp.Or(err, fmt.Errorf("resources are not in order, or none of one is used: %w", store.ErrInvalid))
		}
		err = cmp.Or(err, Name("resource", u.Name))
	}
	return err
}

// Round rounds a positive number up to 1, 2 or 5 times a power of ten, as far as 64 bits go. So there are few of them.
func Round(n int64) int64 {
	for step := int64(1); ; step *= 10 {
		for _, m := range []int64{1, 2, 5} {
			if step > math.MaxInt64/10 || n <= m*step {
				return max(m*step, 1)
			}
		}
	}
}

// Time refuses a time that has no nanoseconds since 1970 in 64 bits.
func Time(t time.Time) error {
	if t.IsZero() || t.Year() < 1678 || t.Year() > 2261 {
		return fmt.Errorf("time %v cannot be represented: %w", t, store.ErrInvalid)
	}
	return nil
}

// Timeout refuses a timeout that no attempt could keep.
func Timeout(d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("timeout %v is not positive: %w", d, store.ErrInvalid)
	}
	return nil
}

// Expiry refuses a time to start in that is over at once.
func Expiry(d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("expiry %v is not positive: %w", d, store.ErrInvalid)
	}
	return nil
}

// Payload bounds what a run carries: its input, and in all what is attached to it.
func Payload(input []byte, meta []store.Pair, most int) error {
	if len(input) > most {
		return TooLarge("input", len(input), most)
	}
	size := 0
	for _, p := range meta {
		size += len(p.Key) + len(p.Value)
	}
	if size > most {
		return TooLarge("meta", size, most)
	}
	return nil
}

// TooLarge is the error for a payload of more bytes than allowed.
func TooLarge(what string, size, most int) error {
	return fmt.Errorf("%w: %s of %d bytes, and %d are the most: raise it with WithMaxPayload, or pass where the data is",
		store.ErrPayloadTooLarge, what, size, most)
}

// Backoff says how handler errors are retried. A zero field has its default.
type Backoff struct {
	Initial  time.Duration
	Max      time.Duration
	Factor   float64
	Jitter   float64
	Attempts uint32
}

// The defaults of retrying.
const (
	defaultAttempts = 25
	defaultInitial  = time.Second
	defaultMax      = time.Hour
	defaultFactor   = 2
	defaultJitter   = 1

	maxFactor = 1e300 // more changes nothing, and infinity cannot be written down
	noJitter  = 1e-300
)

// Retry returns the backoff as it is stored.
func (b Backoff) Retry() (store.Retry, error) {
	if b.Initial < 0 || b.Max < 0 || b.Factor != 0 && !(b.Factor >= 1) || b.Jitter < 0 || !(b.Jitter <= 1) {
		return store.Retry{}, fmt.Errorf("backoff %+v: durations and jitter must not be negative, jitter at most 1, factor at least 1: %w", b, store.ErrInvalid)
	}

	initial := cmp.Or(b.Initial, defaultInitial)
	if b.Attempts > math.MaxInt32 {
		b.Attempts = store.Unlimited
	}

	return store.Retry{
		Initial:  int64(initial),
		Max:      int64(max(cmp.Or(b.Max, defaultMax), initial)),
		Factor:   cmp.Or(min(b.Factor, maxFactor), defaultFactor),
		Jitter:   cmp.Or(b.Jitter, defaultJitter),
		Attempts: cmp.Or(b.Attempts, defaultAttempts),
	}, nil
}

// DefaultQueue is the queue of runs that name none.
const DefaultQueue = "default"

// NewSpec returns what is asked of a task's runs if nothing else is said.
func NewSpec(task string) store.Spec {
	retry, _ := Backoff{}.Retry() // the defaults obey the rules
	return store.Spec{Task: task, Queue: DefaultQueue, Priority: store.Normal, Retry: retry}
}
