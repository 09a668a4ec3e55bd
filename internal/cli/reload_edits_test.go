package cli_test

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// watchCommands loads a commands file, and reloads it until the test ends.
func watchCommands(t *testing.T, path string, requests chan os.Signal) *reload.Commands {
	t.Helper()
	read := func() ([]byte, error) { return os.ReadFile(path) }
	commands, err := reload.Load(t.Context(), reload.Config{Path: path, Read: read, Logger: slog.New(slog.DiscardHandler)})
	apitest.NoError(t, err)
	go commands.Watch(t.Context(), requests)
	return commands
}

func editFile(t *testing.T, path, text string) {
	t.Helper()
	writeText(t, path, text)
	time.Sleep(4 * time.Second)
}

func wantProblems(t *testing.T, s *scheduler.Scheduler, want ...string) {
	t.Helper()
	got := s.Health(t.Context()).Reasons
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got the problems %q, want %q", got, want)
	}
}

// wantLimited checks which queues and tenants have a concurrency limit.
func wantLimited(t *testing.T, s *scheduler.Scheduler, want ...string) {
	t.Helper()
	var got []string
	stats := apitest.Stats(t, s)
	for _, q := range stats.Queues {
		if q.Limit > 0 {
			got = append(got, q.Name)
		}
	}
	for _, tenant := range stats.Tenants {
		if tenant.Limit > 0 {
			got = append(got, tenant.Name)
		}
	}
	apitest.WantLines(t, "limited", got, want...)
}

func TestReload_TrustsRenameAndSignal(t *testing.T) {
	const schedule = "schedules:\n  - task: a\n    every: 24h\n    id: "
	for _, how := range []string{"rename", "signal"} {
		t.Run(how, func(t *testing.T) {
			t.Chdir(t.TempDir())
			synctest.Test(t, func(t *testing.T) {
				write := func(suffix, end string) {
					writeText(t, "commands.conf"+suffix, urlFile("/"+end))
					writeText(t, "schedules.yaml"+suffix, schedule+end)
				}
				write("", "abc\n")
				requests := make(chan os.Signal)
				commands := watchCommands(t, "commands.conf", requests)
				s := apitest.Start(t, commands.Option(), scheduler.WithScheduleFile("schedules.yaml"))
				want := func(end string) {
					t.Helper()
					time.Sleep(3500 * time.Millisecond)
					apitest.WantEqual(t, "URL", string(commands.File().Commands[0].HTTP.URL), "http://127.0.0.1:1/"+end)
					apitest.WantEqual(t, "schedule", apitest.Collect(t, s.Schedules(t.Context()))[0].ID, end)
				}

				write("", "ab")
				want("abc")
				if how == "signal" {
					requests <- syscall.SIGHUP
				} else {
					write(".new", "ab")
					apitest.NoError(t, os.Rename("commands.conf.new", "commands.conf"))
					apitest.NoError(t, os.Rename("schedules.yaml.new", "schedules.yaml"))
				}
				want("ab")
				wantProblems(t, s)

				write("", "a") // the trust does not extend to the next write
				want("ab")
			})
		})
	}
}

func TestReload_OnlyScheduleCommentedOut(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		const entry = "  - id: nightly\n    task: a\n    every: 24h\n    except:\n      # - days: [2000-12-25]\n"
		writeText(t, "commands.conf", requestsFile("a"))
		writeText(t, "schedules.yaml", "schedules:\n"+entry)
		s := apitest.Start(t, watchCommands(t, "commands.conf", nil).Option(), scheduler.WithApp("serve", 1), scheduler.WithScheduleFile("schedules.yaml"))

		for _, cutOff := range []string{"", "# jobs\n", "schedules:", "schedules:\r\n  ", "schedules: # jobs\n\n"} {
			editFile(t, "schedules.yaml", cutOff)
			apitest.WantEqual(t, "schedules", apitest.Stats(t, s).Schedules, 1)
			wantProblems(t, s, `"schedules: []"`)
		}
		for _, emptied := range []string{"schedules:\n#  - id: nightly\n", "schedules:\r\n\r\n  # - id: nightly\r\n"} {
			editFile(t, "schedules.yaml", "schedules:\n"+entry)
			editFile(t, "schedules.yaml", emptied)
			apitest.WantEqual(t, "schedules", apitest.Stats(t, s).Schedules, 0)
			wantProblems(t, s)
		}
	})
}

func TestReload_ReportsOrPrunesRemovedLimits(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		const path, emptied = "commands.conf", "queues:\n  # mail: {limit: 1}\ntenants:\n#  free: {limit: 1}\n"
		writeText(t, path, "queues: {mail: {limit: 1}}\ntenants: {edited: {limit: 1}, free: {limit: 1}, tier: {limit: 1}}\n")
		s := apitest.Start(t, watchCommands(t, path, nil).Option(), scheduler.WithTenant("code", scheduler.Tenant{Like: "tier"}))
		apitest.NoError(t, s.SetTenant(t.Context(), "edited", scheduler.Tenant{Limit: 2}))

		editFile(t, path, "prune: true\ntenants:\n")
		wantProblems(t, s, `"tenants: []"`)
		editFile(t, path, emptied)
		wantProblems(t, s, `queue "mail"`, `tenant "free"`, `tenant "tier"`)
		wantLimited(t, s, "mail", "code", "edited", "free", "tier")

		editFile(t, path, "prune: true\n"+emptied)
		wantProblems(t, s, `tenant "tier"`)
		wantLimited(t, s, "code", "edited", "tier")

		apitest.NoError(t, s.SetTenant(t.Context(), "tier", scheduler.Tenant{}))
		wantProblems(t, s)
		editFile(t, path, "queues: {mail: {limit: 1}}\ntenants: []\n")
		wantLimited(t, s, "mail", "edited")
	})
}

func TestLongReload_KeepsLimitsOfOtherNodes(t *testing.T) {
	t.Chdir(t.TempDir())
	commands := make(map[string]*reload.Commands)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		writeText(t, id, "prune: true\ntenants: {shared: {limit: 1}, "+id+": {limit: 1}}\n")
		var err error
		commands[id], err = reload.Load(t.Context(), reload.Config{Path: id, Read: func() ([]byte, error) { return os.ReadFile(id) }, Logger: slog.New(slog.DiscardHandler)})
		apitest.NoError(t, err)
		return []scheduler.Option{commands[id].Option()}
	}, func(w *apitest.SimCluster) {
		for _, c := range commands {
			go c.Watch(w.T.Context(), nil)
		}
		s := w.Nodes["a"]
		time.Sleep(5 * time.Second)
		wantLimited(w.T, s, "a", "b", "c", "shared")
		wantProblems(w.T, s)

		editFile(w.T, "a", "prune: true\ntenants: []\n")
		editFile(w.T, "b", "tenants: []\n")
		wantLimited(w.T, s, "c", "shared")

		// An older release records its file, but not the names in it.
		forget := func([]byte) ([]byte, error) { return nil, nil }
		apitest.NoError(w.T, apitest.Root.Node(s).Replica.UpdateRecord(w.T.Context(), "escapement.file-limits", "c", forget))
		time.Sleep(5 * time.Second)
		wantLimited(w.T, s, "c", "shared")

		editFile(w.T, "c", "tenants: []\n")
		wantLimited(w.T, s)
	})
}
