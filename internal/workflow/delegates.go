package workflow

import (
	"errors"
	"reflect"
	"slices"
	"strings"
)

// An errorConverter is an error with an As method.
type errorConverter interface{ As(target any) bool }

// A delegate is an error to which another error's Is or As method forwards its
// calls. Error lists often expose their elements this way rather than through
// Unwrap. Its JSON encoding is persisted.
type delegate struct {
	Error *recordedError `json:"error"`
	Is    bool           `json:"is,omitempty"`
	As    bool           `json:"as,omitempty"`
}

// recordDelegates records the errors that err exposes only through its Is or As
// method. v is the dereferenced value of err. To find them, it calls the methods on
// a copy whose errors are replaced by probes.
func (r *recordedError) recordDelegates(err error, v reflect.Value, budget *int) {
	_, matches := err.(errorMatcher)
	if _, converts := err.(errorConverter); !matches && !converts {
		return
	}
	probed := reflect.New(v.Type())
	probed.Elem().Set(v)
	probes := insertProbes(probed.Elem())
	if len(probes) == 0 {
		return
	}
	if m, ok := reflect.TypeAssert[errorMatcher](probed); ok {
		tryIs(m, probeTargetError{})
	}
	if c, ok := reflect.TypeAssert[errorConverter](probed); ok {
		tryAs(c, new(probeTargetError))
	}

	wrapped := unwrap(err)
	for _, p := range probes {
		if *budget <= 0 {
			return
		}
		unwrapsToIt := func(e error) bool { return e != nil && errorIdentity(e) == errorIdentity(p.replaced) }
		if (p.is || p.as) && !slices.ContainsFunc(wrapped, unwrapsToIt) {
			r.Delegates = append(r.Delegates, delegate{Error: recordNode(p.replaced, budget), Is: p.is, As: p.as})
		}
	}
}

func (r *recordedError) delegateIs(target error) bool {
	return slices.ContainsFunc(r.Delegates, func(d delegate) bool { return d.Is && errors.Is(d.Error, target) })
}

func (r *recordedError) delegateAs(target any) bool {
	return slices.ContainsFunc(r.Delegates, func(d delegate) bool { return d.As && errors.As(d.Error, target) })
}

// insertProbes replaces the errors in v's fields of type error and []error. v is a
// shallow copy, so memory that it shares with the original is left unchanged.
func insertProbes(v reflect.Value) (probes []*probeError) {
	replace := func(slot reflect.Value) {
		if held, ok := reflect.TypeAssert[error](slot); ok {
			p := &probeError{replaced: held}
			slot.Set(reflect.ValueOf(p))
			probes = append(probes, p)
		}
	}
	visitFields(v, "", maxMatcherDepth, func(path string, field reflect.Value) {
		switch t := field.Type(); {
		case strings.Contains(path, "*"): // behind a pointer
		case t == reflect.TypeFor[error]():
			replace(field)
		case t.Kind() == reflect.Slice && t.Elem() == reflect.TypeFor[error]():
			field.Set(reflect.AppendSlice(reflect.Zero(t), field))
			for _, element := range field.Seq2() {
				replace(element)
			}
		}
	})
	return probes
}

// A probeError records whether it was tested against a [probeTargetError].
type probeError struct {
	replaced error
	is, as   bool
}

func (p *probeError) Error() string { return p.replaced.Error() }

func (p *probeError) Is(target error) bool {
	p.is = p.is || target == probeTargetError{}
	return false
}

func (p *probeError) As(target any) bool {
	_, ok := target.(*probeTargetError)
	p.as = p.as || ok
	return false
}

// A probeTargetError matches no other error.
type probeTargetError struct{}

func (probeTargetError) Error() string { return "probe target" }

// tryAs calls c.As and ignores a panic, such as a failed type assertion on a probe.
func tryAs(c errorConverter, target any) {
	defer func() { _ = recover() }()
	c.As(target)
}
