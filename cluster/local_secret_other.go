//go:build !unix

package cluster

import "io/fs"

// checkPrivate accepts any path. Windows has no permission bits; files inherit
// the access control list of the user's profile directory.
func checkPrivate(string, fs.FileMode) error { return nil }
