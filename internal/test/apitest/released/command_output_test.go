//go:build unix

package released_test

import (
	"context"
	"os"
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// The program stalls in the middle of a line, as one does that writes through a block buffer.
func TestLongCommand_StallDoesNotSplitItsLine(t *testing.T) {
	cases := map[string]struct{ before, after, want string }{
		"record":    {`{"rows": 12`, `34}`, `{"rows": 1234}`},
		"secret":    {`using tangerine-`, `submarine now`, `using *** now`},
		"character": {`Z\303`, `\274rich`, `Zürich`},
	}
	secrets := map[string]exec.Secret{"KEY": func(context.Context) (string, error) { return "tangerine-submarine", nil }}
	opts := []scheduler.Option{scheduler.WithConcurrency(len(cases))}
	for name, c := range cases {
		script := "printf '" + c.before + "'; sleep 3; printf '" + c.after + `\n'`
		opts = append(opts, exec.WithCommand(exec.Command(name), exec.Program{
			Path: "sh", Args: []string{"-c", script}, User: strconv.Itoa(os.Getuid()), Secrets: secrets,
		}))
	}
	s := apitest.StartRealTime(t, opts...)

	runs := make(map[string]scheduler.Future[exec.Exit])
	for name := range cases {
		runs[name] = apitest.Enqueue(t, s, exec.Command(name), exec.Args{})
	}
	for name, c := range cases {
		exit, err := runs[name].Wait(apitest.Context(t))
		apitest.NoError(t, err)
		apitest.WantEqual(t, "output of "+name, exit.Output, c.want+"\n")
		apitest.WantLines(t, "log of "+name, loggedLines(t, s, runs[name].ID(), "stdout"), c.want)
	}
}
