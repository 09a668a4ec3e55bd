package payload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/internal/message"
)

// A Loss is a difference between a value and its round trip through JSON. It names only types
// and fields, never data or map keys, so it can be logged.
type Loss struct {
	Field string // such as "shop.Order.total", or the value's type outside of structs

	format string
	types  []any // the format's arguments after Field

	unintended *Loss
}

// Unintended returns the first loss of an input that is not the work of a custom unmarshaler,
// such as a default that it fills in. It returns nil if there is none, or if l is nil.
func (l *Loss) Unintended() *Loss {
	if l == nil {
		return nil
	}
	return l.unintended
}

// String describes the loss and its remedy.
func (l *Loss) String() string { return fmt.Sprintf(l.format, append([]any{l.Field}, l.types...)...) }

// findLoss returns the first difference between v and what data decodes as, or nil.
func findLoss(v reflect.Value, data []byte, c comparison) *Loss {
	decoded := reflect.New(v.Type())
	ok := decodes(data, decoded.Interface())

	c.visited = make(map[visit]bool)
	loss := c.compare(v, decoded.Elem())
	switch {
	case loss == nil && ok:
		return nil
	case loss == nil:
		loss = &Loss{format: message.LossUndecodable}
	case !ok && loss.format == message.LossDiffers:
		loss.format = message.LossUndecodable
	}
	loss.Field = cmp.Or(loss.Field, v.Type().String())
	return loss
}

// decodes drops the error, which may quote the data. It also recovers from a panic of an
// unmarshaler, which this process might otherwise never call.
func decodes(data []byte, target any) (ok bool) {
	defer func() { _ = recover() }()
	return json.Unmarshal(data, target) == nil
}

// A comparison walks a value that was sent and the one that its reader would get.
type comparison struct {
	exact    bool           // see Exact
	bypassed bool           // marshalers that need a pointer were not called
	contents bool           // also compare bytes, and the encodings of trusted values
	visited  map[visit]bool // a custom marshaler may allow cycles

	trustsDecoders bool // see [Loss.Unintended]
	normalized     bool // inside a value whose unmarshaler is trusted, so only dropped data counts

	// shallow is set inside a value with a marshaler, which may take a lock that the type does
	// not show. Following a reference without that lock could crash the process.
	shallow bool
}

type visit struct {
	typ       reflect.Type
	sent, got uintptr
}

func (c *comparison) compare(sent, got reflect.Value) *Loss {
	info := infoOf(sent.Type())
	if c.trustsDecoders && info.normalizes && !c.normalized {
		inside := *c
		inside.normalized = true
		return inside.compare(sent, got)
	}

	loss := c.compareAs(info, sent, got)
	if c.normalized && loss != nil && loss.format == message.LossDiffers {
		return nil
	}
	return loss
}

func (c *comparison) compareAs(info *typeInfo, sent, got reflect.Value) *Loss {
	marshaled := info.methods.marshals && (!c.bypassed || info.marshalsAt(sent))
	switch {
	case marshaled && info.hasLock: // only its marshaler can read it safely
		return nil
	case marshaled && info.opaque && c.contents && sent.CanInterface() && !c.shallow:
		return differsUnless(bytes.Equal(reencode(sent), reencode(got)))
	case marshaled && info.opaque: // an enclosing type's unmarshaler may still have dropped it
		return differsUnless(!c.bypassed || !got.IsZero() || isEmpty(sent))
	case marshaled && sent.Kind() != reflect.String && !c.shallow:
		inside := *c
		inside.shallow = true
		return inside.compare(sent, got)
	case c.shallow && isReference(sent) || isPrivateReference(sent) && c.bypassed:
		return compareSizes(sent, got)
	}

	switch sent.Kind() {
	case reflect.Struct:
		return c.compareStructs(info, sent, got)
	case reflect.Pointer:
		return c.comparePointers(sent, got)
	case reflect.Interface:
		return c.compareInterfaces(sent, got)
	case reflect.Map:
		return c.compareMaps(sent, got)
	case reflect.Slice, reflect.Array:
		loss := differsUnless(sent.Len() == got.Len())
		if sent.Type().Elem() == reflect.TypeFor[byte]() {
			return cmp.Or(loss, differsUnless(!c.contents || sameBytes(sent, got)))
		}
		for i := 0; i < sent.Len() && loss == nil; i++ {
			loss = c.compare(sent.Index(i), got.Index(i))
		}
		return loss
	case reflect.String:
		if sent.String() == got.String() || sent.Type() == reflect.TypeFor[json.Number]() { // an empty number becomes 0
			return nil
		}
		return cmp.Or(invalidText(sent), differsUnless(false))
	case reflect.Func, reflect.Chan:
		return nil
	default:
		return differsUnless(sent.Equal(got))
	}
}

