package httpbind

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/textparse"
)

// A FieldError reports an invalid field of a JSON body.
type FieldError struct {
	Field string // path from the root, such as "runs[1].at"
	Err   error
}

// Error implements error.
func (e *FieldError) Error() string { return fmt.Sprintf("field %.200q: %v", e.Field, e.Err) }

// Unwrap returns the cause.
func (e *FieldError) Unwrap() error { return e.Err }

// decodeBody decodes exactly one JSON value. An empty body leaves dst unchanged.
func decodeBody(body io.Reader, dst any) error {
	if body == nil {
		return nil
	}
	data, err := io.ReadAll(body)
	if err != nil {
		return fmt.Errorf("read request body: %w", err)
	}
	if data, err = textparse.UTF8(data); err != nil {
		return fmt.Errorf("request body %w: %w", errUTF8, err)
	}
	if len(bytes.TrimSpace(data)) == 0 {
		return nil
	}

	// This pass rejects trailing data and bounds the depth of the next one.
	if err := json.Unmarshal(data, new(json.RawMessage)); err != nil {
		return fmt.Errorf("request body is not valid JSON: %w", err)
	}
	c := jsonBodyValidator{data: data, dec: json.NewDecoder(bytes.NewReader(data))}
	c.dec.UseNumber()
	if err = c.checkValue(reflect.TypeOf(dst)); err == nil {
		err = json.Unmarshal(append(c.rewritten, data[c.copied:]...), dst)
	}

	switch {
	case err == nil:
		return nil
	case len(c.path) == 0:
		return fmt.Errorf("request body: %w", err)
	default:
		return &FieldError{Field: strings.TrimPrefix(strings.Join(c.path, ""), "."), Err: err}
	}
}

// A jsonBodyValidator walks well-formed JSON alongside the Go type it will be decoded
// into. It finds what encoding/json would drop silently, and locates the errors
// that encoding/json reports without a field name.
type jsonBodyValidator struct {
	data []byte
	dec  *json.Decoder
	path []string // of the current value; after an error, of the invalid one

	rewritten []byte // data[:copied] with its times in RFC 3339
	copied    int
}

// rawType tells the body validator to accept any JSON value.
var rawType = reflect.TypeFor[json.RawMessage]()

func (c *jsonBodyValidator) checkValue(t reflect.Type) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	start := c.dec.InputOffset()
	token, err := c.dec.Token()
	if err != nil {
		return err
	}

	custom := decodesItself(t)
	switch token {
	case json.Delim('{'):
		if !custom && t.Kind() != reflect.Struct && t.Kind() != reflect.Map {
			return typeError(t)
		}
		if err := c.checkObject(t); err != nil || !custom {
			return err
		}
	case json.Delim('['):
		if !custom && t.Kind() != reflect.Slice {
			return typeError(t)
		}
		if err := c.checkArray(t); err != nil || !custom {
			return err
		}
	}
	if t == rawType {
		return nil
	}
	if text, ok := token.(string); ok && t == reflect.TypeFor[time.Time]() {
		return c.rewriteTime(text, start)
	}
	return checkLeaf(c.consumedSince(start), t)
}

// rewriteTime replaces a time in the request body with its RFC 3339 form, the only
// one that encoding/json accepts. text is the string just read, and offset is the
// decoder's position before reading it.
func (c *jsonBodyValidator) rewriteTime(text string, offset int64) error {
	t, err := textparse.Time(text)
	if err != nil {
		return err
	}
	end := int(c.dec.InputOffset())
	c.rewritten = append(c.rewritten, c.data[c.copied:end-len(c.consumedSince(offset))]...)
	c.rewritten, c.copied = strconv.AppendQuote(c.rewritten, t.Format(time.RFC3339Nano)), end
	return nil
}

