package disk

import (
	"os"
	"time"
)

// releaseBytes is how much of a deleted file is freed at once.
const releaseBytes = 16 << 20

// CloseDeleted closes f, the last descriptor of a deleted file, after freeing its blocks in
// small steps. Freeing gigabytes at once blocks every fsync on the file system for most of
// a second. f must be writable and not mapped, and its deletion must be durable.
//
// A file that still has a name, such as a hard link, is left unchanged. If interrupted
// returns an error, the rest is freed at once.
func CloseDeleted(f *os.File, interrupted func() error) {
	defer f.Close() //nolint:errcheck // its content is no longer needed

	info, err := f.Stat()
	if err != nil || !isUnlinked(info) {
		return
	}
	for size := info.Size() - releaseBytes; size > 0 && interrupted() == nil; size -= releaseBytes {
		began := time.Now()
		if f.Truncate(size) != nil || f.Sync() != nil {
			return
		}
		time.Sleep(time.Since(began)) // leave half of the disk's time to others
	}
}
