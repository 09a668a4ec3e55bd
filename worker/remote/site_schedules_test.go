package remote_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// fleetSyncTime covers a poll for the file and the status that follows it.
const fleetSyncTime = 25 * time.Second

var fleetJob = scheduler.NewJob[int]("job")

// A fleetFixture is a hub with a directory of schedule files, and the network to its sites.
type fleetFixture struct {
	*testing.T
	net     *sim.Network
	dir     string
	hub     *scheduler.Scheduler
	stopHub func()

	broken         atomic.Bool // fleetJob fails
	runs, failures atomic.Uint64
}

func fleetTest(t *testing.T, test func(*fleetFixture)) {
	synctest.Test(t, func(t *testing.T) { test(fleetOn(t, sim.NewNetwork(1, sim.LinkConfig{}))) })
}

func fleetOn(t *testing.T, net *sim.Network) *fleetFixture {
	t.Cleanup(func() { time.Sleep(time.Minute) }) // raft leaves timers behind
	return &fleetFixture{T: t, net: net, dir: t.TempDir(), stopHub: func() {}}
}

func (f *fleetFixture) start(opts ...scheduler.Option) *scheduler.Scheduler {
	s, err := scheduler.New(append(opts, apitest.Quiet)...)
	apitest.NoError(f.T, err)
	apitest.NoError(f.T, s.Start(f.Context()))
	f.Cleanup(func() { apitest.Shutdown(f.T, s) })
	return s
}

// startHub replaces any running hub.
func (f *fleetFixture) startHub(opts ...scheduler.Option) {
	if f.hub != nil {
		apitest.Shutdown(f.T, f.hub)
	}
	f.serve(f.start(opts...))
}

func (f *fleetFixture) serve(hub *scheduler.Scheduler) {
	f.stopHub()
	f.hub = hub
	f.stopHub = remotetest.Serve(f.T, f.net.Host("hub"), "hub:rpc", hub, remote.AcceptSites(f.dir))
	f.Cleanup(f.stopHub)
}

func (f *fleetFixture) siteOptions(name string) []scheduler.Option {
	return []scheduler.Option{
		remote.WithHub(remote.Config{Name: name, Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(f.net.Host("site"))}),
		scheduler.WithFunc(fleetJob, func(context.Context, int) error {
			f.runs.Add(1)
			if !f.broken.Load() {
				return nil
			}
			f.failures.Add(1)
			return scheduler.Permanent(errors.New("out of paper"))
		}),
	}
}

func (f *fleetFixture) startSite(name, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	return f.start(append(append(opts, scheduler.WithDataDir(dir)), f.siteOptions(name)...)...)
}

func (f *fleetFixture) cut() {
	f.net.SetCut("site", "hub", true)
	f.net.SetCut("hub", "site", true)
}

func (f *fleetFixture) write(name, text string) {
	apitest.NoError(f.T, os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600))
}

func (f *fleetFixture) remove(name string) {
	apitest.NoError(f.T, os.Remove(filepath.Join(f.dir, name)))
}

// fleetFile returns a file whose schedules run every minute.
func fleetFile(ids ...string) string {
	text := []byte("schedules:\n")
	for _, id := range ids {
		text = fmt.Appendf(text, "  - id: %s\n    task: job\n    cron: '* * * * *'\n    input: 12\n", id)
	}
	return string(text)
}

// wantSchedules waits for a sync, and checks the site's schedules.
func (f *fleetFixture) wantSchedules(site *scheduler.Scheduler, want ...string) {
	f.Helper()
	time.Sleep(fleetSyncTime)
	var got []string
	for _, sc := range apitest.Collect(f.T, site.Schedules(f.Context())) {
		if sc.Paused {
			sc.ID += " paused"
		}
		got = append(got, sc.ID)
	}
	apitest.WantLines(f.T, "schedules", got, want...)
}

// wantProblems checks the kinds and subjects of the problems that concern sites and hubs.
func (f *fleetFixture) wantProblems(s *scheduler.Scheduler, want ...string) {
	f.Helper()
	var got []string
	h := s.Health(f.Context())
	for _, p := range h.Problems {
		if strings.HasPrefix(p.Kind, "site_") || strings.HasPrefix(p.Kind, "hub_") {
			got = append(got, strings.TrimSpace(p.Kind+" "+p.Subject))
		}
	}
	apitest.WantLines(f.T, fmt.Sprint("problems ", h.Reasons), got, want...)
}

