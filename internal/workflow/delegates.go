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

// recordDelegates saves in r the inner errors that err exposes only by forwarding Is
// or As calls to them, as error lists often do. v is err, dereferenced. To find them,
// it copies v and replaces each inner error with a [probeError]. It then calls
// Is and As on the copy, and checks which detectors were called.
func (r *serializedError) recordDelegates(err error, v reflect.Value, budget *int) {
	_, matches := err.(errorMatcher)
	if _, converts := err.(errorWithAsMethod); !matches && !converts {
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

// insertProbes swaps the errors nested in v for probes, and returns the probes. A
// probe is a [probeError], which records calls to its Is and As methods.
// v is a shallow copy of an error, and the original must not change. insertProbes
// therefore skips fields behind pointers, and clones an []error before editing it.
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

// A probeTargetError is a dummy target for an error's Is and As methods. No real
// error matches it, so those methods go on to try their inner errors. A
// [probeError] planted among the inner errors records that the call arrived.
type probeTargetError struct{}

func (probeTargetError) Error() string { return "probe target" }

// tryAs calls c.As and ignores any panic. The caller has replaced the errors nested
// in c with stand-ins (see [insertProbes]), and As may panic on their unexpected type.
func tryAs(c errorWithAsMethod, target any) {
	defer func() { _ = recover() }()
	c.As(target)
}
