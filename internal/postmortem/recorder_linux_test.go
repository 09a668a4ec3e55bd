//go:build !race && (amd64 || arm64)

package postmortem

import (
	"context"
	"runtime"
	"syscall"

	"github.com/escapement-go/scheduler/store"
)

// The race detector cannot work in a limited address space.
func init() { deaths["out of memory"] = death{die: exhaustMemory, cause: store.ExitOutOfMemory} }

func exhaustMemory(context.Context) {
	const limit = 8 << 30
	if err := syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: limit, Max: limit}); err != nil {
		panic(err)
	}
	runtime.KeepAlive(make([]byte, limit))
}
