// Package httpbind decodes an HTTP request into a struct and rejects whatever
// the struct does not consume.
//
// The standard decoders are lenient: they drop malformed query parameters, keep
// the last of two duplicate keys and replace invalid UTF-8. In an API that
// cancels runs by filter, a dropped parameter selects the wrong runs.
package httpbind

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/internal/textparse"
)

var (
	errEmpty = errors.New("must not be empty")
	errUTF8  = errors.New("must be valid UTF-8")
)

// cacheBuster matches the conventional names of a parameter whose only purpose is
// to make a URL unique, including a bare timestamp or random number.
var cacheBuster = regexp.MustCompile(`(?i)^(_|_?(t|ts|cb|nocache|cachebust(er)?)|\d+(\.\d+)?)$`)

// Request fills the struct that dst points to. Field tags name the source:
//
//	path:"id"      the path wildcard {id}
//	query:"state"  a query parameter; a slice takes repeated or comma-separated values
//	exact:"name"   beside query, a second parameter whose values are added to the slice unsplit
//	query:"meta."  a map of all parameters with that prefix
//	body:""        the JSON body, which may be absent
//
// Without a body field, the body must be empty, null or {}. An empty parameter
// means "not set" in GET and HEAD requests, as HTML forms and pagination loops
// expect. Other methods reject it, so that an unset shell variable cannot widen
// a filter. GET and HEAD requests may also carry a cache buster such as _=123.
//
// Every error is the client's. The caller must limit the size of r.Body.
func Request(r *http.Request, dst any) error {
	query, err := ParseQuery(r.URL.RawQuery)
	if err != nil {
		return err
	}

	b := binder{
		request: r, query: query, body: new(struct{}),
		allowEmpty: r.Method == http.MethodGet || r.Method == http.MethodHead,
	}
	if err := b.bindFields(reflect.ValueOf(dst).Elem()); err != nil {
		return err
	}
	if b.allowEmpty {
		maps.DeleteFunc(query, func(name string, _ []string) bool { return cacheBuster.MatchString(name) })
	}
	if len(query) > 0 {
		return fmt.Errorf("unknown parameter %.80q", slices.Min(slices.Collect(maps.Keys(query))))
	}
	return decodeBody(r.Body, b.body)
}

// ParseQuery parses a query string. Unlike [url.URL.Query], it reports
// malformed parameters and invalid UTF-8.
func ParseQuery(raw string) (url.Values, error) {
	query, err := url.ParseQuery(raw)
	if err != nil {
		return nil, fmt.Errorf("malformed query string (write %% as %%25 and ; as %%3B): %w", err)
	}
	for name, values := range query {
		if !utf8.ValidString(name + "=" + strings.Join(values, ",")) {
			return nil, fmt.Errorf("parameter %.80q %w", name, errUTF8)
		}
	}
	return query, nil
}

// Single returns the value of a parameter or header that takes only one, or ""
// if there is none. Repeating the same value is allowed.
func Single(name string, values []string) (string, error) {
	if len(values) == 0 {
		return "", nil
	}
	for _, v := range values[1:] {
		if v != values[0] {
			return "", fmt.Errorf("%.80s takes one value, got %.80q and %.80q", name, values[0], v)
		}
	}
	return values[0], nil
}

type binder struct {
	request    *http.Request
	query      url.Values // parameters not yet consumed
	body       any        // where to decode the body
	allowEmpty bool
}

