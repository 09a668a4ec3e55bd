package workflows_test

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// pausing appends the first half of words, and the rest after a signal. It fails at the
// end if its input is "fail".
func pausing(words []string) scheduler.Option {
	return scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
		half := len(words) / 2
		err := errors.Join(say(ctx, words[:half]...), apitest.ErrOf(resume.Receive(ctx, "resume").Wait(ctx)), say(ctx, words[half:]...))
		if in == "fail" {
			err = scheduler.Permanent(errFlaky)
		}
		return "", err
	})
}

func TestStream_SurvivesCrash(t *testing.T) {
	for name, uptime := range map[string]time.Duration{"from the log": 100 * time.Millisecond, "from the database": time.Minute} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, words := t.TempDir(), numbered(80)
				s := apitest.Start(t, pausing(words), scheduler.WithDataDir(dir), apitest.TinyRunCache)
				id := apitest.Enqueue(t, s, flow, "").ID()
				time.Sleep(uptime)

				dir = apitest.CrashCopy(t, dir)
				s = apitest.Start(t, pausing(words), scheduler.WithDataDir(dir), apitest.TinyRunCache)
				apitest.NoError(t, resume.Send(t.Context(), s, id, ""))
				wantValues(t, read(t, s, id, 0), words)

				time.Sleep(time.Hour) // the history is sealed
				s = apitest.Start(t, scheduler.WithDataDir(apitest.CrashCopy(t, dir)))
				wantValues(t, read(t, s, id, 0), words)
			})
		})
	}
}

func TestLongStream_RemoteReaderAndWorkerSurviveFailover(t *testing.T) {
	const count = 300
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		t := w.T
		var addresses []string
		stop := make(map[string]func())
		for id, s := range w.Nodes {
			addresses = append(addresses, "passthrough:///rpc-"+id+":1")
			stop[id] = remotetest.Serve(t, w.Net.Host("rpc-"+id), "rpc-"+id+":1", s)
			defer stop[id]()
		}
		dial := func(host string) []grpc.DialOption { return remotetest.Dial(w.Net.Host(host)) }
		c, err := remote.NewClient(remote.Config{Addresses: addresses, Dial: dial("client")})
		apitest.NoError(t, err)
		defer c.Close()

		worker, err := remote.NewWorker(remote.Config{Name: "w", Addresses: addresses, Dial: dial("worker")}, apitest.Quiet,
			handle(flow, func(ctx context.Context) error {
				for i := range count {
					if err := say(ctx, strconv.Itoa(i)); err != nil {
						return err
					}
					time.Sleep(3 * time.Millisecond)
				}
				return nil
			}))
		apitest.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- worker.Run(ctx) }()
		defer func() { cancel(); <-stopped }()
		time.Sleep(5 * time.Second)

		id := apitest.Enqueue(t, w.Nodes[w.Leader()], flow, "").ID()
		var seen []scheduler.StreamItem[string]
		for item, err := range tokens.Read(w.Timeout(time.Minute), c, id, 0) {
			apitest.NoError(t, err)
			if seen = append(seen, item); item.Offset == count/3 {
				leader := w.Leader()
				stop[leader]()
				w.Kill(leader)
			}
		}

		// The worker keeps its lease, so its resent items must not be duplicated.
		apitest.WantEqual(t, "items", len(seen), count)
		for i, item := range seen {
			apitest.WantEqual(t, "item", item, scheduler.StreamItem[string]{Offset: int64(i), Run: id, Attempt: 1, Value: strconv.Itoa(i)})
		}
		for _, s := range w.Nodes {
			apitest.WantEqual(t, "items on a node", read(t, s, id, 0), seen)
		}
	})
}

func TestStream_IsRetainedExactlyAsLongAsItsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		words := numbered(80)
		s := apitest.Start(t, pausing(words), speaks, scheduler.WithDataDir(t.TempDir()), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}))
		plain := apitest.Enqueue(t, s, speak, strings.Join(words, " ")).ID()
		waiting := apitest.Enqueue(t, s, flow, "").ID()
		failed := apitest.Enqueue(t, s, flow, "fail", scheduler.RetainFailed(12*time.Hour)).ID()
		apitest.NoError(t, resume.Send(t.Context(), s, failed, ""))

		time.Sleep(5 * time.Hour)
		apitest.WantErr(t, "expired run", readError(t, s, plain, 0), scheduler.ErrNotFound)
		apitest.NoError(t, resume.Send(t.Context(), s, waiting, ""))
		wantValues(t, read(t, s, waiting, 0), words)
		wantValues(t, read(t, s, failed, 0), words)

		time.Sleep(20 * time.Hour)
		apitest.WantEqual(t, "runs", listed(t, s), nil)
		apitest.WantEqual(t, "pages", storedPages(t, s), 0)
	})
}

func TestStream_IsErasedWithItsRun(t *testing.T) {
	const marker = "personal-data-51c2"
	synctest.Test(t, func(t *testing.T) {
		dir, words := t.TempDir(), numbered(80)
		for i := range words {
			words[i] += marker
		}
		stored := func() (files []string) {
			synctest.Wait()
			apitest.NoError(t, filepath.WalkDir(dir, func(path string, f fs.DirEntry, err error) error {
				if err != nil || f.IsDir() {
					return err
				}
				data, err := os.ReadFile(path)
				if bytes.Contains(data, []byte(marker)) {
					files = append(files, path)
				}
				return err
			}))
			return files
		}

		s := apitest.Start(t, pausing(words), scheduler.WithDataDir(dir))
		f := apitest.Enqueue(t, s, flow, "")
		time.Sleep(time.Minute)
		apitest.NoError(t, resume.Send(t.Context(), s, f.ID(), ""))
		apitest.Wait(t, f)
		apitest.NoError(t, s.DeleteRun(t.Context(), f.ID()))
		apitest.WantErr(t, "read", readError(t, s, f.ID(), 0), scheduler.ErrNotFound)
		apitest.WantEqual(t, "runs", listed(t, s), nil)
		apitest.WantEqual(t, "pages", storedPages(t, s), 0)
		if len(stored()) == 0 {
			t.Fatal("the search finds no items even before the purge")
		}
		apitest.NoError(t, s.Purge(t.Context()))
		apitest.WantEqual(t, "files with items", stored(), nil)
	})
}
