package workflows_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func joinValues(items []scheduler.FollowedItem[string]) string {
	var words []string
	for _, item := range items {
		words = append(words, item.Value)
	}
	return strings.Join(words, " ")
}

// validWords reads the stream of a single writer, without the items that retries superseded.
func validWords(t *testing.T, c scheduler.Client, id scheduler.RunID) string {
	t.Helper()
	var kept []scheduler.FollowedItem[string]
	for _, item := range apitest.Collect(t, tokens.Follow(apitest.Context(t), c, id, 0)) {
		if n := len(kept); n > 0 && (kept[n-1].Run != item.Run || kept[n-1].Attempt != item.Attempt) {
			kept = slices.DeleteFunc(kept, func(old scheduler.FollowedItem[string]) bool { return old.Offset >= item.Checkpoint })
		}
		kept = append(kept, item)
	}
	return joinValues(kept)
}

// recite returns a handler that follows one script per attempt. It appends words, runs an
// inline step (@name), sleeps (~), saves a checkpoint (|), reads it (<) or fails to
// decode it (?), and fails (!) or fails for good (!!).
func recite(scripts ...string) func(context.Context) error {
	var failures atomic.Int32
	return func(ctx context.Context) (err error) {
		x := scheduler.Current(ctx)
		for i, word := range strings.Fields(scripts[failures.Load()]) {
			switch word[0] {
			case '@':
				_, err = scheduler.Now(ctx, word[1:])
			case '~':
				err = scheduler.Sleep(ctx, "nap", 2*time.Minute)
			case '|':
				err = x.Checkpoint(i)
			case '<':
				x.Resume(new(int))
			case '?':
				x.Resume(new(string))
			case '!':
				if failures.Add(1); word == "!!" {
					return scheduler.Permanent(errFlaky)
				}
				return errFlaky
			default:
				err = say(ctx, word)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

func TestLongStream_RetryOfWorkflowIsNotSpliced(t *testing.T) {
	for name, tc := range map[string]struct {
		scripts []string
		want    string
	}{
		"same items":            {[]string{"a @t b !", "a @t b c"}, "/1:a /1:b /1:c"},
		"more items":            {[]string{"@t a b !", "@t x y z"}, "/1:a /1:b /2:x /2:y /2:z"},
		"as many items":         {[]string{"@t a b !", "@t a y"}, "/1:a /1:b /2:a /2:y"},
		"fewer items":           {[]string{"@t a b !", "@t a"}, "/1:a /1:b /2:a"},
		"then a replay":         {[]string{"h @t a b !", "h @t x ~ y"}, "/1:h /1:a /1:b /2:h /2:x /2:y"},
		"twice":                 {[]string{"@t a !", "@t b c !", "@t b x y"}, "/1:a /2:b /2:c /3:b /3:x /3:y"},
		"an early failure":      {[]string{"@t a b !", "@t a !", "@t a b c"}, "/1:a /1:b /1:c"},
		"before a step":         {[]string{"a @t b !", "x @t b c"}, "/1:a /1:b /1:c"},
		"more before that step": {[]string{"a @t !", "x y @t"}, "/1:a /2:x /2:y"},
	} {
		t.Run(name, func(t *testing.T) {
			localAndRemote(t, func(t *testing.T, start starter) {
				s, c := start(handle(flow, recite(tc.scripts...)))
				apitest.WantEqual(t, "items", transcript(t, c, apitest.Enqueue(t, s, flow, "").ID()), tc.want)
			})
		})
	}
}

// The skipped items need several commands.
func TestLongStream_LargeOutputStartsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text := strings.Join(numbered(700), " ")
		s := apitest.Start(t, handle(flow, recite(text+" @t a !", text+" @t b ~ c")))
		if got := validWords(t, s, apitest.Enqueue(t, s, flow, "").ID()); got != text+" b c" {
			t.Errorf("read %d bytes, want %d", len(got), len(text+" b c"))
		}
	})
}

// countingCodec never encodes a value the same way twice.
type countingCodec struct{ calls *atomic.Int64 }

func (c countingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return fmt.Appendf(nil, "%08d%s", c.calls.Add(1), plain), nil
}

func (countingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data[8:], nil
}

func TestStream_RetryComparesItemsBeforeTheCodec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(countingCodec{new(atomic.Int64)}), handle(flow, recite("@t a !", "@t a b !", "@t a c")))
		apitest.WantEqual(t, "items", transcript(t, s, apitest.Enqueue(t, s, flow, "").ID()), "/1:a /1:b /3:a /3:c")
	})
}

func TestLongStream_ReaderKeepsItemsBeforeCheckpoint(t *testing.T) {
	for name, tc := range map[string]struct {
		scripts []string
		want    string
	}{
		"no checkpoint":               {[]string{"a b !", "c"}, "c"},
		"checkpoint":                  {[]string{"a b | c !", "< d | e !", "< f"}, "a b d f"},
		"checkpoint without any item": {[]string{"a | b !", "< | !", "< c"}, "a c"},
		"undecodable checkpoint":      {[]string{"a | b !", "? c | d !", "< e"}, "c e"},
		"after an inline step":        {[]string{"@t a b | c !", "@t < c d | e"}, "a b c d e"},
	} {
		t.Run(name, func(t *testing.T) {
			localAndRemote(t, func(t *testing.T, start starter) {
				s, c := start(handle(flow, recite(tc.scripts...)))
				apitest.WantEqual(t, "items", validWords(t, c, apitest.Enqueue(t, s, flow, "").ID()), tc.want)
			})
		})
	}
}

func TestStream_CheckpointSurvivesRetryNow(t *testing.T) {
	for _, task := range []scheduler.Task[string, string]{speak, flow} {
		t.Run(task.Name(), func(t *testing.T) {
			localAndRemote(t, func(t *testing.T, start starter) {
				s, c := start(handle(speak, recite("a | b !!", "< c")), handle(flow, func(ctx context.Context) error {
					return apitest.ErrOf(speak.Step(ctx, "import", "").Wait(ctx))
				}))
				id := apitest.Enqueue(t, s, task, "").ID()
				apitest.WantEqual(t, "items", validWords(t, c, id), "a b")
				apitest.NoError(t, s.RetryNow(t.Context(), id))
				apitest.WantEqual(t, "items after the retry", validWords(t, c, id), "a c")
			})
		})
	}
}

func TestStream_RetriesAtLevel3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(3), handle(flow, recite("@t a !", "@t b c")), handle(speak, recite("a | b !", "? c")))
		apitest.WantEqual(t, "workflow", transcript(t, s, apitest.Enqueue(t, s, flow, "").ID()), "/1:a /1:c")
		apitest.WantEqual(t, "task", validWords(t, s, apitest.Enqueue(t, s, speak, "").ID()), "c")
	})
}
