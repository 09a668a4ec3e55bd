package encryption_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/recovery"
)

func TestMain(m *testing.M) { testmain.Run(m) }

const secret = "card 4111-1111"

func newKey(t *testing.T) *age.X25519Identity {
	t.Helper()
	key, err := age.GenerateX25519Identity()
	apitest.NoError(t, err)
	return key
}

func options(dir, backups string, keys ...string) []scheduler.Option {
	opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithBackups(backups, time.Hour, 2), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
	if len(keys) > 0 {
		opts = append(opts, encryption.WithBackupKeys(keys...))
	}
	return opts
}

// runOnce starts a node, enqueues a pending run, stops the node and returns its last health reasons.
func runOnce(t *testing.T, input string, opts []scheduler.Option) string {
	t.Helper()
	s := apitest.Start(t, opts...)
	time.Sleep(2 * time.Second)
	apitest.Enqueue(t, s, apitest.Echo, input, scheduler.In(1000*time.Hour))
	time.Sleep(2 * time.Second)
	reasons := s.Health(t.Context()).Reasons
	apitest.Shutdown(t, s)
	time.Sleep(time.Second)
	return strings.Join(reasons, "\n")
}

func files(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if len(paths) == 0 {
		t.Fatalf("nothing matches %s: %v", pattern, err)
	}
	return paths
}

func wantNoSecret(t *testing.T, backups string) {
	t.Helper()
	for _, path := range files(t, backups+"/*/*") {
		if data, err := os.ReadFile(path); err != nil || bytes.Contains(data, []byte(secret)) {
			t.Errorf("%s contains plaintext or is unreadable: %v", path, err)
		}
	}
}

func wantRuns(t *testing.T, source string, opts recovery.Options, want int64) {
	t.Helper()
	if report, err := recovery.Inspect(t.Context(), source, opts); err != nil || report.UnfinishedRuns != want || len(report.Problems) > 0 {
		t.Errorf("got %+v, %v; want %d runs", report, err, want)
	}
}

func TestLongWithBackupKeys_EveryReaderDecrypts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, dir, backups, key := t.Context(), t.TempDir(), t.TempDir(), newKey(t).String()
		withKey := recovery.Options{Keys: []string{key}}
		runOnce(t, secret, options(dir, backups, key))
		first := time.Now()
		time.Sleep(time.Hour)
		if reasons := runOnce(t, strings.Repeat(secret, 15_000), options(dir, backups, key)); reasons != "" {
			t.Errorf("after a restart: got reasons %q", reasons)
		}
		if segments := files(t, backups+"/*/*.log"); len(segments) != 1 {
			t.Errorf("got segments %q, want the restart to continue the first", segments)
		}

		wantRuns(t, backups, withKey, 2)
		wantRuns(t, backups, recovery.Options{Keys: withKey.Keys, At: first}, 1)
		wantRuns(t, files(t, backups+"/*/*.backup")[1], withKey, 1)
		_, err := recovery.Verify(ctx, backups, withKey)
		apitest.NoError(t, err)

		s := apitest.Start(t, append(options(t.TempDir(), backups, key), scheduler.WithAutoRestore())...)
		time.Sleep(2 * time.Second)
		for at, want := range map[time.Time]int{first: 1, time.Now(): 2} {
			then, err := s.At(ctx, at)
			apitest.NoError(t, err)
			if runs := apitest.Collect(t, then.Runs(ctx, scheduler.RunFilter{})); len(runs) != want || !bytes.Contains(runs[0].Input, []byte(secret)) {
				t.Errorf("at %v: got %d runs, want %d with their inputs", at, len(runs), want)
			}
		}
		wantNoSecret(t, backups)
	})
}

func TestWithBackupKeys_BackupIsAnAgeFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key := newKey(t)
		s := apitest.Start(t, options(t.TempDir(), t.TempDir(), key.String())...)
		apitest.Enqueue(t, s, apitest.Echo, secret, scheduler.In(time.Hour))
		var backup bytes.Buffer
		apitest.NoError(t, s.Backup(t.Context(), &backup))

		apitest.WantErr(t, "restore without the key", scheduler.Restore(t.TempDir(), bytes.NewReader(backup.Bytes()), ""), recovery.ErrKey)
		plain, err := age.Decrypt(&backup, key)
		apitest.NoError(t, err)
		apitest.NoError(t, scheduler.Restore(t.TempDir(), plain, ""))

		apitest.Shutdown(t, s)
		apitest.WantErr(t, "backup after shutdown", s.Backup(t.Context(), io.Discard), scheduler.ErrClosed)
	})
}

