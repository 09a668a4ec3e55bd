package cli_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/serve"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

const (
	editionLine    = "edition: 2027\n"
	untimedCommand = "commands:\n  - {task: dump, shell: ./dump, user: nobody}\n"
	timedCommands  = `commands:
  - {task: a, shell: ./a, user: nobody, timeout: none}
  - {task: b, shell: ./b, user: nobody, heartbeat_timeout: 1m}
  - {task: c, shell: ./c, user: nobody, total_timeout: 1h}
  - {task: d, http: {url: 'https://shop.invalid/'}}
`
)

func TestService_EditionComesFromSettingFileOrOption(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, c := range map[string]struct {
		app, args, file string
		option          bool
		want            string
	}{
		"none":                 {file: untimedCommand, want: "edition=."},
		"flag":                 {args: "--edition 2027", file: timedCommands, want: "edition=2027."},
		"file":                 {file: editionLine + timedCommands, want: "edition=2027."},
		"file of an app":       {app: "shop", file: editionLine + timedCommands, want: "edition=."},
		"option":               {app: "shop", option: true, file: timedCommands, want: "edition=2027."},
		"untimed under flag":   {args: "--edition 2027", file: untimedCommand, want: `line 2: task "dump" has no timeout`},
		"untimed under option": {app: "shop", option: true, file: untimedCommand, want: `"timeout: none"`},
		"untimed under file":   {app: "shop", file: editionLine + untimedCommand, want: `line 3: task "dump" has no timeout`},
		"unknown flag value":   {args: "--edition latest", file: timedCommands, want: "--edition must be one of [2027]"},
		"unknown in the file":  {file: "edition: 2026\n" + timedCommands, want: "line 1: edition must be one of [2027]"},
	} {
		writeText(t, "commands.conf", c.file)
		svc := &serve.Service{Name: c.app, Setup: func(_ context.Context, p *service.Process) error {
			return errors.New("edition=" + apitest.Root.Node(p.Scheduler).Edition().String() + ".") // the process ends before it listens
		}}
		if c.option {
			svc.Handlers = []scheduler.Option{scheduler.WithEdition(2027)}
		}
		var out apitest.LogBuffer
		if runService(t.Context(), svc, &out, "--commands commands.conf "+c.args); !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: got %s, want %s", name, out.String(), c.want)
		}
	}
}

func TestLongService_EditionRequiresConsoleAccess(t *testing.T) {
	t.Chdir(t.TempDir())
	writeText(t, "commands.conf", timedCommands)
	for name, c := range map[string]struct {
		app, args          string
		refused, generated bool
	}{
		"no edition":       {app: "shop"},
		"edition":          {app: "shop", args: "--edition 2027", refused: true},
		"local":            {app: "shop", args: "--edition 2027 --console-allow-local"},
		"serve":            {args: "--edition 2027", generated: true},
		"serve with local": {args: "--edition 2027 --console-allow-local"},
	} {
		ctx, stop := context.WithCancel(apitest.Context(t))
		stopOnceStarted := scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { stop(); return nil })
		var out apitest.LogBuffer
		code := runService(ctx, &serve.Service{Name: c.app, Declarations: []scheduler.Option{stopOnceStarted}}, &out, "--http-addr 127.0.0.1:0 --commands commands.conf "+c.args)
		stop()
		apitest.WantEqual(t, name+": failed", code != 0, c.refused)
		apitest.WantEqual(t, name+": names the remedy", strings.Contains(out.String(), "--console-allow-local"), c.refused)
		apitest.WantEqual(t, name+": generated a password", strings.Contains(out.String(), "Password: "), c.generated)
	}
}

func TestCommands_EditionRejectsReloadWithoutTimeout(t *testing.T) {
	t.Chdir(t.TempDir())
	for e, want := range map[edition.Edition]string{edition.None: "dump", 2027: "a"} {
		synctest.Test(t, func(t *testing.T) {
			const path = "commands.conf"
			writeText(t, path, timedCommands)
			commands, err := reload.Load(t.Context(), reload.Config{
				Path: path, Read: func() ([]byte, error) { return os.ReadFile(path) }, Logger: slog.New(slog.DiscardHandler), Edition: e,
			})
			apitest.NoError(t, err)
			go commands.Watch(t.Context(), nil)

			writeText(t, path, untimedCommand)
			time.Sleep(3 * time.Second)
			apitest.WantEqual(t, "first task", string(commands.File().Commands[0].Task), want)
		})
	}
}

func TestLint_FollowsEditionOfCommandsFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, refused := range map[string]bool{untimedCommand: false, editionLine + untimedCommand: true, editionLine + timedCommands: false} {
		writeText(t, "commands.conf", text)
		if code, out := runCLI(t.Context(), nil, "", "lint", "commands.conf"); (code != 0) != refused || strings.Contains(out, "no timeout") != refused {
			t.Errorf("%s: got exit code %d and %s", text, code, out)
		}
	}
}
