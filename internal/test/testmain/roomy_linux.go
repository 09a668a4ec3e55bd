package testmain

import "syscall"

// roomy reports whether a folder has room for the files of tests, and lets them start the programs among these.
func roomy(dir string) bool {
	const (
		room   = 2 << 30
		noExec = 0x8 // ST_NOEXEC
	)
	var fs syscall.Statfs_t
	return syscall.Statfs(dir, &fs) == nil && fs.Bavail*uint64(fs.Bsize) >= room && fs.Flags&noExec == 0
}
