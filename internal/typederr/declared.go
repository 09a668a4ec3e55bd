package typederr

import (
	"errors"
	"reflect"
	"slices"
	"sync"
)

// This file tells a check before a deploy into which types the application decodes payloads.

// maxDeclared limits the names that are remembered, in case a program makes them up from data.
const maxDeclared = 10_000

var declared struct {
	mu    sync.Mutex
	types map[string][]reflect.Type
}

// Declare records that the program has an error of the given name and payload type.
func Declare(name string, payload reflect.Type) {
	declared.mu.Lock()
	defer declared.mu.Unlock()
	if declared.types == nil {
		declared.types = make(map[string][]reflect.Type)
	}
	if known := declared.types[name]; len(declared.types) < maxDeclared && !slices.Contains(known, payload) {
		declared.types[name] = append(slices.Clip(known), payload)
	}
}

// Declared returns the payload types of a name. The caller must not modify them.
func Declared(name string) []reflect.Type {
	declared.mu.Lock()
	defer declared.mu.Unlock()
	return declared.types[name]
}

// Watch returns an error that wraps err, and calls matched for each [NoteMatch] on it.
func Watch(err error, matched func(name string, payload reflect.Type)) error {
	return &watchedError{err, matched}
}

type watchedError struct {
	error
	matched func(name string, payload reflect.Type)
}

func (e *watchedError) Unwrap() error { return e.error }

// NoteMatch records that the application decodes the named payload of err.
func NoteMatch(err error, name string, payload reflect.Type) {
	if w, ok := errors.AsType[*watchedError](err); ok {
		w.matched(name, payload)
	}
}
