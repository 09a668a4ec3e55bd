package archive

import "github.com/escapement-go/scheduler/store"

// NewVeil returns what covers the entries of a recording.
func NewVeil() func(store.Entry) (store.Entry, error) { return newVeil().entry }
