package workflows_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var (
	tokens = scheduler.NewStream[string]("tokens")

	flow   = scheduler.NewTask[string, string]("flow")
	child  = scheduler.NewTask[string, string]("child")
	speak  = scheduler.NewTask[string, string]("speak") // appends the words of its input
	resume = scheduler.NewSignal[string]("resume")

	speaks = scheduler.WithHandler(speak, func(ctx context.Context, in string) (string, error) {
		return in, say(ctx, strings.Fields(in)...)
	})
)

func say(ctx context.Context, words ...string) error {
	for _, word := range words {
		if err := tokens.Append(ctx, word); err != nil {
			return err
		}
	}
	return nil
}

func handle(task scheduler.Task[string, string], f func(context.Context) error) scheduler.Option {
	return scheduler.WithHandler(task, func(ctx context.Context, _ string) (string, error) { return "", f(ctx) })
}

// A starter starts a scheduler whose handlers are in opts, and returns it with a client.
type starter func(opts ...scheduler.Option) (*scheduler.Scheduler, scheduler.Client)

// localAndRemote runs test in a single process, and with a remote worker and client.
func localAndRemote(t *testing.T, test func(t *testing.T, start starter)) {
	t.Helper()
	t.Run("local", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			test(t, func(opts ...scheduler.Option) (*scheduler.Scheduler, scheduler.Client) {
				s := apitest.Start(t, opts...)
				return s, s
			})
		})
	})
	t.Run("remote", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			test(t, func(opts ...scheduler.Option) (*scheduler.Scheduler, scheduler.Client) {
				s := apitest.Start(t)
				remotetest.StartWorker(t, s, opts...)
				c, _ := remotetest.NewClient(t, s)
				return s, c
			})
		})
	})
}

// read returns the items from offset on, and checks that their offsets are consecutive.
func read(t *testing.T, c scheduler.Client, id scheduler.RunID, offset int64) []scheduler.StreamItem[string] {
	t.Helper()
	items := apitest.Collect(t, tokens.Read(apitest.Context(t), c, id, offset))
	for i, item := range items {
		if item.Offset != offset+int64(i) {
			t.Fatalf("item %d after offset %d has offset %d", i, offset, item.Offset)
		}
	}
	return items
}

// transcript reads a whole stream as "step/attempt:value" words.
func transcript(t *testing.T, c scheduler.Client, id scheduler.RunID) string {
	t.Helper()
	var words []string
	for _, item := range read(t, c, id, 0) {
		words = append(words, fmt.Sprintf("%s/%d:%s", item.Step, item.Attempt, item.Value))
	}
	return strings.Join(words, " ")
}

func readError(t *testing.T, c scheduler.Client, id scheduler.RunID, offset int64) error {
	t.Helper()
	for _, err := range tokens.Read(apitest.Context(t), c, id, offset) {
		if err != nil {
			return err
		}
	}
	return nil
}

// numbered returns n words of about 1 KB, so that a few dozen fill several pages.
func numbered(n int) (words []string) {
	for i := range n {
		words = append(words, fmt.Sprint(i, strings.Repeat("x", 1000)))
	}
	return words
}

func wantValues(t *testing.T, items []scheduler.StreamItem[string], want []string) {
	t.Helper()
	apitest.WantEqual(t, "items", len(items), len(want))
	for i := range min(len(items), len(want)) {
		if items[i].Value != want[i] {
			t.Fatalf("item %d is %.20q, want %.20q", i, items[i].Value, want[i])
		}
	}
}
