// Package jsonerr removes a document's data from the errors of decoding it.
package jsonerr

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

var errRedacted = errors.New("error details redacted because they may reveal a payload protected by the codec")

// Redact returns the decoding error err without values and map keys. A type mismatch stays a
// *[json.UnmarshalTypeError]; any other error is replaced. target is the type of the
// destination, which tells field names from map keys, or nil if it is unknown.
func Redact(err error, target reflect.Type) error {
	if err == nil {
		return nil
	}
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return errRedacted
	}

	// Copy only known fields: Go 1.27 adds the cause, which may quote a value.
	kind, _, _ := strings.Cut(mismatch.Value, " ") // "number 5000"
	redacted := &json.UnmarshalTypeError{Value: kind, Type: mismatch.Type, Offset: mismatch.Offset}
	if !pathsIncludeKeys() {
		redacted.Field = mismatch.Field
	} else if target != nil {
		redacted.Field = declaredPath(target, mismatch.Field)
	}
	if redacted.Field != "" {
		redacted.Struct = mismatch.Struct
	}
	return redacted
}

// Describe explains the decoding error err in a phrase that has no values; see [Redact].
func Describe(err error, target reflect.Type) string {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](Redact(err, target))
	if !ok {
		return "a value is not valid for its type"
	}
	if mismatch.Field == "" {
		return fmt.Sprintf("got a JSON %s, expected %v", mismatch.Value, mismatch.Type)
	}
	return fmt.Sprintf("field %s is a JSON %s, expected %v", mismatch.Field, mismatch.Value, mismatch.Type)
}

// pathsIncludeKeys reports whether encoding/json puts map keys in the path of an error,
// as it does by default since Go 1.27.
var pathsIncludeKeys = sync.OnceValue(func() bool {
	err := json.Unmarshal([]byte(`{"key": ""}`), new(map[string]int))
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	return !ok || mismatch.Field != ""
})

// declaredPath returns the struct fields on a dotted path into t. It stops at a map,
// because a key may contain dots.
func declaredPath(t reflect.Type, path string) string {
	var names []string
	for segment := range strings.SplitSeq(path, ".") {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if t.Kind() == reflect.Slice || t.Kind() == reflect.Array {
			t = t.Elem() // the segment is an index
			continue
		}
		if t.Kind() != reflect.Struct {
			break
		}

		fields := reflect.VisibleFields(t)
		at := slices.IndexFunc(fields, func(f reflect.StructField) bool {
			return f.IsExported() && strings.EqualFold(jsonName(f), segment)
		})
		if at < 0 {
			break
		}
		names, t = append(names, jsonName(fields[at])), fields[at].Type
	}
	return strings.Join(names, ".")
}

func jsonName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return cmp.Or(name, f.Name)
}
