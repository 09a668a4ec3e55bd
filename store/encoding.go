package store

import (
	"bytes"

	"github.com/tinylib/msgp/msgp"
)

// mustEncode unwraps the result of MarshalMsg, which cannot fail for this package's types.
func mustEncode(data []byte, err error) []byte {
	if err != nil {
		panic("store: encode record: " + err.Error())
	}
	return data
}

func sameEncoding(a, b msgp.Marshaler) bool {
	return bytes.Equal(mustEncode(a.MarshalMsg(nil)), mustEncode(b.MarshalMsg(nil)))
}

// seekField returns the rest of an encoded record, starting at the named field's
// value. It returns nil if the field is missing or the record is malformed.
func seekField(data []byte, field string) []byte {
	n, rest, err := msgp.ReadMapHeaderBytes(data)
	for ; n > 0 && err == nil; n-- {
		var key []byte
		if key, rest, err = msgp.ReadMapKeyZC(rest); err != nil {
			break
		}
		if string(key) == field {
			return rest
		}
		rest, err = msgp.Skip(rest)
	}
	return nil
}

// nilIfEmpty returns nil for an empty slice, as decoding from disk would.
func nilIfEmpty(b []byte) []byte {
	if len(b) == 0 {
		return nil
	}
	return b
}
