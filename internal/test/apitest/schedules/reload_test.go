package schedules_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// reloadDelay covers two polls of a file and a retry.
const reloadDelay = 5 * time.Second

// returning handles a task by returning result, after as many seconds as its input.
func returning(task, result string, defaults ...scheduler.RunOption) scheduler.Option {
	return scheduler.WithHandler(scheduler.NewTask[int, string](task, defaults...), func(ctx context.Context, seconds int) (string, error) {
		select {
		case <-time.After(time.Duration(seconds) * time.Second):
			return result, nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	})
}

func handlerSet(t *testing.T, digest string, handlers ...scheduler.Option) *node.HandlerSet {
	t.Helper()
	set, err := apitest.Root.HandlerSet(handlers)
	apitest.NoError(t, err)
	set.Digest = digest
	return set
}

func feedOf(t *testing.T, handlers ...scheduler.Option) (*node.HandlerFeed, scheduler.Option) {
	t.Helper()
	feed := node.NewHandlerFeed(handlerSet(t, "first", handlers...))
	return feed, apitest.Root.HandlerFeed(feed)
}

func enqueueNamed(t *testing.T, s *scheduler.Scheduler, task string, seconds int) scheduler.Future[string] {
	t.Helper()
	return apitest.Enqueue(t, s, scheduler.NewTask[int, string](task), seconds)
}

func wantFirstResult(t *testing.T, s *scheduler.Scheduler, f scheduler.Future[string], want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	got, err := f.Wait(ctx)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "result", got, want)
	apitest.WantEqual(t, "attempts", apitest.Get(t, s, f.ID()).Attempt, 1)
}

func wantProblems(t *testing.T, s *scheduler.Scheduler, want ...string) {
	t.Helper()
	var got []string
	for _, p := range apitest.Root.Node(s).Health().Problems {
		got = append(got, strings.TrimSpace(p.Kind+" "+p.Subject))
	}
	apitest.WantLines(t, "health problems", got, want...)
}

// wantOutdated checks that a recent edit on another node is reported only after a delay.
func wantOutdated(t *testing.T, s *scheduler.Scheduler, file string) {
	t.Helper()
	wantProblems(t, s)
	time.Sleep(3 * time.Minute)
	wantProblems(t, s, "file_outdated "+file)
}

func wantSchedules(t *testing.T, s *scheduler.Scheduler, want ...string) {
	t.Helper()
	var got []string
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		got = append(got, sc.ID)
	}
	apitest.WantLines(t, "schedules", got, want...)
}

// dailyFile returns a schedule file with a schedule for each "id" or "id=task".
func dailyFile(entries ...string) string {
	text := []byte("schedules:\n")
	for _, e := range entries {
		id, task, named := strings.Cut(e, "=")
		if !named {
			task = "job"
		}
		text = append(text, "  - {id: "+id+", task: "+task+", cron: '@daily', input: 0}\n"...)
	}
	return string(text)
}

func editFile(t *testing.T, path, text string) {
	t.Helper()
	time.Sleep(time.Second)
	writeFile(t, path, text)
	time.Sleep(reloadDelay)
}

// checkReplacement replaces the handlers "job" and "gone" while both are running.
func checkReplacement(t *testing.T, s *scheduler.Scheduler, feed *node.HandlerFeed) {
	t.Helper()
	edited, deleted := enqueueNamed(t, s, "job", 30), enqueueNamed(t, s, "gone", 30)
	time.Sleep(time.Second)
	feed.Publish(handlerSet(t, "second", returning("job", "new"), returning("added", "added", scheduler.InQueue("extra"))))
	time.Sleep(reloadDelay)

	stranded := enqueueNamed(t, s, "gone", 0)
	wantFirstResult(t, s, enqueueNamed(t, s, "job", 0), "new")
	wantFirstResult(t, s, apitest.Enqueue(t, s, scheduler.NewTask[int, string]("added", scheduler.InQueue("extra")), 0), "added")
	wantFirstResult(t, s, edited, "old")
	wantFirstResult(t, s, deleted, "old")
	apitest.WantEqual(t, "attempts of a deleted task", apitest.Get(t, s, stranded.ID()).Attempt, 0)
}

func TestHandlerFeed_ReplacesHandlersOfNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed, option := feedOf(t, returning("job", "old"), returning("gone", "old"))
		checkReplacement(t, apitest.Start(t, option), feed)
	})
}

