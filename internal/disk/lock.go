package disk

import "errors"

// ErrLocked means that the file is already open, in this process or another.
var ErrLocked = errors.New("bbolt file is locked")
