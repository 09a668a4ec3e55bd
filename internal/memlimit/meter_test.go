package memlimit

import (
	"log/slog"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

// container returns the file system of a container that sees only its own cgroup.
func container(group, fsType string, files map[string]string) fstest.MapFS {
	root := fstest.MapFS{
		"proc/self/cgroup":    {Data: []byte(group)},
		"proc/self/mountinfo": {Data: []byte("30 24 0:26 / /cg rw - " + fsType + " none rw")},
	}
	for name, text := range files {
		root["cg/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

// wantLog checks that log has one Info line with text, or none if text is empty, and resets it.
func wantLog(t *testing.T, log *strings.Builder, text string) {
	t.Helper()
	got := log.String()
	if text == "" && got != "" || !strings.Contains(got, text) || strings.Count(got, "level=INFO") != min(len(text), 1) {
		t.Errorf("logged %q, want %q", got, text)
	}
	log.Reset()
}

func TestMeter_CountsHiddenLimitOnlyIfStrict(t *testing.T) {
	const none = "9223372036854771712"
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for name, c := range map[string]struct {
		own, hierarchical string
		strict            bool
		soft              int64
		want              uint64
		logged            string
	}{
		"no limit":         {none, none, true, unlimited, unlimited, "no memory limit"},
		"only GOMEMLIMIT":  {none, none, true, 1 << 40, unlimited, ""},
		"visible":          {"256", "256", false, unlimited, 256, ""},
		"hidden":           {none, "256", false, unlimited, unlimited, "limit_bytes=256"},
		"hidden and lower": {"512", "256", false, unlimited, 512, "limit_bytes=256"},
		"hidden, strict":   {none, "256", true, unlimited, 256, ""},
		"above GOMEMLIMIT": {none, "2199023255552", false, 1 << 40, unlimited, ""},
	} {
		t.Run(name, func(t *testing.T) {
			debug.SetMemoryLimit(c.soft)
			root := container("4:memory:/", "cgroup", map[string]string{
				"memory.limit_in_bytes": c.own, "memory.stat": "cache 0\nhierarchical_memory_limit " + c.hierarchical + "\ntotal_cache 0\n",
			})
			var log strings.Builder
			m := newMeter(findLimitFiles(root), c.strict, slog.New(slog.NewTextHandler(&log, nil)))
			m.LogMissingLimit()

			wantLog(t, &log, c.logged)
			if got := m.hardLimit(); got != c.want {
				t.Errorf("limit = %d, want %d", got, c.want)
			}
		})
	}
}

func TestMeter_FollowsResizedContainer(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(unlimited))
	type step struct {
		file   string
		want   uint64
		logged string
	}
	raised := []step{{"512", 512, "changed"}, {"", 512, ""}, {"max", unlimited, "changed"}, {"256", 256, "changed"}}
	for strict, lowered := range map[bool][]step{
		false: {{"128", 256, "ignores"}, {"128", 256, ""}},
		true:  {{"128", 128, "changed"}, {"128", 128, ""}},
	} {
		synctest.Test(t, func(t *testing.T) {
			root := container("0::/", "cgroup2", map[string]string{"memory.max": "256"})
			var log strings.Builder
			m := newMeter(findLimitFiles(root), strict, slog.New(slog.NewTextHandler(&log, nil)))

			for _, s := range append(lowered, raised...) {
				before := m.hardLimit()
				root["cg/memory.max"].Data = []byte(s.file)
				if got := m.hardLimit(); got != before {
					t.Errorf("the limit was read again at once, as %d", got)
				}

				time.Sleep(rereadInterval)
				if used := m.Usage(); m.hard.Load() != s.want || (used == 0) != (s.want == unlimited) {
					t.Errorf("strict %t, memory.max %q: got usage %v of %d, want a limit of %d", strict, s.file, used, m.hard.Load(), s.want)
				}
				wantLog(t, &log, s.logged)
			}
		})
	}
}