func TestLongHandlerFeed_SurvivesLeaderChange(t *testing.T) {
	feeds := make(map[string]*node.HandlerFeed)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		feed, option := feedOf(t)
		feeds[id] = feed
		return []scheduler.Option{option}
	}, func(w *apitest.SimCluster) {
		t, followers := w.T, w.Followers()
		s, feed := w.Nodes[followers[0]], feeds[followers[0]]
		time.Sleep(reloadDelay) // every node records the first version
		feed.Publish(handlerSet(t, "own", returning("job", "old"), returning("gone", "old")))
		time.Sleep(reloadDelay)
		checkReplacement(t, s, feed)
		wantOutdated(t, w.Nodes[followers[1]], "commands")

		w.Stop(w.Leader())
		w.Leader()
		wantFirstResult(t, s, enqueueNamed(t, s, "job", 0), "new")
	})
}

func TestHandlerFeed_EditsCommandsAtOlderFormatLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed, option := feedOf(t, returning("job", "old"))
		s := apitest.Start(t, option, apitest.WithMaxLevel(store.Level3))
		feed.Publish(handlerSet(t, "added", returning("job", "new"), returning("added", "")))
		time.Sleep(reloadDelay)
		wantProblems(t, s, "commands_not_applied")
		wantFirstResult(t, s, enqueueNamed(t, s, "job", 0), "new")

		feed.Publish(handlerSet(t, "edited", returning("job", "newer")))
		time.Sleep(reloadDelay)
		wantProblems(t, s)
		wantFirstResult(t, s, enqueueNamed(t, s, "job", 0), "newer")
	})
}

func TestHandlerFeed_AddsSlots(t *testing.T) {
	for level, want := range map[uint16]int{store.Level4: 1, store.Level5: 3} {
		synctest.Test(t, func(t *testing.T) {
			feed, option := feedOf(t, returning("job", ""))
			s := apitest.Start(t, option, scheduler.WithConcurrency(1), apitest.WithMaxLevel(level))
			set := handlerSet(t, "second", returning("added", ""))
			set.Slots = 3
			feed.Publish(set)
			time.Sleep(reloadDelay)

			for range 4 {
				enqueueNamed(t, s, "added", 10)
			}
			time.Sleep(11 * time.Second)
			apitest.WantEqual(t, "runs that executed at once", 4-apitest.Live(t, s), want)
			time.Sleep(time.Minute)
		})
	}
}

func TestHandlerFeed_StartsWithTaskOfCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed, option := feedOf(t, returning("job", "file"), returning("own", "file"), returning("added", "file"))
		s, err := scheduler.New(apitest.Quiet, option, returning("own", "code"))
		apitest.NoError(t, err)
		apitest.NoError(t, s.Add(returning("added", "code")))
		apitest.WantErr(t, "second handler in code", s.Add(returning("job", "code"), returning("own", "code")), scheduler.ErrDuplicate)
		apitest.NoError(t, s.Start(t.Context()))
		defer func() { apitest.NoError(t, s.Shutdown(t.Context())) }()

		wantResults := func(job string) {
			t.Helper()
			time.Sleep(reloadDelay)
			for task, want := range map[string]string{"job": job, "own": "code", "added": "code"} {
				wantFirstResult(t, s, enqueueNamed(t, s, task, 0), want)
			}
		}
		wantResults("file")
		wantProblems(t, s, "commands_not_applied")

		feed.Publish(handlerSet(t, "second", returning("job", "second")))
		wantResults("second")
		wantProblems(t, s)
	})
}

func TestHandlerFeed_KeepsHandlersOfCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, dailyFile("a", "b=own"))
		feed, option := feedOf(t, returning("job", "first"))
		feed.Supplemental = true
		s := apitest.Start(t, option, returning("own", "code"), scheduler.WithApp("shop", 1), scheduler.WithScheduleFile(path))

		feed.Publish(handlerSet(t, "second", returning("job", "second"), returning("own", "file")))
		time.Sleep(reloadDelay)
		wantFirstResult(t, s, enqueueNamed(t, s, "job", 0), "second")
		wantFirstResult(t, s, enqueueNamed(t, s, "own", 0), "code")
		wantProblems(t, s, "commands_not_applied")

		feed.Publish(handlerSet(t, "third", returning("job", "third")))
		editFile(t, path, dailyFile("b=own"))
		wantFirstResult(t, s, enqueueNamed(t, s, "own", 0), "code")
		wantSchedules(t, s, "a", "b")
		wantProblems(t, s)
	})
}

