package testmain

import "syscall"

func usableTempDir(dir string) bool {
	const (
		room   = 2 << 30
		noExec = 0x8 // ST_NOEXEC
	)
	var fs syscall.Statfs_t
	return syscall.Statfs(dir, &fs) == nil && fs.Bavail*uint64(fs.Bsize) >= room && fs.Flags&noExec == 0
}
