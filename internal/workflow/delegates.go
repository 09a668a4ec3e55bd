package workflow

import (
	"errors"
	"reflect"
	"slices"
	"strings"
)

// An errorWithAsMethod is an error with an As method.
type errorWithAsMethod interface{ As(target any) bool }

// A delegate records an inner error that an outer error exposes by forwarding Is or
// As calls to it. Error lists often do this instead of implementing Unwrap.
// Delegates are persisted as JSON.
type delegate struct {
	Error *serializedError `json:"error"`
	Is    bool             `json:"is,omitempty"`
	As    bool             `json:"as,omitempty"`
}

// recordDelegates saves in r the inner errors that err's Is or As method consults but
// Unwrap does not return, as is common for error lists. v is err, dereferenced.
func (r *serializedError) recordDelegates(err error, v reflect.Value, budget *int) {
	_, matches := err.(errorMatcher)
	if _, converts := err.(errorWithAsMethod); !matches && !converts {
		return
	}
	// Replace the inner errors of a copy with probes, call Is and As on the copy, and
	// see which probes those calls reach.
	probed := reflect.New(v.Type())
	probed.Elem().Set(v)
	probes := insertProbes(probed.Elem())
	if len(probes) == 0 {
		return
	}
	if m, ok := reflect.TypeAssert[errorMatcher](probed); ok {
		tryIs(m, probeTargetError{})
	}
	if c, ok := reflect.TypeAssert[errorWithAsMethod](probed); ok {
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

func (r *serializedError) delegateIs(target error) bool {
	return slices.ContainsFunc(r.Delegates, func(d delegate) bool { return d.Is && errors.Is(d.Error, target) })
}

func (r *serializedError) delegateAs(target any) bool {
	return slices.ContainsFunc(r.Delegates, func(d delegate) bool { return d.As && errors.As(d.Error, target) })
}

// insertProbes replaces the errors in v's error and []error fields with probes, which
// reveal whether v's Is and As methods consult those errors. It returns the probes.
func insertProbes(v reflect.Value) (probes []*probeError) {
	replace := func(slot reflect.Value) {
		if held, ok := reflect.TypeAssert[error](slot); ok {
			p := &probeError{replaced: held}
			slot.Set(reflect.ValueOf(p))
			probes = append(probes, p)
		}
	}
	// v is a shallow copy, and the original must not change. So skip fields behind
	// pointers, and clone a slice before editing it.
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

// A probeError temporarily replaces an error nested in another. It detects whether
// the outer error's Is and As methods forward their calls to the nested error.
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

// A probeTargetError is the target passed to an error's Is and As methods to find out
// which inner errors they consult. No real error matches it, so they try every one.
type probeTargetError struct{}

func (probeTargetError) Error() string { return "probe target" }

// tryAs calls c.As and ignores any panic. The caller has replaced the errors nested
// in c with stand-ins (see [insertProbes]), and As may panic on their unexpected type.
func tryAs(c errorWithAsMethod, target any) {
	defer func() { _ = recover() }()
	c.As(target)
}
