package disk

import "errors"

// ErrLocked means that another process, or another opening in this one, has the
// file.
var ErrLocked = errors.New("bbolt file is locked")
