package memlimit

import (
	"runtime"
	"runtime/debug"
	"testing"
	"testing/fstest"
)

func TestCgroupLimit_FindsLowestLimit(t *testing.T) {
	const (
		v2      = "30 24 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw\n"
		v1      = "40 36 0:36 / /cg/memory rw - cgroup cgroup rw,memory\n"
		subtree = `40 36 0:36 /pods/a\134x2db /cg/memory ro - cgroup cgroup rw,memory`
	)
	type files = map[string]string
	for name, tt := range map[string]struct {
		groups, mounts string
		files          files
		want           uint64
	}{
		"no cgroups":      {want: unlimited},
		"malformed":       {"x\n0::/", "1 - cgroup2 x", nil, unlimited},
		"container":       {"0::/", v2, files{"memory.max": "256"}, 256},
		"no limit":        {"0::/", v2, files{"memory.max": "max"}, unlimited},
		"systemd service": {"0::/s.slice/a.service", v2, files{"s.slice/a.service/memory.max": "256", "s.slice/b.service/memory.max": "1"}, 256},
		"lower ancestor":  {"0::/pod/a", v2, files{"pod/a/memory.max": "512", "pod/memory.max": "256"}, 256},
		"hybrid":          {"5:cpu:/b\n4:memory:/a\n0::/", v2 + v1, files{"memory/a/memory.limit_in_bytes": "256"}, 256},
		"v1 container":    {`4:memory:/pods/a\x2db`, subtree, files{"memory/memory.limit_in_bytes": "256"}, 256},
		"v1 other group":  {`4:memory:/pods/a\x2dbc`, subtree, files{"memory/memory.limit_in_bytes": "256"}, unlimited},
		"v1 no limit":     {"4:memory:/", v1, files{"memory/memory.limit_in_bytes": "9223372036854771712"}, unlimited},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(tt.groups)}, "proc/self/mountinfo": {Data: []byte(tt.mounts)}}
		for file, text := range tt.files {
			root["cg/"+file] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got, ok := findLimitFiles(root).read(); !ok || got != (cgroupLimits{tt.want, tt.want}) {
			t.Errorf("%s: got %d, %t; want %d", name, got, ok, tt.want)
		}
	}
}

func TestUsage_AnticipatesHeapGrowth(t *testing.T) {
	const limit = 256 << 20
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(unlimited))
	ballast := make([]byte, limit*4/10)
	defer runtime.KeepAlive(ballast)

	for name, tt := range map[string]struct {
		gogc       int
		soft, hard uint64
		want       float64
	}{
		"cgroup only":             {100, unlimited, limit, 0.8},
		"GOMEMLIMIT above cgroup": {100, 2 * limit, limit, 0.8},
		"GOMEMLIMIT below cgroup": {100, limit, limit + 1, 0.4},
		"GOGC off":                {-1, unlimited, limit, 0.4},
	} {
		debug.SetGCPercent(tt.gogc)
		runtime.GC()
		if got := readMemoryUsage().fractionOfLimit(tt.soft, tt.hard); got < tt.want || got > tt.want+0.15 {
			t.Errorf("%s: got %.2f, want slightly above %.2f", name, got, tt.want)
		}
	}
}

func TestOOMCounter_ReadsOwnCgroup(t *testing.T) {
	for _, c := range []struct{ group, fsType, file, text string }{
		{"0::/a", "cgroup2", "memory.events", "oom 5\noom_kill 2\noom_group_kill 0\n"},
		{"4:memory:/a", "cgroup", "memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n"},
	} {
		root := fstest.MapFS{
			"proc/self/cgroup":    {Data: []byte(c.group)},
			"proc/self/mountinfo": {Data: []byte("30 24 0:26 / /cg rw - " + c.fsType + " none rw")},
			"cg/" + c.file:        {Data: []byte("oom_kill 9")},
			"cg/a/" + c.file:      {Data: []byte(c.text)},
		}
		if got, ok := readOOMCounter(root, findOOMCounter(root)); got != 2 || !ok {
			t.Errorf("%s: got %d, %t; want 2", c.fsType, got, ok)
		}
	}
}
