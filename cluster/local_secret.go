package cluster

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
)

func (c *Config) lacksCredentials() bool { return c.TLS == nil && c.Secret == "" }

// allowsLocalSecret reports whether the nodes may share a generated secret through
// a local file. That works only on one machine, so Bind must be a loopback address.
// A custom Network is always allowed, because its addresses cannot be interpreted.
func (c *Config) allowsLocalSecret() bool {
	host, _, _ := net.SplitHostPort(c.Bind) // Validate reports a malformed address
	return c.Network != nil || strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// resolveSecret sets Secret to the OS user's generated cluster secret if c has no
// credentials and is not Insecure. c must be valid.
func (c *Config) resolveSecret(log *slog.Logger) error {
	if !c.lacksCredentials() {
		return nil
	}
	if c.Insecure {
		log.Warn("cluster port is unauthenticated, so anyone who can reach it controls the cluster; replace Insecure with Secret or TLS")
		return nil
	}

	path, err := localSecretPath()
	if err == nil {
		c.Secret, err = loadOrCreateSecret(path)
	}
	if err != nil {
		return fmt.Errorf("CLUSTER_SECRET (in Go, Secret or TLS) is not set, and the default secret file for this OS user cannot be loaded or created: %w", err)
	}
	log.Warn("no CLUSTER_SECRET (in Go, Secret or TLS) is set; using a generated secret that admits only this user's nodes on this machine", keyPath, path)
	return nil
}

// localSecretPath returns the path of the OS user's cluster secret and creates its
// directory. Service accounts often have no writable home directory, so the
// temporary directory is the fallback.
func localSecretPath() (string, error) {
	dir, err := os.UserConfigDir()
	if err == nil {
		dir = filepath.Join(dir, "escapement")
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		dir = filepath.Join(os.TempDir(), fmt.Sprint("escapement-", os.Geteuid()))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return "", err
		}
	}

	// Anyone who can write to the directory can substitute a secret.
	return filepath.Join(dir, "cluster-secret"), checkPrivate(dir, 0o022)
}

func loadOrCreateSecret(path string) (string, error) {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		if err := createSecret(path); err != nil {
			return "", err
		}
	}
	if err := checkPrivate(path, 0o077); err != nil {
		return "", err
	}

	data, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	secret := strings.TrimSpace(string(data))
	if len(secret) < minSecretBytes {
		return "", fmt.Errorf("%s must hold at least %d bytes, got %d; delete it and restart all nodes", path, minSecretBytes, len(secret))
	}
	return secret, nil
}

// createSecret stores a random secret at path unless another process does so
// first. It publishes a complete file with a hard link, which unlike a rename
// never replaces a secret that is already in use.
func createSecret(path string) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".cluster-secret-*") // mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) //nolint:errcheck // a leftover file is harmless

	_, err = f.WriteString(rand.Text() + "\n")
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
