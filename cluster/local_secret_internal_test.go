//go:build unix

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

func TestLocalSecret_ConcurrentCreatorsAgree(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "secret")
	secrets := make([]string, 16)
	var creators sync.WaitGroup
	for i := range secrets {
		creators.Go(func() {
			var err error
			if secrets[i], err = loadOrCreateSecret(path); err != nil {
				t.Error(err)
			}
		})
	}
	creators.Wait()

	for _, got := range secrets {
		if got != secrets[0] {
			t.Errorf("got secrets %q and %q, want one", got, secrets[0])
		}
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("Stat = %v, %v, want mode 0600", info, err)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("ReadDir = %v, %v, want only the secret", files, err)
	}
}

func TestLocalSecret_RejectsUnsafeFile(t *testing.T) {
	for name, alter := range map[string]func(path string) error{
		"group readable": func(path string) error { return os.Chmod(path, 0o640) },
		"truncated":      func(path string) error { return os.Truncate(path, 3) },
		"other owner":    func(path string) error { return os.Chown(path, os.Geteuid()+1, -1) },
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "secret")
			if err := createSecret(path); err != nil {
				t.Fatal(err)
			}
			if err := alter(path); err != nil {
				t.Skipf("this user cannot alter the file: %v", err)
			}
			if _, err := loadOrCreateSecret(path); err == nil || !strings.Contains(err.Error(), path) {
				t.Errorf("got %v, want an error that names the file", err)
			}
		})
	}
}

func TestLocalSecret_FallsBackToPrivateTempDir(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("HOME", "")
	t.Setenv("XDG_CONFIG_HOME", "")
	t.Setenv("TMPDIR", tmp)
	path, err := localSecretPath()
	if err != nil || !strings.HasPrefix(path, tmp) {
		t.Fatalf("got %q, %v, want a path under %s", path, err, tmp)
	}

	if err := os.Chmod(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if _, err := localSecretPath(); err == nil {
		t.Error("a world-writable directory was accepted")
	}
}