func (b *binder) bindFields(v reflect.Value) error {
	for field, value := range v.Fields() {
		var err error
		if name, ok := field.Tag.Lookup("path"); ok {
			text := b.request.PathValue(name)
			err = paramError(name, text, parseScalar(value, text))
		} else if name, ok := field.Tag.Lookup("query"); ok {
			err = cmp.Or(b.bindParam(name, value), b.bindExact(field.Tag.Get("exact"), value))
		} else if _, ok := field.Tag.Lookup("body"); ok {
			b.body = value.Addr().Interface()
		} else if field.Anonymous {
			err = b.bindFields(value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *binder) bindParam(name string, v reflect.Value) error {
	if v.Kind() == reflect.Map {
		return b.bindPrefix(name, v)
	}

	values := b.query[name]
	delete(b.query, name)
	if v.Kind() != reflect.Slice {
		if _, err := Single(name, values); err != nil {
			return fmt.Errorf("parameter %w", err)
		}
	}
	for _, text := range values {
		if err := b.set(v, text); err != nil {
			return paramError(name, text, err)
		}
	}
	return nil
}

// bindExact appends each value of the named parameter, if there is one, to the slice v.
func (b *binder) bindExact(name string, v reflect.Value) error {
	if name == "" {
		return nil
	}
	values := b.query[name]
	delete(b.query, name)
	for _, text := range values {
		if text == "" && b.allowEmpty {
			continue
		}
		if err := b.appendItem(v, text); err != nil {
			return paramError(name, text, err)
		}
	}
	return nil
}

func (b *binder) appendItem(list reflect.Value, text string) error {
	item := reflect.New(list.Type().Elem()).Elem()
	if err := b.set(item, text); err != nil {
		return err
	}
	list.Set(reflect.Append(list, item))
	return nil
}

func (b *binder) bindPrefix(prefix string, v reflect.Value) error {
	for name := range b.query {
		key, ok := strings.CutPrefix(name, prefix)
		if !ok || key == "" {
			continue
		}
		value := reflect.New(v.Type().Elem()).Elem()
		if err := b.bindParam(name, value); err != nil {
			return err
		}
		if v.IsNil() {
			v.Set(reflect.MakeMap(v.Type()))
		}
		v.SetMapIndex(reflect.ValueOf(key), value)
	}
	return nil
}

// set parses one occurrence of a parameter. It appends if v is a slice.
func (b *binder) set(v reflect.Value, text string) error {
	switch {
	case text == "" && b.allowEmpty:
		return nil
	case text == "":
		return errEmpty
	case v.Kind() == reflect.Slice:
		for part := range strings.SplitSeq(text, ",") {
			if err := b.appendItem(v, part); err != nil {
				return fmt.Errorf("list item %w", err)
			}
		}
		return nil
	}

	if err := parseScalar(v, text); err != nil {
		return err
	}
	// A handler cannot tell a zero time or ID from an absent one.
	if z, ok := reflect.TypeAssert[interface{ IsZero() bool }](v); ok && z.IsZero() && !b.allowEmpty {
		return errors.New("must not be a zero time or an all-zero ID")
	}
	return nil
}

func parseScalar(v reflect.Value, text string) error {
	if !utf8.ValidString(text) {
		return errUTF8
	}

	switch dst := v.Addr().Interface().(type) {
	case *time.Time:
		t, err := QueryTime(text)
		*dst = t
		return err
	case encoding.TextUnmarshaler:
		if err := dst.UnmarshalText([]byte(text)); err != nil {
			return err
		}
		if z, ok := dst.(interface{ IsZero() bool }); ok && z.IsZero() { // it would read as an omitted filter
			return errors.New("must not be zero")
		}
	case *string:
		*dst = text
	case **bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return errors.New("must be true or false")
		}
		*dst = &b
	case *int:
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return errors.New("must be a non-negative integer")
		}
		*dst = n
	case *uint64:
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return errors.New("must be a non-negative integer")
		}
		*dst = n
	default:
		panic(fmt.Sprintf("httpbind: unsupported parameter type %v", v.Type()))
	}
	return nil
}

// lostPlus matches a UTC offset whose unescaped "+" arrived as a space.
var lostPlus = regexp.MustCompile(`(:[\d.,]+ ?) (\d\d(:?\d\d)?)$`)

// QueryTime parses the value of a query parameter as a time.
func QueryTime(text string) (time.Time, error) {
	return textparse.Time(lostPlus.ReplaceAllString(text, "$1+$2"))
}

func paramError(name, text string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("parameter %.80s=%.80q: %w", name, text, err)
}