func TestAuthoritativeFiles_ScheduleWaitsForItsTaskAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, dailyFile("a=later", "b"))
		feed, option := feedOf(t, returning("job", ""))
		s := apitest.Start(t, option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path))
		time.Sleep(2 * time.Minute)
		wantSchedules(t, s, "b")
		wantProblems(t, s, "schedules_not_applied")

		feed.Publish(handlerSet(t, "second", returning("job", "", scheduler.Timeout(time.Hour)), returning("later", "", scheduler.Timeout(time.Hour))))
		time.Sleep(reloadDelay)
		wantSchedules(t, s, "a", "b")
		wantProblems(t, s)
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			for _, id := range []string{"a", "b"} {
				apitest.WantEqual(t, "timeout of "+id, time.Duration(st.Schedule(id).Spec.Timeout), time.Hour)
			}
		})
	})
}

func TestLongAuthoritativeFiles_DeleteRemovedSchedules(t *testing.T) {
	for name, tc := range map[string]struct {
		header                       string
		running, restarted, problems []string
	}{
		"by default":   {"", []string{"a", "b"}, []string{"a"}, nil},
		"prune: false": {"prune: false\n", []string{"a", "b", "c"}, []string{"a", "b", "c"}, nil},
		"an owner":     {"owner: shop\n", []string{"a", "b"}, []string{"a", "b"}, []string{"schedule_undeclared b"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, path := t.TempDir(), filepath.Join(t.TempDir(), "schedules.yaml")
				start := func() *scheduler.Scheduler {
					_, option := feedOf(t, returning("job", ""))
					return apitest.Start(t, option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path), scheduler.WithDataDir(dir))
				}
				writeFile(t, path, tc.header+dailyFile("a", "b", "c"))
				s := start()
				apitest.NoError(t, s.Schedule(t.Context(), "manual", scheduler.Cron("@daily"), scheduler.NewTask[int, string]("job").With(0)))
				editFile(t, path, tc.header+dailyFile("a", "b"))
				wantSchedules(t, s, slices.Concat(tc.running, []string{"manual"})...)
				apitest.Shutdown(t, s)

				writeFile(t, path, tc.header+dailyFile("a"))
				s = start()
				wantSchedules(t, s, slices.Concat(tc.restarted, []string{"manual"})...)
				wantProblems(t, s, tc.problems...)
			})
		})
	}
}

func TestAuthoritativeFiles_RestoredScheduleKeepsItsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, dailyFile("a", "b", "c"))
		_, option := feedOf(t, returning("job", ""))
		s := apitest.Start(t, option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path))
		dropAndRestore := func() (paused []string) {
			editFile(t, path, dailyFile("a"))
			wantSchedules(t, s, "a")
			editFile(t, path, dailyFile("a", "b", "c"))
			wantSchedules(t, s, "a", "b", "c")
			for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
				if sc.Paused {
					paused = append(paused, sc.ID)
				}
			}
			return paused
		}

		apitest.NoError(t, s.PauseSchedule(t.Context(), "b"))
		apitest.WantLines(t, "paused schedules", dropAndRestore(), "b")

		apitest.NoError(t, s.ResumeSchedule(t.Context(), "b"))
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "b"))
		apitest.WantLines(t, "paused schedules after resuming", dropAndRestore())
	})
}

func TestAuthoritativeFiles_CancelRetriesOfDeletedJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, "schedules: [{id: a, task: job, cron: '* * * * *', input: 5}]")
		feed, option := feedOf(t, returning("job", "", scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Hour, 3)))
		s := apitest.Start(t, option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path))
		time.Sleep(70 * time.Second)

		editFile(t, path, "schedules: []")
		apitest.WantEqual(t, "live runs while the command exists", apitest.Live(t, s), 1)
		feed.Publish(handlerSet(t, "empty"))
		time.Sleep(reloadDelay)
		apitest.WantEqual(t, "live runs", apitest.Live(t, s), 0)
	})
}

func TestAuthoritativeFiles_CancelRunsOfDeletedJobAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, path := t.TempDir(), filepath.Join(t.TempDir(), "schedules.yaml")
		start := func(task string) *scheduler.Scheduler {
			_, option := feedOf(t, returning(task, "", scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Hour, 3)))
			s := apitest.Start(t, option, scheduler.WithDataDir(dir), scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path))
			time.Sleep(70 * time.Second)
			return s
		}
		writeFile(t, path, "schedules: [{id: a, task: job, cron: '* * * * *', input: 5}]")
		s := start("job")
		editFile(t, path, "schedules: []")
		unscheduled := enqueueNamed(t, s, "job", 5)
		apitest.NoError(t, s.Shutdown(t.Context()))

		s = start("job")
		apitest.WantEqual(t, "live runs while the command exists", apitest.Live(t, s), 2)
		apitest.NoError(t, s.Shutdown(t.Context()))

		s = start("other")
		apitest.WantEqual(t, "live runs", apitest.Live(t, s), 1)
		apitest.WantState(t, s, unscheduled.ID(), scheduler.Scheduled)
	})
}

