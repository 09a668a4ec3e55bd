//go:build unix

package crashtest_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

func newEcho(t *testing.T, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	opts = append([]scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}, opts...)
	s, err := scheduler.New(opts...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// startEcho starts a scheduler and shuts it down when the test ends.
func startEcho(t *testing.T, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	s := newEcho(t, dir, opts...)
	if err := s.Start(apitest.Context(t)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Shutdown(context.WithoutCancel(t.Context())) })
	return s
}

func mustShutdown(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	if err := s.Shutdown(apitest.Context(t)); err != nil {
		t.Fatal(err)
	}
}

// wantStartError checks that starting a scheduler on dir fails with want, and
// returns the error.
func wantStartError(t *testing.T, dir string, want error) error {
	t.Helper()
	ctx := apitest.Context(t)
	s := newEcho(t, dir)
	startCtx := ctx
	if errors.Is(want, scheduler.ErrInUse) { // otherwise Start waits as long as a shutdown can take
		var cancel context.CancelFunc
		startCtx, cancel = context.WithTimeout(ctx, 200*time.Millisecond)
		defer cancel()
	}
	startErr := s.Start(startCtx)
	apitest.WantErr(t, "start", startErr, want)
	apitest.WantErr(t, "start after a failed start", s.Start(ctx), scheduler.ErrClosed)
	apitest.WantErr(t, "call after a failed start", apitest.ErrOf(apitest.Echo.Enqueue(ctx, s, "x")), scheduler.ErrClosed)
	if err := s.Shutdown(ctx); ctx.Err() != nil {
		t.Errorf("shutdown after a failed start hangs: %v", err)
	}
	return startErr
}

// mustEcho runs the task to completion.
func mustEcho(t *testing.T, s *scheduler.Scheduler, text string) scheduler.RunID {
	t.Helper()
	ctx := apitest.Context(t)
	f, err := apitest.Echo.Enqueue(ctx, s, text)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := f.Wait(ctx); err != nil || got != text {
		t.Fatalf("run: got %q, %v, want %q", got, err, text)
	}
	return f.ID()
}

// holdRole keeps a directory locked until the parent tells it to exit.
func holdRole(c *harness.ParentProcessConn) error {
	var dir string
	if err := c.Parse(&dir); err != nil {
		return err
	}
	s, err := scheduler.New(scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	id, err := s.Enqueue(ctx, apitest.Echo.With("held"))
	if err != nil {
		return err
	}
	c.Report(id)
	c.Receive(new(string))
	return s.Shutdown(ctx)
}

func TestDataDir_LockedByAnotherProcess(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"ended", "killed"} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			p := spawn(t, "hold", dir)
			var id scheduler.RunID
			p.mustReceive(&id)
			if err, holder := wantStartError(t, dir, scheduler.ErrInUse), fmt.Sprintf("process %d has", p.Pid()); !strings.Contains(err.Error(), holder) {
				t.Errorf("start: got %q, want it to name the lock holder, %q", err, holder)
			}
			if end == "killed" {
				p.kill()
			} else {
				p.send("end")
				if err := p.wait(); err != nil {
					t.Errorf("lock holder failed: %v\n%s", err, p.Log())
				}
			}
			s := startEcho(t, dir)
			if r, err := s.Await(apitest.Context(t), id); err != nil || r.State != scheduler.Succeeded {
				t.Errorf("lock holder's run: got %v, %v, want %v", r.State, err, scheduler.Succeeded)
			}
		})
	}
}

func TestLongDataDir_LockedBySameProcess(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startEcho(t, dir)
	t.Run("refused", func(t *testing.T) {
		t.Run("same path", func(t *testing.T) {
			t.Parallel()
			_ = wantStartError(t, dir, scheduler.ErrInUse)
		})
		t.Run("symbolic link", func(t *testing.T) {
			t.Parallel()
			link := filepath.Join(t.TempDir(), "link")
			if err := os.Symlink(dir, link); err != nil {
				t.Skipf("no symbolic links: %v", err)
			}
			_ = wantStartError(t, link, scheduler.ErrInUse)
		})
	})
	mustEcho(t, s, "undisturbed")
}

// A future build may write a higher format or row version.
func TestDataDir_NewerVersionRejectedAndUntouched(t *testing.T) {
	t.Parallel()
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	seal := func(key, row []byte) []byte {
		binary.LittleEndian.PutUint32(row, crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, row[4:]))
		return row
	}
	for name, forge := range map[string]func(key, row []byte) []byte{
		"format": func(_, row []byte) []byte { return append(row[:5], 0xff, 0x7f) },
		"rows": func(_, row []byte) []byte {
			row[4]++
			return row
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := startEcho(t, dir)
			mustEcho(t, s, "old")
			mustShutdown(t, s)
			path := filepath.Join(dir, "state.db")
			db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Second})
			if err != nil {
				t.Fatal(err)
			}
			err = db.Update(func(tx *bbolt.Tx) error {
				meta, key := tx.Bucket([]byte("meta")), []byte("format")
				return meta.Put(key, seal(key, forge(key, bytes.Clone(meta.Get(key)))))
			})
			if err := errors.Join(err, db.Close()); err != nil {
				t.Fatal(err)
			}
			before := readFile(t, path)
			_ = wantStartError(t, dir, scheduler.ErrNewer)
			if !bytes.Equal(readFile(t, path), before) {
				t.Error("file was modified")
			}
		})
	}
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestDataDir_ReadOnlyRejected(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	s := startEcho(t, dir)
	id := mustEcho(t, s, "written")
	mustShutdown(t, s)
	writable, want := readOnly(t, dir)
	_ = wantStartError(t, dir, want)
	_ = wantStartError(t, filepath.Join(dir, "below"), want)
	writable()
	s = startEcho(t, dir)
	if r, err := s.Get(apitest.Context(t), id); err != nil || r.State != scheduler.Succeeded {
		t.Errorf("run: got %v, %v, want %v", r.State, err, scheduler.Succeeded)
	}
}

func TestDataDir_RegularFileRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	_ = wantStartError(t, path, syscall.ENOTDIR)
	_ = wantStartError(t, filepath.Join(path, "below"), syscall.ENOTDIR)
	if got := readFile(t, path); string(got) != "mine" {
		t.Errorf("file content = %q, want it unchanged", got)
	}
}

// A recently created directory that lost its log must not be mistaken for an empty one.
func TestDataDir_MissingLogRejectedBeforeFirstFlush(t *testing.T) {
	t.Parallel()
	for name, corrupt := range map[string]func(path string) error{
		"missing": os.RemoveAll,
		"empty":   func(path string) error { return errors.Join(os.RemoveAll(path), os.Mkdir(path, 0o700)) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			p := spawn(t, "hold", dir)
			var id scheduler.RunID
			p.mustReceive(&id) // acknowledged but probably not flushed
			p.kill()
			if err := corrupt(filepath.Join(dir, "log")); err != nil {
				t.Fatal(err)
			}
			_ = wantStartError(t, dir, scheduler.ErrCorrupt)
		})
	}
}
