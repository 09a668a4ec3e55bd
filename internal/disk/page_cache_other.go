//go:build !linux

package disk

// DropPageCache does nothing on this platform.
func DropPageCache(string) {}
