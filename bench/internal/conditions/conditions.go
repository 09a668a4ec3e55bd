// Package conditions reports a benchmark's hardware, load and fsync latency.
package conditions

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/bench/internal/spread"
)

const fsyncs = 200

// Print writes to w the machine's hardware and load, and the fsync latency of dir.
func Print(w io.Writer, dir string) error {
	fmt.Fprintf(w, "conditions: %s %s/%s, %d cores (GOMAXPROCS %d), %s, kernel %s\n",
		runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), runtime.GOMAXPROCS(0), model(), cmp.Or(strings.TrimSpace(read("/proc/sys/kernel/osrelease")), unknown))
	fmt.Fprintf(w, "            load %s at start, file system %s, GOGC %s\n", Load(), filesystem(dir), cmp.Or(os.Getenv("GOGC"), "default"))
	took, err := Fsync(dir, fsyncs)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "            append 4 KiB + fsync: %v\n", took)
	return nil
}

// Fsync measures n durable 4 KiB appends to a temporary file in dir.
func Fsync(dir string, n int) (spread.SortedDurations, error) {
	path := filepath.Join(dir, "fsync.tmp")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("measure fsync: %w", err)
	}
	defer os.Remove(path)
	defer f.Close()
	block := make([]byte, 4<<10)
	took := make([]time.Duration, 0, n)
	for range n {
		began := time.Now()
		if _, err := f.Write(block); err != nil {
			return nil, fmt.Errorf("measure fsync: %w", err)
		}
		if err := f.Sync(); err != nil {
			return nil, fmt.Errorf("measure fsync: %w", err)
		}
		took = append(took, time.Since(began))
	}
	return spread.Of(took), nil
}

// Load returns the machine's load averages.
func Load() string {
	text := read("/proc/loadavg")
	if f := strings.Fields(text); len(f) >= 3 {
		return strings.Join(f[:3], " ")
	}
	return unknown
}

const unknown = "unknown"

func model() string {
	for line := range strings.Lines(read("/proc/cpuinfo")) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "cpu unknown"
}

func filesystem(dir string) string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return unknown
	}

	if target, err := filepath.EvalSymlinks(dir); err == nil {
		dir = target
	}

	// Find the longest mount point that contains dir.
	best, kind := "", unknown
	for line := range strings.Lines(read("/proc/self/mountinfo")) {
		// … 5: mount point, then optional fields up to "-", then the type and the device; see proc(5).
		before, after, ok := strings.Cut(line, " - ")
		fields, rest := strings.Fields(before), strings.Fields(after)
		if !ok || len(fields) < 5 || len(rest) < 2 {
			continue
		}
		point := fields[4]
		if within(dir, point) && len(point) >= len(best) {
			best, kind = point, rest[0]
		}
	}

	if kind == "tmpfs" || kind == "ramfs" {
		kind += " (memory: nothing here is durable, choose another -dir)"
	}
	return kind
}

func within(dir, point string) bool {
	return point == "/" || dir == point || strings.HasPrefix(dir, point+"/")
}

func read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	return string(text)
}
