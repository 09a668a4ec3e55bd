//go:build !linux

package settle

// hasWriter reports false, since only Linux can detect the writers of a file.
func hasWriter(string) bool { return false }
