package runs_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// reverseCodec reverses and inverts bytes, and reports the run that owns them.
type reverseCodec struct{ owners chan string }

func (c reverseCodec) Encode(_ context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	select {
	case c.owners <- r.Task + "/" + r.Tenant + "/" + r.Meta["customer"]:
	default:
	}
	return reverseBytes(plain), nil
}

func (c reverseCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return reverseBytes(data), nil
}

func reverseBytes(data []byte) []byte {
	out := make([]byte, len(data))
	for i, b := range data {
		out[len(data)-1-i] = b ^ 0xff
	}
	return out
}

func TestWithCodec_StoresNoPlaintext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type secret struct{ Word string }
		const word = "xyzzy"
		outer := scheduler.NewTask[secret, secret]("outer")
		inner := scheduler.NewTask[secret, secret]("inner")
		answer := scheduler.NewSignal[secret]("answer")
		echo := func(_ context.Context, in secret) (secret, error) { return in, nil }
		var resumed []string

		codec := reverseCodec{make(chan string, 1)}
		s := apitest.Start(t, scheduler.WithCodec(codec), scheduler.WithHandler(inner, echo),
			scheduler.WithHandler(outer, func(ctx context.Context, in secret) (secret, error) {
				var saved secret
				x := scheduler.Current(ctx)
				if x.Resume(&saved) {
					resumed = append(resumed, saved.Word)
				} else if err := errors.Join(x.Checkpoint(in), errors.New("transient failure")); err != nil {
					return in, err
				}

				inline, err := scheduler.Step(ctx, "here", func(context.Context) (secret, error) { return in, nil })
				if err != nil {
					return in, err
				}
				first := inner.Step(ctx, "first", inline)
				second, err := inner.From(ctx, "second", first).Wait(ctx)
				if err != nil {
					return in, err
				}
				received, err := answer.Next(ctx).Wait(ctx)
				return secret{second.Word + " " + received.Word}, err
			}))

		f := apitest.Enqueue(t, s, outer, secret{word}, scheduler.ForTenant("acme"), scheduler.Meta("customer", "buyer"))
		if owner := <-codec.owners; owner != "outer/acme/buyer" {
			t.Errorf("owner = %q, want outer/acme/buyer", owner)
		}
		time.Sleep(time.Minute)
		apitest.NoError(t, answer.Send(t.Context(), s, f.ID(), secret{"plugh"}))
		if out, err := f.Wait(t.Context()); out.Word != word+" plugh" || err != nil {
			t.Errorf("got %q, %v; want %q", out.Word, err, word+" plugh")
		}
		if len(resumed) == 0 || resumed[0] != word {
			t.Errorf("checkpoints = %q, want %q first", resumed, word)
		}

		steps := 0
		for r, err := range s.Runs(t.Context(), scheduler.RunFilter{}) {
			if err != nil {
				t.Fatal(err)
			}
			steps++
			if text := string(r.Input) + string(r.Result); strings.Contains(text, word) || strings.Contains(text, "plugh") {
				t.Errorf("%s %s: stored payload %s contains plaintext", r.Task, r.Step, text)
			}
			plain, err := r.Plain(t.Context(), s)
			if err != nil || !strings.Contains(string(plain.Result), `"Word"`) {
				t.Errorf("%s %s: decoded result = %s, %v; want a Word field", r.Task, r.Step, plain.Result, err)
			}
		}
		if steps != 5 {
			t.Errorf("got %d runs, want 5", steps)
		}
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			for r := range st.LiveRuns() {
				if r.More != nil && bytes.Contains(r.More.Checkpoint, []byte(word)) {
					t.Error("checkpoint is stored in plaintext")
				}
			}
		})
	})
}

func TestWithCodec_InputResemblingEnvelope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(reverseCodec{}), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			return in, nil
		}))
		for _, text := range []string{"$codec:", `\u0024codec:`} {
			if out, err := apitest.Enqueue(t, s, apitest.Echo, text).Wait(t.Context()); out != text || err != nil {
				t.Errorf("echo of %q = %q, %v; want it unchanged", text, out, err)
			}
		}
	})
}

// flakyCodec fails the first time it decodes a checkpoint.
type flakyCodec struct {
	reverseCodec
	failed atomic.Bool
}

func (c *flakyCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	plain, err := c.reverseCodec.Decode(ctx, r, data)
	if string(plain) == `"half"` && !c.failed.Swap(true) {
		return nil, errors.New("the keys cannot be reached")
	}
	return plain, err
}

