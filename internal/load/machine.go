package load

import (
	"cmp"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/memlimit"
)

const (
	lowPressure, highPressure = 0.40, 0.95 // fraction of the time in which tasks wait for a CPU
	lowUsage, highUsage       = 0.85, 0.97 // fraction of memory that cannot be reclaimed

	smoothing   = 5 * time.Second        // time constant of the average CPU pressure
	minInterval = 500 * time.Millisecond // the kernel's counters are too coarse for less
)

// A machineSampler reads Linux's /proc and cgroup files. A missing or malformed file lowers
// no score. Limits and affinity are read each time, since they can change.
type machineSampler struct {
	root                fs.FS
	cpuDirs, memoryDirs []string // the process's cgroup and its ancestors

	at       time.Time // of the previous sample
	before   cpuCounters
	pressure float64 // moving average
}

// cpuCounters are the totals from which CPU pressure is derived.
type cpuCounters struct {
	scope   string  // the cgroup or CPU list that they cover
	stalled float64 // seconds in which some task waited; 0 without pressure stall information

	limited      bool
	throttled    float64 // seconds of periods in which the quota ran out
	throttledCPU float64 // seconds for which it had, summed over all CPUs

	cpus             float64 // that the process may use
	ownBusy, allBusy float64 // CPU seconds on those, and on all
	runnable         float64 // tasks at this moment, except the reader
}

func newMachineSampler(root fs.FS) *machineSampler {
	m := &machineSampler{root: root}
	m.cpuDirs, m.memoryDirs = m.cgroupDirs("cpu"), m.cgroupDirs("memory")
	return m
}

func (m *machineSampler) cgroupDirs(controller string) []string {
	return slices.DeleteFunc(memlimit.CgroupDirs(m.root, controller), func(dir string) bool {
		files, _ := fs.ReadDir(m.root, path.Join(".", dir))
		return !slices.ContainsFunc(files, func(f fs.DirEntry) bool { return strings.HasPrefix(f.Name(), controller+".") })
	})
}

func (m *machineSampler) score(r *Report, now time.Time) {
	if elapsed := now.Sub(m.at); elapsed >= minInterval {
		c := m.readCPU()
		if !m.at.IsZero() && c.scope == m.before.scope {
			pressure := min(max(c.pressureSince(m.before, elapsed.Seconds()), 0), 1)
			m.pressure += (pressure - m.pressure) * (1 - math.Exp(-elapsed.Seconds()/smoothing.Seconds()))
		}
		m.at, m.before = now, c
	}
	r.Lower(Score(m.pressure, lowPressure, highPressure), CPU)

	if used, available := m.readMemory(); used > 0 {
		r.MemoryUsed, r.MemoryAvailable = uint64(used), uint64(available)
		r.Lower(Score(used/(used+available), lowUsage, highUsage), Memory)
	}
}

// pressureSince returns the fraction of the given seconds in which tasks waited for a CPU.
func (c cpuCounters) pressureSince(before cpuCounters, seconds float64) float64 {
	stalled := (c.stalled - before.stalled) / seconds
	switch {
	case c.limited && c.stalled > 0: // stalls include throttling
		return stalled
	case c.limited: // both are upper bounds
		return min(c.throttled-before.throttled, c.throttledCPU-before.throttledCPU) / seconds
	}

	// The kernel averages stalls over all busy CPUs. Only those that the process may use
	// count, and no more of them can be contended than are busy.
	ownBusy, allBusy := (c.ownBusy-before.ownBusy)/seconds, (c.allBusy-before.allBusy)/seconds
	contended := stalled * allBusy
	if c.stalled == 0 {
		contended = c.runnable - allBusy
	}
	return min(contended, ownBusy) / max(c.cpus, 1)
}

// readCPU returns the counters of the cgroup with the lowest quota, or the machine's
// if no quota is below the number of CPUs that the process may use.
func (m *machineSampler) readCPU() cpuCounters {
	c := m.readMachineCPU()
	for _, dir := range m.cpuDirs {
		limit := m.words(dir, "cpu.max")
		if len(limit) == 0 { // version 1
			limit = append(m.words(dir, "cpu.cfs_quota_us"), m.words(dir, "cpu.cfs_period_us")...)
		}
		quota, period := limit.number(0), limit.number(1)
		if quota > 0 && quota < c.cpus*period {
			c = cpuCounters{scope: dir, limited: true, cpus: quota / period}
			c.stalled = m.words(dir, "cpu.pressure").value("total") / 1e6
			stat := m.words(dir, "cpu.stat")
			c.throttled = stat.value("nr_throttled") * period / 1e6
			c.throttledCPU = cmp.Or(stat.value("throttled_usec")/1e6, stat.value("throttled_time")/1e9, c.throttled)
		}
	}
	return c
}

