package sandbox

import (
	"time"

	"golang.org/x/sys/unix"
)

// createdBefore reports whether the file system records that path was created before t.
func createdBefore(path string, t time.Time) bool {
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &stat); err != nil {
		return false
	}
	recorded := stat.Mask&unix.STATX_BTIME != 0 && stat.Btime.Sec > 0
	return recorded && time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)).Before(t)
}