func TestWithCodec_DecodeErrorPreservesCheckpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		freshStarts := 0
		s := apitest.Start(t, scheduler.WithCodec(new(flakyCodec)), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			var done string
			if x := scheduler.Current(ctx); !x.Resume(&done) {
				freshStarts++
				return "", errors.Join(x.Checkpoint("half"), errors.New("transient failure"))
			}
			return done, nil
		}))
		out, err := apitest.Enqueue(t, s, apitest.Echo, "hello").Wait(t.Context())
		synctest.Wait()
		if out != "half" || err != nil || freshStarts != 1 {
			t.Errorf("got %q, %v after %d fresh starts, want 1", out, err, freshStarts)
		}
	})
}

func TestWithCodec_MissingCodecLeavesRunPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		withCodec := apitest.NewScheduler(t, scheduler.WithDataDir(dir), scheduler.WithCodec(reverseCodec{}), scheduler.WithTasks("echo"))
		apitest.NoError(t, withCodec.Start(t.Context()))
		f := apitest.Enqueue(t, withCodec, apitest.Echo, "hello")
		apitest.Shutdown(t, withCodec)

		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		time.Sleep(time.Minute)
		r := apitest.Get(t, s, f.ID())
		if r.State.Final() || r.Failures > 0 || !strings.Contains(r.Error, "this process has no codec") {
			t.Errorf("got %v after %d failures with error %q, want a pending run with a missing codec error", r.State, r.Failures, r.Error)
		}
	})
}

// Input and step result types change while runs are pending.
func TestWithCodec_DecodeErrorOmitsPayload(t *testing.T) {
	before, after := scheduler.NewTask[float64, float64]("salary"), scheduler.NewTask[int, int]("salary")
	outer := scheduler.NewTask[float64, int]("outer")
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(reverseCodec{}),
			scheduler.WithHandler(after, func(_ context.Context, n int) (int, error) { return n, nil }),
			scheduler.WithHandler(outer, func(ctx context.Context, n float64) (int, error) {
				if scheduler.Current(ctx).Attempt() > 1 {
					return scheduler.Step(ctx, "half", func(context.Context) (int, error) { return 0, nil })
				}
				_, err := scheduler.Step(ctx, "half", func(context.Context) (float64, error) { return n / 2, nil })
				return 0, errors.Join(err, errors.New("transient failure"))
			}))
		input := apitest.Enqueue(t, s, before, 5000.5)
		result := apitest.Enqueue(t, s, outer, 10001)
		time.Sleep(time.Minute)
		for _, id := range []scheduler.RunID{input.ID(), result.ID()} {
			if r := apitest.Get(t, s, id); !strings.Contains(r.Error, "number") || strings.Contains(r.Error, "5000") {
				t.Errorf("task %s: error = %q, want the JSON type but not the value", r.Task, r.Error)
			}
		}
	})
}

func TestWithCodec_DecodeErrorOmitsMapKeys(t *testing.T) {
	type (
		before struct{ Salaries map[string]float64 }
		after  struct{ Salaries map[string]int }
	)
	workflow := scheduler.NewJob[before]("workflow")
	var output apitest.LogBuffer
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(reverseCodec{}), output.Capture(slog.LevelInfo),
			scheduler.WithFunc(scheduler.NewJob[after]("pay"), func(context.Context, after) error { return nil }),
			scheduler.WithFunc(workflow, func(ctx context.Context, in before) error {
				x := scheduler.Current(ctx)
				if x.Attempt() > 1 {
					x.Resume(new(after))
					_, err := scheduler.Step(ctx, "load", func(context.Context) (after, error) { return after{}, nil })
					return err
				}
				_, err := scheduler.Step(ctx, "load", func(context.Context) (before, error) { return in, nil })
				return errors.Join(err, x.Checkpoint(in), errors.New("transient failure"))
			}))
		payload := before{map[string]float64{"a@example.com": 0.5}}
		input := apitest.Enqueue(t, s, scheduler.NewJob[before]("pay"), payload)
		result := apitest.Enqueue(t, s, workflow, payload)
		time.Sleep(time.Minute)
		for _, id := range []scheduler.RunID{input.ID(), result.ID()} {
			if r := apitest.Get(t, s, id); !strings.Contains(r.Error, "Salaries") || strings.Contains(r.Error, "example") {
				t.Errorf("task %s: error = %q, want the field but not the key", r.Task, r.Error)
			}
		}
		apitest.Shutdown(t, s)
		if text := output.String(); !strings.Contains(text, "cannot decode checkpoint") || strings.Contains(text, "example") {
			t.Errorf("log = %s, want decode errors without the key", text)
		}
	})
}

