package inputlimit

import (
	"errors"
	"reflect"
	"strings"
	"sync"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// A batch may decode to maxExpansion times its size, plus baseBytes. Valid records stay well
// below that, since they have IDs or names. An empty one takes a byte, and decodes to hundreds.
const (
	maxExpansion = 40
	baseBytes    = 8 << 10
)

var errEmptyRecords = errors.New("the command has too many empty records")

// DecodeBatch is [store.DecodeBatch] for a client's data. It first refuses data that would
// take far more memory than any valid command of its size.
func DecodeBatch(data []byte) (*store.Batch, error) {
	budget := baseBytes + maxExpansion*int64(len(data))
	_, err := batchLayout().charge(data, &budget)
	if errors.Is(err, errEmptyRecords) { // the decoder reports malformed data
		return nil, err
	}
	return store.DecodeBatch(data)
}

// A layout describes what decoding MessagePack into a Go type allocates, apart from strings.
// It is nil for a scalar.
type layout struct {
	bytes  int64              // of each item of a slice, or of a pointer's struct
	item   *layout            // of a slice
	fields map[string]*layout // of a struct, by key; nil for a slice
}

var batchLayout = sync.OnceValue(func() *layout { return layoutOf(reflect.TypeFor[store.Batch]()) })

// layoutOf requires a type whose encoded fields do not contain it.
func layoutOf(t reflect.Type) *layout {
	switch t.Kind() {
	case reflect.Slice:
		return &layout{bytes: int64(t.Elem().Size()), item: layoutOf(t.Elem())}
	case reflect.Pointer:
		l := layoutOf(t.Elem())
		if l != nil {
			l.bytes += int64(t.Elem().Size())
		}
		return l
	case reflect.Struct:
		l := &layout{fields: make(map[string]*layout)}
		for f := range t.Fields() {
			if key, _, _ := strings.Cut(f.Tag.Get("msg"), ","); key != "" && key != "-" {
				l.fields[key] = layoutOf(f.Type)
			}
		}
		return l
	default:
		return nil
	}
}

// charge subtracts the memory of the first value in data from budget, and returns the rest of data.
func (l *layout) charge(data []byte, budget *int64) (rest []byte, err error) {
	var n uint32
	switch {
	case l == nil:
		return msgp.Skip(data)
	case l.fields != nil && msgp.NextType(data) == msgp.MapType:
		n, rest, err = msgp.ReadMapHeaderBytes(data)
		*budget -= l.bytes
	case l.fields == nil && msgp.NextType(data) == msgp.ArrayType:
		n, rest, err = msgp.ReadArrayHeaderBytes(data)
		*budget -= int64(n) * l.bytes
	default:
		return msgp.Skip(data)
	}
	if *budget < 0 {
		return nil, errEmptyRecords
	}

	for ; n > 0 && err == nil; n-- {
		inner := l.item
		if l.fields != nil {
			var key []byte
			key, rest, err = msgp.ReadMapKeyZC(rest)
			inner = l.fields[string(key)]
		}
		if err == nil {
			rest, err = inner.charge(rest, budget)
		}
	}
	return rest, err
}
