//go:build !linux

package settle

// inode returns "", so that only os.SameFile tells files apart.
func inode(string) string { return "" }
