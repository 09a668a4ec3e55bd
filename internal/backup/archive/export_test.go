package archive

import "github.com/escapement-go/scheduler/store"

// NewRedactor returns a function that redacts entries.
func NewRedactor() func(store.Entry) (store.Entry, error) { return newRedactor().redactEntry }