func TestLongSiteSchedules_AppliesOnlyLatestFile(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", fleetFile("a", "b"))
		site := f.startSite("berlin", f.TempDir())
		f.wantSchedules(site, "a", "b")
		apitest.NoError(f.T, site.PauseSchedule(f.Context(), "a"))

		f.cut()
		f.write("default.yaml", fleetFile("skipped"))
		f.wantSchedules(site, "a paused", "b")
		f.write("default.yaml", strings.ReplaceAll(fleetFile("a", "c"), "12", "13"))
		f.net.Heal()
		f.wantSchedules(site, "a paused", "c")
		apitest.WantEqual(f.T, "versions", len(apitest.Collect(f.T, site.ScheduleVersions(f.Context(), "a"))), 2)
		f.wantSchedules(f.hub)

		f.write("default.yaml", "prune: false\nschedules: []\n")
		f.wantSchedules(site, "a paused", "c")
		f.write("default.yaml", "schedules: []\n")
		f.wantSchedules(site)
	})
}

func TestLongSiteSchedules_BadFileDeletesNothing(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		const header = "generation: 2\n"
		f.startHub()
		site := f.startSite("berlin", f.TempDir())
		restore := func() {
			f.write("berlin.yaml", header+fleetFile("a", "b"))
			f.wantSchedules(site, "a", "b")
			f.wantProblems(f.hub)
		}
		wantRejected := func(what string) {
			f.Log(what)
			f.wantSchedules(site, "a", "b")
			f.wantProblems(site, "hub_schedules_rejected")
			f.wantProblems(f.hub, "site_problem berlin/hub_schedules_rejected")
		}

		shorter := header + fleetFile("a")
		for what, text := range map[string]string{
			"empty": "", "comment": "# jobs\n", "header": header + "prune: true\n", "null list": header + "schedules:\n",
			"syntax": "schedules: [\n", "binary": "\xff\x00\n", "truncated": strings.TrimSuffix(shorter, "2\n"),
			"unknown task": strings.ReplaceAll(shorter, "job", "other"), "owner": "owner: shop\n" + shorter, "old generation": fleetFile("a"),
		} {
			restore()
			f.write("berlin.yaml", text)
			wantRejected(what)
		}

		restore()
		f.remove("berlin.yaml")
		wantRejected("missing")
		f.startHub()
		wantRejected("wiped hub")
	})
}

func TestLongSiteSchedules_CutFileIsNeverServed(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("berlin.yaml", fleetFile("a", "b"))
		site := f.startSite("berlin", f.TempDir())
		f.wantSchedules(site, "a", "b")

		cut := strings.TrimSuffix(fleetFile("a"), "2\n")
		f.write("berlin.yaml", cut)
		time.Sleep(11 * time.Minute)
		f.wantSchedules(site, "a", "b")

		f.startHub()
		f.wantSchedules(site, "a", "b")

		f.remove("berlin.yaml") // as Git does before it writes
		f.write("berlin.yaml", cut)
		f.wantSchedules(site, "a", "b")
		f.wantProblems(site, "hub_schedules_rejected")

		f.write("berlin.yaml", "schedules:\n#  - task: job\n")
		f.wantSchedules(site)
	})
}

func TestLongSiteSchedules_AppliesEditsOfPaused(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		const paused = "    paused: true\n"
		f.startHub()
		dir := f.TempDir()
		site := f.startSite("berlin", dir)
		edit := func(text string, want ...string) {
			f.Helper()
			f.write("default.yaml", text)
			f.wantSchedules(site, want...)
		}
		edit(fleetFile("a"), "a")
		edit(strings.Replace(fleetFile("b", "a"), "job", "unknown", 1)+paused, "a")
		edit(fleetFile("a")+paused, "a paused")
		edit(fleetFile("a"), "a")
		edit(fleetFile("a")+paused, "a paused")
		edit(fleetFile("b"), "b")
		edit(fleetFile("a"), "a")
		edit(fleetFile("a")+paused, "a paused")

		apitest.NoError(f.T, site.ResumeSchedule(f.Context(), "a"))
		apitest.Shutdown(f.T, site)
		site = f.startSite("berlin", dir)
		edit(fleetFile("b", "a")+paused, "a", "b")
	})
}