func TestWithBackupKeys_WrongKeyIsNotCorruption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, dir, backups := t.Context(), t.TempDir(), t.TempDir()
		runOnce(t, secret, options(dir, backups, newKey(t).String()))

		for _, keys := range [][]string{nil, {newKey(t).String()}} {
			opts, errs := recovery.Options{Keys: keys}, make(map[string]error)
			_, errs["restore"] = recovery.Restore(ctx, t.TempDir(), backups, opts)
			_, errs["verify"] = recovery.Verify(ctx, backups, opts)
			_, errs["inspect a file"] = recovery.Inspect(ctx, files(t, backups+"/*/*.backup")[0], opts)
			errs["automatic restore"] = apitest.NewScheduler(t, append(options(t.TempDir(), backups, keys...), scheduler.WithAutoRestore())...).Start(ctx)
			for name, err := range errs {
				if !errors.Is(err, recovery.ErrKey) || errors.Is(err, scheduler.ErrCorrupt) {
					t.Errorf("%s with %d keys: got %v, want ErrKey", name, len(keys), err)
				}
			}
		}

		if list, err := recovery.ListBackups(ctx, backups, recovery.Options{}); err != nil || list[0].To.IsZero() {
			t.Errorf("list without a key: got %+v, %v", list, err)
		}
		if report, err := recovery.Recover(ctx, t.TempDir(), dir, recovery.Options{Backups: backups}); err != nil || len(report.Warnings) > 0 {
			t.Errorf("compare without a key: got %+v, %v", report, err)
		}
		if reasons := runOnce(t, secret, options(dir, backups)); !strings.Contains(reasons, "backups are encrypted") {
			t.Errorf("node without its key: got reasons %q", reasons)
		}
		wantNoSecret(t, backups)
	})
}

func TestLongWithBackupKeys_EnableAndRotate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups, old := t.TempDir(), t.TempDir(), newKey(t).String()
		postQuantum, err := age.GenerateHybridIdentity()
		apitest.NoError(t, err)
		current := postQuantum.String()

		runOnce(t, "public", options(dir, backups))
		plain := time.Now().Add(-time.Millisecond)
		runOnce(t, secret, options(dir, backups, old))
		wantRuns(t, backups, recovery.Options{Keys: []string{old}, At: plain}, 1)
		beforeRotation := time.Now().Add(-time.Millisecond)
		if reasons := runOnce(t, secret, options(dir, backups, current, old)); reasons != "" {
			t.Errorf("after the rotation: got reasons %q", reasons)
		}
		wantNoSecret(t, backups)

		wantRuns(t, backups, recovery.Options{Keys: []string{current}}, 3)
		wantRuns(t, backups, recovery.Options{Keys: []string{current + "," + old}, At: beforeRotation}, 2)
		for key, at := range map[string]time.Time{old: {}, current: beforeRotation} {
			_, err = recovery.Inspect(t.Context(), backups, recovery.Options{Keys: []string{key}, At: at})
			apitest.WantErr(t, "one key is missing", err, recovery.ErrKey)
		}

		s := apitest.Start(t, options(dir, backups, current, old)...)
		time.Sleep(2*time.Hour + time.Minute)
		apitest.Shutdown(t, s)
		_, err = recovery.Verify(t.Context(), backups, recovery.Options{Keys: []string{current}})
		apitest.NoError(t, err)
	})
}

func TestLongWithBackupKeys_DamagedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups, key := t.TempDir(), t.TempDir(), newKey(t).String()
		withKey := recovery.Options{Keys: []string{key}}
		runOnce(t, secret, options(dir, backups, key))
		time.Sleep(time.Hour)
		runOnce(t, secret, options(dir, backups, key))

		newest, segment := files(t, backups+"/*/*.backup")[1], files(t, backups+"/*/*.log")[0]
		for _, path := range []string{newest, segment} {
			intact, err := os.ReadFile(path)
			apitest.NoError(t, err)
			for _, offset := range []int{0, 20, len(intact) / 4, len(intact) / 2} {
				flipped := bytes.Clone(intact)
				flipped[offset] ^= 0x80
				apitest.NoError(t, os.WriteFile(path, flipped, 0o600))
				_, err = recovery.Verify(t.Context(), backups, withKey)
				apitest.WantErr(t, "verify "+filepath.Base(path), err, scheduler.ErrCorrupt)
				if path == newest { // the older one is used
					wantRuns(t, backups, withKey, 2)
				}
			}
			apitest.NoError(t, os.WriteFile(path, intact[:len(intact)-7], 0o600))
		}

		// The node overwrites a torn append.
		if reasons := runOnce(t, secret, options(dir, backups, key)); reasons != "" {
			t.Errorf("after a torn write: got reasons %q", reasons)
		}
		wantRuns(t, backups, withKey, 3)
	})
}

func TestWithBackupKeys_ValidatesKeys(t *testing.T) {
	key := newKey(t)
	for want, keys := range map[string][]string{
		"no backup key":            nil,
		"key 1 is empty":           {" \n# a comment\n"},
		"key 2 is empty":           {key.String(), ""},
		"key 1 is a public key":    {key.Recipient().String()},
		"key 2 is not an age secr": {key.String() + "," + key.String()[:70]},
	} {
		_, err := scheduler.New(encryption.WithBackupKeys(keys...))
		if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), key.String()[16:30]) {
			t.Errorf("got %v, want %q and no key", err, want)
		}
	}

	file := "\ufeff# created: today\r\n# public key: " + key.Recipient().String() + "\r\n  " + key.String() + " # current\r\n\r\n"
	_, err := scheduler.New(encryption.WithBackupKeys(file))
	apitest.NoError(t, err)
}
