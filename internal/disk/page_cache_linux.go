package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// DropPageCache evicts a file from the page cache, so that reads show what is on disk.
// After a failed fsync, the cache can hold pages that the kernel will never write.
func DropPageCache(path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
	_ = f.Close()
}
