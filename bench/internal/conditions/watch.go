package conditions

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A CPUMonitor measures CPU use over an interval.
type CPUMonitor struct {
	began     time.Time
	own, busy time.Duration
}

// Begin starts measuring CPU use.
func Begin() CPUMonitor { return CPUMonitor{time.Now(), CPU(), busy()} }

// CPU returns this process's CPU time since Begin.
func (w CPUMonitor) CPU() time.Duration { return CPU() - w.own }

// String returns the average cores used since Begin by this and other processes.
func (w CPUMonitor) String() string {
	passed, own := float64(time.Since(w.began)), w.CPU()
	text := fmt.Sprintf("%.2f cores", float64(own)/passed)
	if now := busy(); now > 0 {
		text += fmt.Sprintf(" (others on the machine %.2f)", max(0, float64(now-w.busy-own)/passed))
	}
	return text
}

// busy returns the machine's non-idle CPU time, including steal, or 0 if unavailable.
func busy() time.Duration {
	line, _, _ := strings.Cut(read("/proc/stat"), "\n")
	fields := strings.Fields(line) // cpu user nice system idle iowait irq softirq steal …, in hundredths of a second
	if len(fields) < 9 {
		return 0
	}
	var sum time.Duration
	for i, f := range fields[1:9] {
		if i == 3 || i == 4 {
			continue
		}
		n, err := strconv.ParseInt(f, 10, 64)
		if err != nil {
			return 0
		}
		sum += time.Duration(n) * 10 * time.Millisecond
	}
	return sum
}