func (c *comparison) compareStructs(info *typeInfo, sent, got reflect.Value) *Loss {
	t := info.typ
	for i := range t.NumField() {
		var loss *Loss
		f := t.Field(i)
		switch {
		case !holdsData(t, f):
		case !isDropped(f):
			loss = c.compare(sent.Field(i), got.Field(i))
		case !isEmpty(sent.Field(i)) && isEmpty(got.Field(i)): // an unmarshaler may restore it
			loss = &Loss{format: message.LossUnexported}
		case c.bypassed && !isEmpty(sent.Field(i)): // or set a default
			loss = c.compare(sent.Field(i), got.Field(i))
		}
		if loss == nil {
			continue
		}

		name := f.Name
		if t.Name() != "" {
			name = t.String() + "." + name
		}
		loss.Field = cmp.Or(loss.Field, name)
		return loss
	}
	return nil
}

func (c *comparison) comparePointers(sent, got reflect.Value) *Loss {
	at := visit{sent.Type(), sent.Pointer(), got.Pointer()}
	switch {
	case sent.IsNil() || c.visited[at]:
		return nil
	case got.IsNil(): // right if the target encodes as null, or embeds nothing
		return differsUnless(isEmpty(sent.Elem()) || encodesAs(sent, "null"))
	}
	c.visited[at] = true
	return c.compare(sent.Elem(), got.Elem())
}

func (c *comparison) compareMaps(sent, got reflect.Value) *Loss {
	opaqueKeys := infoOf(sent.Type().Key()).opaque // equal times may be distinct keys
	for key, element := range sent.Seq2() {
		var loss *Loss
		if decoded := got.MapIndex(key); decoded.IsValid() {
			loss = c.compare(element, decoded)
		} else if !opaqueKeys {
			loss = cmp.Or(invalidText(key), differsUnless(false))
		}
		if loss != nil {
			return loss
		}
	}
	return differsUnless(sent.Len() == got.Len())
}

func (c *comparison) compareInterfaces(sent, got reflect.Value) *Loss {
	switch {
	case sent.IsNil():
		return nil
	case got.IsNil() && !c.exact && encodesAs(sent, "null"):
		return nil
	case got.IsNil() && sent.Type().NumMethod() > 0:
		return &Loss{format: message.LossInterface}
	}
	return c.compareHeld(sent.Elem(), got.Elem())
}

// compareHeld compares a value with what an interface got, which is invalid for nil.
func (c *comparison) compareHeld(sent, got reflect.Value) *Loss {
	decodedType := "nil"
	if got.IsValid() {
		if sent.Type() == got.Type() {
			return c.compare(sent, got)
		}
		decodedType = got.Type().String()
	}
	if !c.exact && keepsData(sent, got) {
		return nil
	}
	return &Loss{format: message.LossRetyped, types: []any{sent.Type().String(), decodedType}}
}

func sameBytes(a, b reflect.Value) bool {
	if a.Kind() == reflect.Array {
		return a.Equal(b)
	}
	return bytes.Equal(a.Bytes(), b.Bytes())
}

// compareSizes compares two references without following them.
func compareSizes(sent, got reflect.Value) *Loss {
	switch sent.Kind() {
	case reflect.Pointer, reflect.Interface:
		mayBeNull := sent.CanInterface() // an exported one, whose target may encode as null
		return differsUnless(sent.IsNil() || !got.IsNil() || mayBeNull)
	default:
		return differsUnless(sent.Len() == got.Len())
	}
}

func isReference(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Map, reflect.Slice, reflect.String:
		return true
	default:
		return false
	}
}

// isPrivateReference reports whether v is unexported and refers to data that may be changing.
func isPrivateReference(v reflect.Value) bool {
	return !v.CanInterface() && isReference(v) && v.Kind() != reflect.String
}

func encodesAs(v reflect.Value, text string) bool {
	if !v.CanInterface() {
		return false
	}
	data, err := Marshal(v.Interface())
	return err == nil && string(data) == text
}

func invalidText(v reflect.Value) *Loss {
	if v.Kind() != reflect.String || utf8.ValidString(v.String()) {
		return nil
	}
	return &Loss{format: message.LossInvalidUTF8}
}

func differsUnless(same bool) *Loss {
	if same {
		return nil
	}
	return &Loss{format: message.LossDiffers}
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() == 0
	}
	return v.IsZero()
}
