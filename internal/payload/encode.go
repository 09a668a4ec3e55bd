// Package payload encodes an application's values as JSON, and detects those that would
// not be decoded as they were.
//
// The encoding is that of encoding/json, except that a type whose pointer has both a
// marshaler and an unmarshaler also works if it is passed by value.
// encoding/json would skip the marshaler, but still call the unmarshaler.
package payload

import (
	"bytes"
	"encoding/json"
	"reflect"

	"github.com/escapement-go/scheduler/internal/fastjson"
)

// Encoded is the outcome of encoding a value. It shares no memory with the value.
type Encoded struct {
	JSON []byte
	Err  error
	Loss *Loss // nil if there is none, or if the value was not in the sample
}

// A Mode adjusts the comparison of a value with its round trip.
type Mode uint8

const (
	// Exact requires interfaces to keep their dynamic types, for a value that the same code
	// sees both before and after its round trip. Otherwise they need only keep their data,
	// as a small int does in a float64.
	Exact Mode = 1 << iota
	// Unsampled compares the value even if it is not in the sample.
	Unsampled

	input // see [EncodeInput]
)

// Encode encodes a value that will be decoded as T. If it may lose data and is in the
// sample, Encode compares it with its round trip. name, such as that of a task, selects the
// sample, so that a rare use of a type is examined beside a frequent one.
func Encode[T any](name string, v T) Encoded { return encode(name, v, 0) }

// EncodeInput is [Encode] for the input of a task. After [Follow], it also finds the
// losses of inputs that are not in the sample.
func EncodeInput[T any](task string, v T) Encoded { return encode(task, v, input) }

func encode[T any](name string, v T, mode Mode) Encoded {
	switch p := any(&v).(type) { // these need no allocation for an interface
	case *string:
		return encodeString(name, *p, mode)
	case *int:
		return encodeInt(*p)
	}
	return EncodeAs(name, reflect.TypeFor[T](), v, mode)
}

func encodeString(name, v string, mode Mode) Encoded {
	data, err := fastjson.Marshal(v)
	if bytes.Contains(data, replacement) {
		return EncodeAs(name, nil, v, mode)
	}
	return Encoded{JSON: data, Err: err}
}

func encodeInt(v int) Encoded {
	data, err := fastjson.Marshal(v)
	return Encoded{JSON: data, Err: err}
}

// replacement is what encoding/json writes in place of invalid UTF-8.
var replacement = func() []byte {
	data, _ := json.Marshal("\xff") // a string always encodes
	return bytes.Trim(data, `"`)
}()

// EncodeAs is [Encode] for a value that will be decoded as t, or as its own type if t is nil.
func EncodeAs(name string, t reflect.Type, v any, mode Mode) (e Encoded) {
	if v == nil {
		return Encoded{JSON: []byte("null")}
	}
	info := infoOf(reflect.TypeOf(v))
	if e.JSON, e.Err = info.marshal(v); e.Err != nil {
		return e
	}

	if t != nil && t != info.typ {
		info = infoOf(t)
	}
	replaced := bytes.Contains(e.JSON, replacement)
	if !info.lossy && !replaced {
		return e
	}

	compares := mode&Unsampled != 0 || info.sample.take(name)
	if !compares && mode&input != 0 && checkInputs.Load() {
		compares = replaced || !info.isEvidentlyKept(v)
	}
	if !compares {
		return e
	}

	sent := addressable(info.typ, reflect.ValueOf(v))
	e.Loss = findLoss(sent, e.JSON, comparison{exact: mode&Exact != 0})
	if e.Loss != nil && mode&input != 0 {
		e.Loss.unintended = findLoss(sent, e.JSON, comparison{trustsDecoders: true})
	}
	return e
}

// Marshal encodes v without looking for a loss. An [Encoded] value is returned as it is.
func Marshal(v any) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return []byte("null"), nil
	case Encoded:
		return v.JSON, v.Err
	}
	return infoOf(reflect.TypeOf(v)).marshal(v)
}

// addressable returns a variable of type t that holds v.
func addressable(t reflect.Type, v reflect.Value) reflect.Value {
	variable := reflect.New(t).Elem()
	variable.Set(v)
	return variable
}