func TestWithCodec_MismatchedMapStaysOutOfLog(t *testing.T) {
	type salaries = map[string]float64
	produce, consume := scheduler.NewJob[salaries]("produce"), scheduler.NewJob[scheduler.RunID]("consume")
	var output apitest.LogBuffer
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithCodec(reverseCodec{}), output.Capture(slog.LevelInfo),
			scheduler.WithFunc(scheduler.NewJob[struct{ Total int }]("struct"), func(context.Context, struct{ Total int }) error { return nil }),
			scheduler.WithFunc(scheduler.NewJob[map[string]int]("map"), func(context.Context, map[string]int) error { return nil }),
			scheduler.WithFunc(produce, func(ctx context.Context, in salaries) error {
				return scheduler.NewStream[salaries]("pay").Append(ctx, in)
			}),
			scheduler.WithFunc(consume, func(ctx context.Context, id scheduler.RunID) error {
				for _, err := range scheduler.NewStream[map[string]int]("pay").Read(ctx, s, id, 0) {
					if err != nil {
						return err
					}
				}
				return nil
			}))
		payload := salaries{"a@example.com": 5000.5}
		apitest.Enqueue(t, s, scheduler.NewJob[salaries]("struct"), payload)
		apitest.Enqueue(t, s, scheduler.NewJob[salaries]("map"), payload)
		apitest.Enqueue(t, s, consume, apitest.Enqueue(t, s, produce, payload).ID())
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)

		text := output.String()
		for _, want := range []string{"unknown input fields", "a value is a JSON number, but map[string]int expects int", "decode item 0"} {
			if !strings.Contains(text, want) {
				t.Errorf("log lacks %q:\n%s", want, text)
			}
		}
		if strings.Contains(text, "example") || strings.Contains(text, "5000.5") {
			t.Errorf("log quotes the payload:\n%s", text)
		}
	})
}

func TestWithCodec_LogOmitsCheckpoint(t *testing.T) {
	var output apitest.LogBuffer
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(reverseCodec{}), output.Capture(slog.LevelInfo),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				if x := scheduler.Current(ctx); x.Attempt() == 1 {
					return in, errors.Join(x.Checkpoint(5000.5), errors.New("transient failure"))
				}
				var cents int // previously a float
				scheduler.Current(ctx).Resume(&cents)
				return in, nil
			}))
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "salary").Wait(t.Context()); err != nil {
			t.Error(err)
		}
		apitest.Shutdown(t, s)
		if text := output.String(); !strings.Contains(text, "cannot decode checkpoint") || strings.Contains(text, "5000") {
			t.Errorf("log = %s, want a decode error without the checkpoint value", text)
		}
	})
}

// remoteCodec fails once its context is done, like a remote key service.
type remoteCodec struct{ reverseCodec }

func (c remoteCodec) Encode(ctx context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return c.reverseCodec.Encode(ctx, r, plain)
}

func TestWithCodec_EncodesCheckpointAndResultAfterTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		s := apitest.Start(t, scheduler.WithCodec(remoteCodec{}), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			calls++
			<-ctx.Done()
			return in, scheduler.Current(ctx).Checkpoint("half")
		}))
		out, err := apitest.Enqueue(t, s, apitest.Echo, "hello", scheduler.Timeout(time.Second)).Wait(t.Context())
		if out != "hello" || err != nil || calls != 1 {
			t.Errorf("got %q, %v after %d calls, want one", out, err, calls)
		}
	})
}

func TestWithCodec_EncodesCleanupStepAfterTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := new(shop)
		s := apitest.Start(t, append(shop.options(), scheduler.WithCodec(remoteCodec{}),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				<-ctx.Done()
				refund.Step(ctx, "refund", in, scheduler.Finally())
				return "", ctx.Err()
			}))...)
		_, err := apitest.Enqueue(t, s, apitest.Echo, "visa", scheduler.Timeout(time.Second), apitest.ExactBackoff(0, 1)).Wait(t.Context())
		if shop.log() != "refund visa" || err == nil {
			t.Errorf("actions = %q, %v; want a refund and an error", shop.log(), err)
		}
	})
}
