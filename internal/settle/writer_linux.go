package settle

import (
	"errors"
	"slices"

	"golang.org/x/sys/unix"
)

const zfsSuperMagic = 0x2fc12fc1

// localFilesystems deny a read lease only because of a writer. NFS and SMB also deny
// one that the server has not delegated.
var localFilesystems = []uint32{
	unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC,
	unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, zfsSuperMagic,
}

// hasWriter reports whether any process is known to have path open for writing. It
// requests a read lease, which requires owning the file or CAP_LEASE; see fcntl(2).
func hasWriter(path string) bool {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd) //nolint:errcheck // read-only

	var fs unix.Statfs_t
	if err := unix.Fstatfs(fd, &fs); err != nil || !slices.Contains(localFilesystems, uint32(fs.Type)) {
		return false
	}

	// A writer that arrives during the lease causes a signal. Unlike the default, SIGIO,
	// every Go program already gets SIGURG from its runtime.
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETSIG, int(unix.SIGURG)); err != nil {
		return false
	}
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		return errors.Is(err, unix.EAGAIN)
	}
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_UNLCK) // a forked child may share fd
	return false
}
