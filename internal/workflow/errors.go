package workflow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/worker"
)

// maxErrorNodes limits how much of an error tree is recorded.
const maxErrorNodes = 64

// A serializedError is the stored form of an error, which a replayed handler
// receives in place of the original. Its JSON encoding is persisted.
type serializedError struct {
	errorTypeAndMessage
	Value   json.RawMessage            `json:"value,omitempty"`  // if it is not a struct
	Fields  map[string]json.RawMessage `json:"fields,omitempty"` // exported plain fields
	Matches []errorTypeAndMessage      `json:"is,omitempty"`     // targets that an Is method accepted
	Wrapped []*serializedError         `json:"wraps,omitempty"`
	Matcher *serializedErrorFields     `json:"matcher,omitempty"`

	Delegates []delegate `json:"delegates,omitempty"`

	Typed typederr.Set `json:"typed,omitempty"` // of the whole tree; only the root has them
}

// An errorTypeAndMessage identifies an error value across processes.
type errorTypeAndMessage struct {
	Type string `json:"type,omitempty"` // empty if only the message was recorded
	Text string `json:"text"`
}

func errorKey(err error) errorTypeAndMessage {
	return errorTypeAndMessage{reflect.TypeOf(err).String(), worker.CutError(fmt.Sprint(err))}
}

// standardTargets are the errors that the standard library's Is methods test for.
var standardTargets = [...]error{
	context.Canceled, context.DeadlineExceeded, os.ErrDeadlineExceeded,
	fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, errors.ErrUnsupported,
}

func recordError(err error) *serializedError {
	budget := maxErrorNodes
	root := recordNode(err, &budget)
	root.Typed = typederr.Of(err)
	return root
}

func recordNode(err error, budget *int) *serializedError {
	*budget--
	if e, ok := err.(*serializedError); ok { //nolint:errorlint // one node at a time
		r := *e
		r.Typed = nil
		return &r
	}

	r := &serializedError{errorTypeAndMessage: errorKey(err)}
	v := reflect.Indirect(reflect.ValueOf(err))
	if !v.IsValid() { // a nil pointer, whose methods may panic
		return r
	}
	r.recordValue(v)
	if m, ok := err.(errorMatcher); ok {
		r.recordMatcher(m, v)
	}
	r.recordDelegates(err, v, budget)
	for _, child := range unwrap(err) {
		if child != nil && *budget > 0 {
			r.Wrapped = append(r.Wrapped, recordNode(child, budget))
		}
	}
	return r
}

// recordValue saves the data of error value v, so that a replay can rebuild it. Of
// a struct, it saves only exported scalars and lists of scalars. It skips pointers,
// because they may lead to secrets such as a request's credentials.
func (r *serializedError) recordValue(v reflect.Value) {
	if v.Kind() != reflect.Struct {
		r.Value = plainJSON(v)
		return
	}
	r.Fields = make(map[string]json.RawMessage)
	for field, value := range v.Fields() {
		if field.IsExported() && field.Tag.Get("json") != "-" {
			if data := plainJSON(value); data != nil {
				r.Fields[field.Name] = data
			}
		}
	}
}

// plainJSON encodes a boolean, number or string, or a list of them. It returns
// nil for anything else.
func plainJSON(v reflect.Value) json.RawMessage {
	t := v.Type()
	if t.Kind() == reflect.Array || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if v.IsZero() || t.Kind() > reflect.Float64 && t.Kind() != reflect.String {
		return nil
	}
	data, _ := json.Marshal(v.Interface()) // an unencodable field replays as zero
	return data
}

func (r *serializedError) Error() string { return r.Text }

// TypedErrors implements [typederr.Carrier].
func (r *serializedError) TypedErrors() typederr.Set { return r.Typed }

func (r *serializedError) Unwrap() []error {
	errs := make([]error, len(r.Wrapped))
	for i, child := range r.Wrapped {
		errs[i] = child
	}
	return errs
}

// Is reports whether the original error matches target. It compares types and
// messages, because pointer identity does not survive a restart.
func (r *serializedError) Is(target error) bool {
	key := errorKey(target)
	if r.Type == "" {
		return r.Text == key.Text || strings.HasSuffix(r.Text, ": "+key.Text)
	}
	return key == r.errorTypeAndMessage || slices.Contains(r.Matches, key) || r.delegateIs(target) || r.Matcher != nil && r.Matcher.is(r.Type, target)
}

// retryRequests lists the error types, such as Snooze, that request another attempt.
// [serializedError.As] never rebuilds a stored error as one of these types. Otherwise
// every replay of the workflow would request yet another attempt.
var retryRequests = []reflect.Type{
	reflect.TypeOf(worker.Snooze(0)), reflect.TypeOf(worker.Misfit(errors.ErrUnsupported)),
}

// As rebuilds the error with its recorded fields if target points to its type.
func (r *serializedError) As(target any) bool {
	v := reflect.ValueOf(target).Elem()
	if v.Type().String() != r.Type || slices.Contains(retryRequests, v.Type()) {
		return r.delegateAs(target)
	}
	if v.SetZero(); v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}

	// Unrecorded fields, and fields whose type has changed, stay zero.
	if v.Kind() != reflect.Struct {
		_ = json.Unmarshal(r.Value, v.Addr().Interface())
		return true
	}
	for field, value := range v.Fields() {
		switch {
		case !field.IsExported():
		case field.Type == reflect.TypeFor[error]() && len(r.Wrapped) > 0:
			value.Set(reflect.ValueOf(r.Wrapped[0]))
		default:
			_ = json.Unmarshal(r.Fields[field.Name], value.Addr().Interface())
		}
	}
	return true
}

func walkErrors(err error, visit func(error)) {
	if err == nil {
		return
	}
	visit(err)
	for _, child := range unwrap(err) {
		walkErrors(child, visit)
	}
}

func unwrap(err error) []error {
	switch e := err.(type) { //nolint:errorlint // one node at a time
	case interface{ Unwrap() error }:
		return []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		return e.Unwrap()
	}
	return nil
}
