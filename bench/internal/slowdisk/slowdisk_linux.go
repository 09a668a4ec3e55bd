package slowdisk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// delayEnv passes the delay to the supervisor process.
const delayEnv = "ESCAPEMENT_BENCH_SYNC_DELAY"

// Enable adds delay to every later sync by this process and by the processes that it starts
// afterward. It cannot be undone. It needs Linux 5.19, and a main function that starts with
// [Supervise].
func Enable(delay time.Duration) error {
	listener, err := installFilter()
	if err != nil {
		return fmt.Errorf("delay syncs: %w", err)
	}
	defer listener.Close()

	// In a process of its own, the supervisor does not compete with the benchmark's
	// goroutines. It exits when its standard input is closed, as this process exits.
	var pipe [2]int
	if err := unix.Pipe2(pipe[:], unix.O_CLOEXEC); err != nil {
		return fmt.Errorf("delay syncs: %w", err)
	}
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.ExtraFiles = []string{delayEnv + "=" + delay.String()}, []*os.File{listener}
	cmd.Stdin, cmd.Stderr = os.NewFile(uintptr(pipe[0]), "parent"), os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // servers still sync after an interrupt
	return cmd.Start()
}

// installFilter makes fsync and fdatasync wait for a response on the returned listener.
func installFilter() (*os.File, error) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the system call's number
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW |
		unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH | // all threads
		unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV // a signal does not restart the delay

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return nil, err
	}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return nil, errno
	}
	return os.NewFile(fd, "seccomp"), nil
}

// These types have the layout of seccomp_notif and seccomp_notif_resp.
type (
	notification struct {
		id uint64
		_  [72]byte
	}
	response struct {
		id    uint64
		_     [12]byte
		flags uint32
	}
)

// Supervise returns at once, except in the supervisor process that [Enable] starts.
func Supervise() {
	delay, err := time.ParseDuration(os.Getenv(delayEnv))
	if err != nil {
		return
	}
	go func() {
		_, _ = os.Stdin.Read(make([]byte, 1))
		os.Exit(0)
	}()

	for {
		var n notification
		switch err := ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)); {
		case err == nil:
			go release(n.id, delay)
		case !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.ENOENT): // ENOENT: the caller was interrupted
			fmt.Fprintln(os.Stderr, "delay syncs:", err)
			os.Exit(1)
		}
	}
}

// release lets a system call proceed after delay. Go's timers would add up to a millisecond.
func release(id uint64, delay time.Duration) {
	left := unix.NsecToTimespec(int64(delay))
	for errors.Is(unix.Nanosleep(&left, &left), unix.EINTR) {
		continue
	}
	// This fails only if the caller was killed.
	_ = ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&response{id: id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}))
}

func ioctl(request uintptr, arg unsafe.Pointer) error {
	const listener = 3 // the first of ExtraFiles
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, request, uintptr(arg)); errno != 0 {
		return errno
	}
	return nil
}
