// Package dirlock gives one process at a time ownership of a data directory.
//
// The owner holds the operating system's lock on a file that is never replaced. Some
// network and shared file systems grant that lock twice, so there are two more defenses:
//
//   - Where the lock is unreliable, a new process probes an owner that has not released the
//     directory. It takes over only if there is no response.
//   - The owner stores a random token, and verifies it around its writes. If it was suspended
//     and replaced, it therefore stops writing.
//
// Neither depends on clocks being in sync, and an idle owner only reads. They cannot stop
// a write that was suspended after its verification.
package dirlock

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/disk"
)

// Files in the directory. None needs to be durable. The token is not in the locked file,
// because SMB blocks reading that.
const (
	LockFile    = "lock"       // empty
	TokenFile   = "lock.token" // the last owner's token, after stateHeld or stateFree
	ProbeFile   = "lock.probe" // probeRequest or probeResponse
	ProcessFile = "in-use-by"  // the last owner's PID and host; older releases write it too
)

// The prefixes of TokenFile. Their lengths are equal, so it is overwritten in place.
const (
	stateHeld = "held "
	stateFree = "free "
)

// claimDelay is how long a process waits for a simultaneous claim to overwrite its own,
// where the lock is unreliable.
const claimDelay = 200 * time.Millisecond

var (
	// ErrHeld means that the directory has an owner, in this process or another.
	ErrHeld = errors.New("directory is locked")

	// ErrLost means that another process has taken the directory over.
	ErrLost = errors.New("a second process opened the data directory despite its lock")
)

// A Lock is the ownership of a directory. It is safe for concurrent use. A nil *Lock
// represents storage without a directory, and is never lost.
type Lock struct {
	dir      string
	file     *os.File // locked; nil if it could not be created
	weakness string   // see [Lock.Weakness]

	token     string
	tokenFile *os.File               // nil if the token could not be stored
	process   atomic.Pointer[string] // what Announce wrote
	lost      atomic.Pointer[error]

	stopWatching chan struct{} // nil if the lock is reliable
	watching     sync.WaitGroup
	release      sync.Once
}

// Acquire makes the caller the owner of dir, or returns [ErrHeld]. database names the
// file in dir that an owner of any release keeps open and locked.
//
// It does not wait for the owner to exit, but may take [probeTimeout] to find that it has
// crashed. On a full disk it succeeds without its files, and the database's lock remains.
func Acquire(dir, database string) (*Lock, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	l := &Lock{dir: dir, token: rand.Text() + "\n"}
	if l.file, err = l.create(LockFile); err != nil && !lacksSpace(err) {
		return nil, err
	}

	if err = l.exclude(database); err == nil {
		err = l.claim()
	}
	if err != nil {
		l.Release()
		return nil, err
	}

	if l.weakness != "" { // opening the database can outlast a probe
		l.stopWatching = make(chan struct{})
		l.watching.Go(func() { _ = l.watch(l.stopWatching, weakWatchInterval) }) // Verify repeats the error
	}
	return l, nil
}

// AcquireForReading is like [Acquire], but does not claim the directory, which may be
// read-only. Where the lock is unreliable, it does not keep an owner from starting later.
func AcquireForReading(dir, database string) (*Lock, error) {
	l := &Lock{dir: dir}
	l.file, _ = os.Open(l.path(LockFile)) // older releases have none
	if err := l.exclude(database); errors.Is(err, ErrHeld) {
		l.Release()
		return nil, err
	}
	return l, nil
}

// exclude locks l.file, and returns [ErrHeld] if the directory has a running owner.
func (l *Lock) exclude(database string) error {
	if l.file != nil {
		if err := disk.Lock(l.file); errors.Is(err, disk.ErrLocked) {
			return ErrHeld
		} else if err != nil {
			return &fs.PathError{Op: "lock", Path: l.file.Name(), Err: err}
		}
	}

	// The owner may be of an older release, or its lock file may have been deleted.
	if errors.Is(tryLock(l.path(database)), disk.ErrLocked) {
		return ErrHeld
	}

	l.weakness = sharedFileSystem(l.dir)
	if l.weakness == "" && l.locksTwice(database) {
		l.weakness = "ineffective flock"
	}
	if l.weakness != "" && (l.lastOwnerHasOpen(database) || l.ownerResponds()) {
		return ErrHeld
	}
	return nil
}

// locksTwice reports whether a locked file can be locked again.
func (l *Lock) locksTwice(database string) bool {
	if l.file != nil {
		return tryLock(l.path(LockFile)) == nil
	}
	f, err := os.Open(l.path(database))
	if err != nil {
		return false
	}
	defer unlockAndClose(f)
	return disk.Lock(f) == nil && tryLock(f.Name()) == nil
}

// claim stores the token. It returns [ErrHeld] if another process claimed the directory at
// the same time.
func (l *Lock) claim() error {
	if err := l.write(TokenFile, stateHeld+l.token); lacksSpace(err) {
		return nil
	} else if err != nil {
		return err
	}
	var err error
	if l.tokenFile, err = os.Open(l.path(TokenFile)); err != nil || l.weakness == "" {
		return err
	}

	_ = l.write(ProbeFile, probeResponse) // NFS would cache the file's absence
	time.Sleep(claimDelay)
	if l.Verify() != nil {
		return ErrHeld
	}
	return nil
}

// Weakness returns why the operating system's lock may not exclude other processes, which
// is usually the type of the file system, such as "nfs". It returns "" for a reliable lock.
func (l *Lock) Weakness() string {
	if l == nil {
		return ""
	}
	return l.weakness
}

// Verify returns [ErrLost], then and from then on, if another process has claimed the
// directory. Call it before a write, and again before acknowledging it. A missing or
// unreadable file is not evidence of a claim. With a reliable lock it costs one read.
func (l *Lock) Verify() error {
	if l == nil || l.tokenFile == nil {
		return nil
	}
	if l.lost.Load() == nil && (l.tokenReplaced() || l.weakness != "" && l.processReplaced()) {
		err := fmt.Errorf("%w; run one process at a time, and move %s to a local disk or a named volume", ErrLost, l.dir)
		l.lost.CompareAndSwap(nil, &err)
	}
	if err := l.lost.Load(); err != nil {
		return *err
	}
	return nil
}

func (l *Lock) tokenReplaced() bool {
	f := l.tokenFile
	if l.weakness != "" { // network file systems revalidate their cache when a file is opened
		if reopened, err := os.Open(l.path(TokenFile)); err == nil {
			defer reopened.Close() //nolint:errcheck // read-only
			f = reopened
		}
	}

	token := make([]byte, len(l.token))
	_, err := f.ReadAt(token, int64(len(stateHeld)))
	return err == nil && string(token) != l.token
}

// Release gives up the directory. It is idempotent.
func (l *Lock) Release() {
	if l == nil {
		return
	}
	l.release.Do(func() {
		if l.stopWatching != nil {
			close(l.stopWatching)
			l.watching.Wait()
		}
		if l.tokenFile != nil {
			if l.read(TokenFile) == stateHeld+l.token {
				_ = l.write(TokenFile, stateFree+l.token) // only spares the next owner a probe
			}
			_ = l.tokenFile.Close() // read-only
		}
		if l.file != nil {
			unlockAndClose(l.file)
		}
	})
}
