// Package typederr represents the errors that an application declares with a name and
// a payload, so that they can be stored as data and matched in another process.
package typederr

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// The limits are small because each step that a failure skips stores a copy.
const (
	// MaxBytes limits the [Set.Size] of the typed errors in one error.
	MaxBytes = 2 << 10
	// MaxStoredBytes limits their payloads after a codec has encoded them.
	MaxStoredBytes = 4 << 10
)

// A Set holds the JSON payloads of typed errors by name. It is immutable once shared.
type Set map[string]json.RawMessage

// Size returns the approximate length of the set's JSON encoding.
func (s Set) Size() (n int) {
	for name, payload := range s {
		n += entrySize(name, payload)
	}
	return n
}

func entrySize(name string, payload []byte) int { return len(name) + len(payload) + len(`"":,`) }

// A Carrier is an error with typed errors. They hide any in the errors that it wraps.
type Carrier interface {
	error
	TypedErrors() Set
}

// Attach returns an error that has the message of err and wraps it, and whose typed
// errors are exactly those in set.
func Attach(err error, set Set) error { return &attachedError{err, set} }

// Drop returns err without its typed errors, and adds the reason to its message.
func Drop(err, reason error) error {
	return Attach(fmt.Errorf("%w (typed error not stored: %v)", err, reason), nil)
}

type attachedError struct {
	err error
	set Set
}

func (e *attachedError) Error() string    { return e.err.Error() }
func (e *attachedError) Unwrap() error    { return e.err }
func (e *attachedError) TypedErrors() Set { return e.set }

// Of returns the typed errors in err's tree, or nil. In the order of [errors.As], it takes
// the first of each name that fits within [MaxBytes]. Matching and storing both use it,
// so a stored error matches whatever the original did.
func Of(err error) (set Set) {
	collect(err, &set)
	return set
}

func collect(err error, into *Set) {
	switch e := err.(type) { //nolint:errorlint // the recursion visits wrapped errors
	case Carrier:
		own := e.TypedErrors()
		for _, name := range slices.Sorted(maps.Keys(own)) {
			if _, seen := (*into)[name]; seen || into.Size()+entrySize(name, own[name]) > MaxBytes {
				continue
			}
			if *into == nil {
				*into = make(Set)
			}
			(*into)[name] = own[name]
		}
	case interface{ Unwrap() error }:
		collect(e.Unwrap(), into)
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			collect(part, into)
		}
	}
}

// Encode returns the stored form of s, or nil if s is empty. seal applies the codec.
func (s Set) Encode(seal func(plain []byte) ([]byte, error)) (*store.TypedErrors, error) {
	if len(s) == 0 {
		return nil, nil
	}
	data, err := json.Marshal(s)
	if err == nil {
		data, err = seal(data)
	}
	if err != nil {
		return nil, err
	}
	return &store.TypedErrors{Names: slices.Sorted(maps.Keys(s)), Payloads: data}, nil
}

// Decode returns the set whose [store.TypedErrors].Payloads the codec decoded to plain.
func Decode(plain []byte) (set Set, err error) {
	if len(plain) > 0 && json.Unmarshal(plain, &set) != nil { // the cause may quote the payload
		return nil, errors.New("the payloads are not a JSON object")
	}
	return set, nil
}

// Check returns an error unless t is nil or may be stored by a node with the given payload
// limit. The error wraps [store.ErrPayloadTooLarge] or [store.ErrInvalid].
func Check(t *store.TypedErrors, maxPayload int) error {
	if t == nil {
		return nil
	}
	names := 0
	for _, name := range t.Names {
		names += entrySize(name, nil)
	}
	switch limit := min(maxPayload, MaxStoredBytes); {
	case len(t.Payloads) > limit:
		return fmt.Errorf("%w: %d encoded bytes exceed the limit of %d", store.ErrPayloadTooLarge, len(t.Payloads), limit)
	case names == 0 || names > MaxBytes || len(t.Payloads) > 0 && !json.Valid(t.Payloads):
		return fmt.Errorf("typed errors need names of at most %d bytes in all, and JSON payloads: %w", MaxBytes, store.ErrInvalid)
	}
	return nil
}