func TestLongAuthoritativeFiles_OlderCopyDoesNotRevertCluster(t *testing.T) {
	dir := t.TempDir()
	path := func(id string) string { return filepath.Join(dir, id+".yaml") }
	first, second := "prune: true\n"+dailyFile("a", "b"), "prune: true\n"+dailyFile("a", "c")
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		writeFile(t, path(id), first) // a restart restores the old copy, with a new time
		_, option := feedOf(t, returning("job", ""))
		return []scheduler.Option{option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path(id))}
	}, func(w *apitest.SimCluster) {
		t, editor, stale := w.T, w.Leader(), w.Followers()[0]
		editFile(t, path(editor), second)
		wantSchedules(t, w.Nodes[editor], "a", "c")

		w.Stop(stale)
		apitest.NoError(t, w.NewNode(stale, cluster.Config{Peers: w.Peers()}).Start(t.Context()))
		time.Sleep(reloadDelay)
		wantSchedules(t, w.Nodes[editor], "a", "c")
		wantOutdated(t, w.Nodes[stale], "schedules")
		wantProblems(t, w.Nodes[editor])

		editFile(t, path(stale), second)
		wantProblems(t, w.Nodes[stale])

		editFile(t, path(stale), first) // a rollback
		wantSchedules(t, w.Nodes[editor], "a", "b")
		wantOutdated(t, w.Nodes[editor], "schedules")
	})
}

// A fileCluster is a cluster whose nodes each have an authoritative schedule file.
type fileCluster struct {
	*apitest.SimCluster
	dir string
	ids []string // sorted
}

// runFileCluster starts a cluster in which each node's file is initial(its ID).
func runFileCluster(t *testing.T, initial func(id string) string, test func(*testing.T, *fileCluster)) {
	t.Helper()
	c := &fileCluster{dir: t.TempDir()}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if !slices.Contains(c.ids, id) {
			c.ids = append(c.ids, id)
			writeFile(t, c.path(id), initial(id))
		}
		_, option := feedOf(t, returning("job", ""), returning("other", ""))
		return []scheduler.Option{option, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(c.path(id))}
	}, func(w *apitest.SimCluster) {
		c.SimCluster = w
		slices.Sort(c.ids)
		time.Sleep(reloadDelay)
		test(w.T, c)
	})
}

func (c *fileCluster) path(id string) string { return filepath.Join(c.dir, id+".yaml") }

func (c *fileCluster) restart(id, text string) {
	c.Stop(id)
	writeFile(c.T, c.path(id), text)
	apitest.NoError(c.T, c.NewNode(id, cluster.Config{Peers: c.Peers()}).Start(c.T.Context()))
	time.Sleep(reloadDelay)
}

func storedSchedule(s *scheduler.Scheduler, id string) (sc *store.Schedule) {
	apitest.Root.Node(s).Replica.View(func(st *store.State) { sc = st.Schedule(id) })
	return sc
}

func TestLongAuthoritativeFiles_NodesKeepTheirOwnSchedules(t *testing.T) {
	runFileCluster(t, func(id string) string { return dailyFile(id, "shared") }, func(t *testing.T, c *fileCluster) {
		a, b, observer := c.ids[0], c.ids[1], c.ids[2]
		want := func(ids ...string) {
			t.Helper()
			wantSchedules(t, c.Nodes[observer], ids...)
			for _, id := range c.ids {
				wantProblems(t, c.Nodes[id])
			}
		}
		want(a, b, observer, "shared")

		editFile(t, c.path(a), dailyFile(a+"=other", "x"))
		c.restart(b, dailyFile(b, "shared", "y"))
		want(a, b, observer, "shared", "x", "y")
		apitest.WantEqual(t, "edited task", storedSchedule(c.Nodes[observer], a).Spec.Task, "other")

		// Move x from a to b, adding it first, and y from b to a, removing it first.
		editFile(t, c.path(b), dailyFile(b, "shared", "x"))
		want(a, b, observer, "shared", "x")
		editFile(t, c.path(a), dailyFile(a, "y"))
		want(a, b, observer, "shared", "x", "y")

		c.restart(a, "prune: true\n"+dailyFile("y"))
		want(b, observer, "shared", "x", "y")
	})
}

