// Package inputlimit states the size limit of every string and list that the HTTP API and
// the worker protocol accept.
//
// A field has the default limit of its kind unless a table here names it, so a new field
// needs no entry. The limits are far above real use, and may rise but never fall. Rules
// about the meaning of a value, such as the length of a name, apply in addition.
package inputlimit

import (
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

const (
	maxText  = 16 << 10  // bytes of a string or key
	maxNote  = 64 << 10  // bytes of a note
	maxList  = 10_000    // items of a list, or entries of a map
	maxBatch = 1_000_000 // items of a list that programs fill until the message is full

	maxLabels    = 1000 // that a run requires
	maxSchedules = 1000 // in one batch

	// Smallest is the lowest limit. An input of at most this many bytes exceeds none.
	Smallest = 1000
)

// A Limit applies to a field and, if that is a list, to its items. The zero Limit is that
// of a payload: application data, which only the size of the request limits.
type Limit struct {
	Bytes int // of a string, or of a key of an object
	Items int // of a list, or entries of an object

	values *Limit // if set, the keys are the user's, and this is the limit of every value
}

var (
	standard = Limit{Bytes: maxText, Items: maxList}
	batch    = Limit{Bytes: maxText, Items: maxBatch}
	payload  = Limit{}
)

// fields holds the JSON fields and HTTP parameters whose limit is not the standard one.
var fields = map[string]Limit{
	"input": payload, "payload": payload, "result": payload, "value": payload, "params": payload, "ics": payload,

	"runs": batch, "steps": batch, "needs": batch, "times": batch, "days": batch, "tenants": batch,

	"schedules": {Bytes: maxText, Items: maxSchedules},
	"note":      {Bytes: maxNote, Items: maxList},
	"meta":      {Bytes: maxText, Items: maxList, values: &payload},
	"requires":  {Bytes: maxText, Items: maxLabels, values: &standard},
}

// Of returns the limit of a JSON field, or of an HTTP parameter or header. Like
// encoding/json, it ignores case.
func Of(field string) Limit {
	if l, ok := fields[strings.ToLower(field)]; ok {
		return l
	}
	return standard
}

// Member returns the limit of the value with the given key in an object that has limit l.
func (l Limit) Member(key string) Limit {
	if l.values != nil {
		return *l.values
	}
	return Of(key)
}

// IsPayload reports whether only the size of the request limits the field.
func (l Limit) IsPayload() bool { return l == payload }

// CheckText returns an [*Error] if a string of the field is too long.
func (l Limit) CheckText(field, text string) error {
	if l.IsPayload() || len(text) <= l.Bytes {
		return nil
	}
	return &Error{Field: field, Size: len(text), Max: l.Bytes, Unit: unitBytes}
}

// CheckItems returns an [*Error] if the field may not have n items.
func (l Limit) CheckItems(field string, n int) error {
	if l.IsPayload() || n <= l.Items {
		return nil
	}
	return &Error{Field: field, Size: n, Max: l.Items, Unit: unitItems}
}

const (
	unitBytes = "bytes"
	unitItems = "items"
)

// An Error reports a value above its limit. It wraps [store.ErrInvalid].
type Error struct {
	Field     string // such as "runs[1].requires"
	Size, Max int
	Unit      string
}

// Error implements error.
func (e *Error) Error() string {
	return fmt.Sprintf("%.200q must have at most %d %s, got %d", e.Field, e.Max, e.Unit, e.Size)
}

// Unwrap returns [store.ErrInvalid].
func (e *Error) Unwrap() error { return store.ErrInvalid }
