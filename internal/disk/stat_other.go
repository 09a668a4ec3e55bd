//go:build !unix

package disk

import "os"

// Owner reports that the owner of a file is unknown on these systems.
func Owner(string) (uid int, ok bool) { return 0, false }

func isUnlinked(os.FileInfo) bool { return false }

func deviceAndInode(os.FileInfo) string { return "" }