func (c *jsonBodyValidator) checkObject(t reflect.Type) error {
	seen := make(map[string]bool)
	for c.dec.More() {
		start := c.dec.InputOffset()
		token, err := c.dec.Token()
		if err != nil {
			return err
		}
		key := token.(string)
		c.path = append(c.path, "."+key)

		member := memberType(t, key)
		if t.Kind() == reflect.Struct { // encoding/json ignores the case of field names
			key = strings.ToLower(strings.ToUpper(key))
		}
		switch {
		case member == nil:
			return errors.New("unknown field")
		case seen[key]:
			return errors.New("duplicate field")
		case t != rawType && hasLoneSurrogate(c.consumedSince(start)):
			return errUTF8
		}
		seen[key] = true

		if err := c.checkValue(member); err != nil {
			return err
		}
		c.path = c.path[:len(c.path)-1]
	}
	_, err := c.dec.Token() // closing brace
	return err
}

func (c *jsonBodyValidator) checkArray(t reflect.Type) error {
	elem := rawType
	if !decodesItself(t) {
		elem = t.Elem()
	}
	for i := 0; c.dec.More(); i++ {
		c.path = append(c.path, "["+strconv.Itoa(i)+"]")
		if err := c.checkValue(elem); err != nil {
			return err
		}
		c.path = c.path[:len(c.path)-1]
	}
	_, err := c.dec.Token() // closing bracket
	return err
}

func (c *jsonBodyValidator) consumedSince(offset int64) []byte {
	return bytes.TrimLeft(c.data[offset:c.dec.InputOffset()], ":, \t\r\n")
}

// checkLeaf trial-decodes a scalar or a value with its own UnmarshalJSON.
func checkLeaf(data []byte, t reflect.Type) error {
	if hasLoneSurrogate(data) {
		return errUTF8
	}
	err := json.Unmarshal(data, reflect.New(t).Interface())
	if err != nil && t == reflect.TypeFor[time.Time]() {
		return errors.New("must be a time such as 2026-01-31T09:00:00Z")
	}
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && e.Field == "" {
		return typeError(t)
	}
	return err
}

// An ExtraFieldsUnmarshaler is a struct whose UnmarshalJSON accepts JSON fields in addition to
// those it declares. Its declared fields are checked like those of any struct.
type ExtraFieldsUnmarshaler interface {
	json.Unmarshaler
	AcceptsField(name string) bool
}

func decodesItself(t reflect.Type) bool {
	return !reflect.PointerTo(t).Implements(reflect.TypeFor[ExtraFieldsUnmarshaler]()) &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]())
}

// memberType returns the type that key decodes into, or nil if t has no such field.
func memberType(t reflect.Type, key string) reflect.Type {
	switch {
	case decodesItself(t):
		return rawType
	case t.Kind() == reflect.Map:
		return t.Elem()
	}

	var promoted reflect.Type
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			promoted = cmp.Or(promoted, memberType(f.Type, key))
		case f.IsExported() && name != "-" && strings.EqualFold(cmp.Or(name, f.Name), key):
			return f.Type
		}
	}
	if e, ok := reflect.TypeAssert[ExtraFieldsUnmarshaler](reflect.New(t)); ok && promoted == nil && e.AcceptsField(key) {
		return rawType
	}
	return promoted
}

// typeError describes the JSON value that t requires.
func typeError(t reflect.Type) error {
	_, text := reflect.TypeAssert[encoding.TextUnmarshaler](reflect.New(t))
	switch kind := t.Kind(); {
	case text || kind == reflect.String:
		return errors.New("must be a string")
	case kind == reflect.Struct || kind == reflect.Map:
		return errors.New("must be an object")
	case kind == reflect.Slice:
		return errors.New("must be an array")
	case kind == reflect.Int:
		return errors.New("must be an integer")
	default:
		return fmt.Errorf("must be a %v", kind)
	}
}

// escapes matches one JSON escape sequence and captures an unpaired surrogate.
var escapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f]..)|\\.`)

// hasLoneSurrogate reports whether data has a \u escape for an unpaired UTF-16
// surrogate. encoding/json would replace it with U+FFFD.
func hasLoneSurrogate(data []byte) bool {
	for {
		match := escapes.FindSubmatchIndex(data)
		if match == nil || match[2] >= 0 {
			return match != nil
		}
		data = data[match[1]:]
	}
}