func TestLongAuthoritativeFiles_EditOfOlderCopyRevertsNothingElse(t *testing.T) {
	runFileCluster(t, func(string) string { return dailyFile("a", "b", "c") }, func(t *testing.T, c *fileCluster) {
		editor, stale := c.ids[0], c.ids[1]
		editFile(t, c.path(editor), dailyFile("a=other", "b", "c", "d"))
		editFile(t, c.path(editor), dailyFile("a=other", "c", "d"))
		c.restart(stale, dailyFile("a", "b", "c", "e"))

		wantSchedules(t, c.Nodes[editor], "a", "c", "d", "e")
		apitest.WantEqual(t, "edited task", storedSchedule(c.Nodes[editor], "a").Spec.Task, "other")
		wantOutdated(t, c.Nodes[stale], "schedules")
		wantProblems(t, c.Nodes[editor])
	})
}

func TestLongAuthoritativeFiles_LaggingNodeDoesNotRollBack(t *testing.T) {
	runFileCluster(t, func(string) string { return dailyFile("a") }, func(t *testing.T, c *fileCluster) {
		editor, stale := c.ids[0], c.ids[1]
		editFile(t, c.path(editor), dailyFile("a=other", "b"))
		editFile(t, c.path(stale), dailyFile("a=other", "b"))
		editFile(t, c.path(editor), dailyFile("a=other", "b", "c"))
		c.restart(stale, dailyFile("a"))

		wantSchedules(t, c.Nodes[editor], "a", "b", "c")
		apitest.WantEqual(t, "edited task", storedSchedule(c.Nodes[editor], "a").Spec.Task, "other")
		wantOutdated(t, c.Nodes[stale], "schedules")
	})
}

func pausedFile(paused, cron string) string {
	return "schedules: [{id: a, task: job, input: 0, paused: " + paused + ", cron: '" + cron + "'}]"
}

func TestLongAuthoritativeFiles_ApplyEditsOfPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, path := t.TempDir(), filepath.Join(t.TempDir(), "schedules.yaml")
		start := func(handlers scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, handlers, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path), scheduler.WithDataDir(dir))
		}
		writeFile(t, path, pausedFile("false", "@daily"))
		s := start(returning("job", ""))
		serve := func(text string) {
			apitest.Shutdown(t, s)
			writeFile(t, path, text)
			_, option := feedOf(t, returning("job", ""))
			s = start(option)
		}
		want := func(after string, paused bool) {
			t.Helper()
			apitest.WantEqual(t, "paused after "+after, storedSchedule(s, "a").Paused, paused)
		}

		editFile(t, path, pausedFile("true", "@daily"))
		want("an edit of a library's file", false)
		serve(pausedFile("true", "@daily"))
		want("the upgrade", false)

		editFile(t, path, pausedFile("false", "@daily"))
		editFile(t, path, pausedFile("true", "@daily"))
		want("an edit to true", true)
		serve(pausedFile("false", "@daily"))
		want("an edit while stopped", false)

		apitest.NoError(t, s.PauseSchedule(t.Context(), "a"))
		editFile(t, path, pausedFile("false", "@hourly"))
		serve(pausedFile("false", "@daily"))
		want("an operator's pause, other edits and a restart", true)

		editFile(t, path, pausedFile("true", "@daily"))
		editFile(t, path, "schedules: []")
		editFile(t, path, pausedFile("false", "@daily"))
		want("it was removed and added with false", false)
		editFile(t, path, "schedules: []")
		editFile(t, path, pausedFile("true", "@daily"))
		want("it was removed and added with true", true)
	})
}

func TestLongAuthoritativeFiles_ApplyEditOfPausedOncePerCluster(t *testing.T) {
	runFileCluster(t, func(string) string { return pausedFile("false", "@daily") }, func(t *testing.T, c *fileCluster) {
		s := c.Nodes[c.ids[0]]
		editFile(t, c.path(c.ids[0]), pausedFile("true", "@daily"))
		c.restart(c.ids[1], pausedFile("false", "@daily"))
		apitest.WantEqual(t, "paused after a restart with an old copy", storedSchedule(s, "a").Paused, true)

		apitest.NoError(t, s.ResumeSchedule(t.Context(), "a"))
		editFile(t, c.path(c.ids[1]), pausedFile("true", "@daily"))
		editFile(t, c.path(c.ids[2]), pausedFile("true", "@hourly"))
		apitest.WantEqual(t, "paused after the edit reached the other nodes", storedSchedule(s, "a").Paused, false)
	})
}