func TestLongSiteSchedules_FileNames(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		rename := func(from, to string) {
			apitest.NoError(f.T, os.Rename(filepath.Join(f.dir, from), filepath.Join(f.dir, to)))
		}
		f.startHub()
		f.write("README.md", "")
		f.write("default.yml", fleetFile("common"))
		f.write("berlni.yml", fleetFile("own"))
		site := f.startSite("berlin", f.TempDir())
		f.wantSchedules(site, "common")
		f.wantProblems(f.hub, "site_files_unused")

		rename("berlni.yml", "berlin.yml")
		f.wantSchedules(site, "own")
		f.wantProblems(f.hub)

		f.write("berlin.yaml", fleetFile("first"))
		f.wantSchedules(site, "first")
		f.wantProblems(f.hub, "site_files_unused")

		f.remove("berlin.yml")
		rename("berlin.yaml", "berlin.default")
		f.wantSchedules(site, "common")
		f.wantProblems(f.hub)

		f.remove("berlin.default")
		f.write("default.yml", fleetFile("next"))
		f.wantSchedules(site, "next")
	})
}

func TestSiteSchedules_WaitsForWriter(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can detect a writer")
	}
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		file, err := os.Create(filepath.Join(f.dir, "default.yaml"))
		apitest.NoError(f.T, err)
		apitest.NoError(f.T, apitest.ErrOf(file.WriteString(fleetFile("a"))))
		site := f.startSite("berlin", f.TempDir())
		f.wantSchedules(site)
		apitest.NoError(f.T, file.Close())
		f.wantSchedules(site, "a")
	})
}

func TestLongSiteSchedules_DefaultDoesNotReplaceMissingFile(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", fleetFile("common"))
		f.write("berlin.yaml", "\ufeff"+strings.ReplaceAll(fleetFile("own"), "\n", "\r\n"))
		dir := f.TempDir()
		site := f.startSite("berlin", dir)
		f.wantSchedules(site, "own")

		apitest.Shutdown(f.T, site)
		f.remove("berlin.yaml")
		f.startHub()
		site = f.startSite("berlin", dir)
		f.wantSchedules(site, "own")
		f.wantProblems(site, "hub_schedules_rejected")

		f.write("berlin.yaml", fleetFile("common"))
		f.wantSchedules(site, "common")
		f.remove("berlin.yaml")
		f.wantSchedules(site, "common")
		f.write("default.yaml", fleetFile("next"))
		f.wantSchedules(site, "next")
	})
}

func TestLongSiteSchedules_KeepsLocalSchedules(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", fleetFile("a", "code"))
		dir := f.TempDir()
		site := f.startSite("berlin", dir)
		f.wantSchedules(site, "a", "code")
		apitest.Shutdown(f.T, site)

		daily := scheduler.Every(24 * time.Hour)
		site = f.startSite("berlin", dir, scheduler.WithSchedule("code", daily, fleetJob.With(0)))
		apitest.NoError(f.T, site.Schedule(f.Context(), "manual", daily, fleetJob.With(0)))
		for _, id := range []string{"code", "manual"} {
			f.write("default.yaml", fleetFile(id))
			f.wantSchedules(site, "a", "code", "manual")
			f.wantProblems(site, "hub_schedules_rejected")
		}
		f.write("default.yaml", fleetFile("b"))
		f.wantSchedules(site, "b", "code", "manual")

		apitest.NoError(f.T, f.hub.RemoveSite(f.Context(), "berlin"))
		f.wantSchedules(site, "b paused", "code", "manual")
		f.wantProblems(site, "hub_refused removed")
		f.wantProblems(f.hub, "site_refused berlin/removed")
		apitest.NoError(f.T, site.ResumeSchedule(f.Context(), "b"))
		f.wantSchedules(site, "b", "code", "manual")
	})
}

func TestLongSiteSchedules_ResumeWhenRemovedSiteReturns(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", fleetFile("a", "b"))
		dir := f.TempDir()
		site := f.startSite("berlin", dir)
		f.wantSchedules(site, "a", "b")
		apitest.NoError(f.T, site.PauseSchedule(f.Context(), "b"))
		apitest.NoError(f.T, f.hub.RemoveSite(f.Context(), "berlin"))
		f.wantSchedules(site, "a paused", "b paused")

		apitest.Shutdown(f.T, site)
		f.wantSchedules(f.startSite("potsdam", dir), "a", "b paused")
	})
}

func TestLongSiteSchedules_NameStaysInDirectory(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.write("outside.yaml", fleetFile("outside"))
		f.dir = filepath.Join(f.dir, "sites")
		apitest.NoError(f.T, os.Mkdir(f.dir, 0o700))
		f.write("default.yaml", fleetFile("common"))
		f.write("paris.yaml", fleetFile("paris"))
		f.startHub()
		for _, name := range []string{"../outside", "x/../paris", strings.Repeat("n", 255)} {
			f.wantSchedules(f.startSite(name, f.TempDir()), "common")
		}
	})
}
