package boltstore

import "golang.org/x/sys/windows"

// Free returns the bytes available on dir's file system, or a very large number if unknown.
func Free(dir string) int64 {
	var available uint64
	name, err := windows.UTF16PtrFromString(dir + `\`) // a network share needs the backslash
	if err != nil || dir == "" || windows.GetDiskFreeSpaceEx(name, &available, nil, nil) != nil {
		return 1 << 62
	}
	return int64(min(available, 1<<62))
}