func (m *machineSampler) readMachineCPU() (c cpuCounters) {
	const ticksPerSecond = 100

	c.scope = m.words("/proc/self", "status").after("Cpus_allowed_list:")
	c.stalled = m.words("/proc/pressure", "cpu").value("total") / 1e6
	for line := range strings.Lines(m.text("/proc", "stat")) {
		name, rest, _ := strings.Cut(line, " ")
		if name == "procs_running" {
			c.runnable = number(strings.TrimSpace(rest)) - 1
		}
		cpu, ok := strings.CutPrefix(name, "cpu")
		if !ok || cpu == "" {
			continue
		}

		times, busy := words(strings.Fields(rest)), 0.0
		for _, column := range [...]int{0, 1, 2, 5, 6, 7} { // user, nice, system, irq, softirq, steal
			busy += times.number(column) / ticksPerSecond
		}
		c.allBusy += busy
		if c.scope == "" || listsCPU(c.scope, number(cpu)) {
			c.cpus++
			c.ownBusy += busy
		}
	}
	return c
}

// listsCPU reports whether a list such as "0-3,8" includes a CPU.
func listsCPU(list string, cpu float64) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(span string) bool {
		first, last, _ := strings.Cut(span, "-")
		return number(first) <= cpu && cpu <= max(number(first), number(last))
	})
}

// readMemory returns the bytes in use in the innermost cgroup with a limit, or else in the
// machine, and the fewest available at any level. The kernel's caches count as available.
func (m *machineSampler) readMemory() (used, available float64) {
	info := m.words("/proc", "meminfo")
	total, available := 1024*info.value("MemTotal:"), 1024*info.value("MemAvailable:")
	if available == 0 && info.after("MemAvailable:") != "0" {
		return 0, 0
	}

	available = min(available+m.reclaimableZFSCache(), total)
	used = total - available
	for _, dir := range slices.Backward(m.memoryDirs) {
		for _, version := range [...]struct{ limit, usage, prefix string }{
			{"memory.max", "memory.current", ""},
			{"memory.high", "memory.current", ""}, // above it, the kernel throttles allocations
			{"memory.limit_in_bytes", "memory.usage_in_bytes", "total_"},
		} {
			limit := m.words(dir, version.limit).number(0)
			if limit == 0 || limit >= total {
				continue
			}
			stat := m.words(dir, "memory.stat")
			cache := stat.value(version.prefix+"active_file") + stat.value(version.prefix+"inactive_file")
			// Version 1 has only the total of kernel memory, which is mostly such caches if large.
			cache += stat.value("slab_reclaimable") + m.words(dir, "memory.kmem.usage_in_bytes").number(0)
			used = max(m.words(dir, version.usage).number(0)-cache, 0)
			available = min(available, max(limit-used, 0))
		}
	}
	return used, available
}

// reclaimableZFSCache returns the bytes by which the ARC can shrink. MemAvailable omits them.
func (m *machineSampler) reclaimableZFSCache() float64 {
	rows := m.words("/proc/spl/kstat/zfs", "arcstats") // of name, type and value
	size, floor := slices.Index(rows, "size"), slices.Index(rows, "c_min")
	if size < 0 || floor < 0 {
		return 0
	}
	return max(rows.number(size+2)-rows.number(floor+2), 0)
}

func (m *machineSampler) text(dir, file string) string {
	data, _ := fs.ReadFile(m.root, path.Join(".", dir, file))
	return string(data)
}

func (m *machineSampler) words(dir, file string) words {
	return strings.Fields(strings.ReplaceAll(m.text(dir, file), "=", " "))
}

// words are the keys and values in a kernel file.
type words []string

// after returns the word that follows the first occurrence of key, or "".
func (w words) after(key string) string {
	if i := slices.Index(w, key); i >= 0 && i+1 < len(w) {
		return w[i+1]
	}
	return ""
}

func (w words) value(key string) float64 { return number(w.after(key)) }

func (w words) number(i int) float64 {
	if i >= len(w) {
		return 0
	}
	return number(w[i])
}

// number returns 0 for anything but a count, such as the limits "max" and "-1".
func number(word string) float64 {
	n, err := strconv.ParseUint(word, 10, 64)
	if err != nil {
		return 0
	}
	return float64(n)
}
