// Package crypt encrypts and decrypts backups in the age format. The cipher itself is
// in package agecipher, so that only programs that use it link the library.
package crypt

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// ErrKey means that no given key decrypts a backup. It also matches [fs.ErrPermission].
var ErrKey error = keyError{}

type keyError struct{}

func (keyError) Error() string        { return "missing or wrong backup key" }
func (keyError) Is(target error) bool { return target == fs.ErrPermission }

var errNoKey = fmt.Errorf("%w: the backup is encrypted; pass its key with ESCAPEMENT_BACKUP_KEYS, --key-file, recovery.Options.Keys or encryption.WithBackupKeys", ErrKey)

// A Cipher encrypts with one key, and decrypts with that key or earlier ones. It is safe
// for concurrent use.
type Cipher interface {
	// KeyID identifies the key that encrypts, without revealing it.
	KeyID() string
	// HasKey reports whether any of its keys has the given ID.
	HasKey(id string) bool
	// Sign returns a message authentication code of data under the key that encrypts.
	Sign(data []byte) []byte
	// Encrypt returns a writer whose Close completes the output, without closing w.
	Encrypt(w io.Writer) (io.WriteCloser, error)
	// Decrypt returns the plaintext of r. It and the reader fail with [ErrKey], a
	// store.CorruptError or the error of r.
	Decrypt(r io.Reader) (io.Reader, error)
}

// Keys applies an optional [Cipher]. The zero value writes plaintext. Any value reads
// plaintext, so that backups from before encryption was enabled stay usable.
type Keys struct{ Cipher Cipher }

// ID identifies the key that encrypts, or is "" if there is none.
func (k Keys) ID() string {
	if k.Cipher == nil {
		return ""
	}
	return k.Cipher.KeyID()
}

// Has reports whether k reads what was written with the key id, which is "" for plaintext.
func (k Keys) Has(id string) bool { return id == "" || k.Cipher != nil && k.Cipher.HasKey(id) }

// Name returns the name under which to store content with the given hash, of at least 16
// bytes. With a key it does not reveal the hash, and it changes when the key does.
func (k Keys) Name(hash []byte) string {
	if k.Cipher != nil {
		hash = k.Cipher.Sign(hash)
	}
	return hex.EncodeToString(hash[:16])
}

// CheckContinues returns [ErrKey] if k would add plaintext to backups that were written
// with the key id, as when a node starts without its keys by mistake.
func (k Keys) CheckContinues(id string) error {
	if id != "" && k.Cipher == nil {
		return fmt.Errorf("%w: the existing backups are encrypted; configure the key, or use another location for unencrypted backups", ErrKey)
	}
	return nil
}

// Write passes write a writer that encrypts to w. After an error, the output is
// incomplete and does not decrypt.
func (k Keys) Write(w io.Writer, write func(io.Writer) error) error {
	if k.Cipher == nil {
		return write(w)
	}

	// The header is buffered, so that w stays untouched if write fails at once.
	buffered := bufio.NewWriterSize(w, 64<<10)
	encrypted, err := k.Cipher.Encrypt(buffered)
	if err == nil {
		err = write(encrypted)
	}
	if err == nil {
		err = encrypted.Close()
	}
	if err == nil {
		err = buffered.Flush()
	}
	return err
}

// Seal returns data encrypted, or data itself if there is no key.
func (k Keys) Seal(data []byte) ([]byte, error) {
	if k.Cipher == nil {
		return data, nil
	}
	var out bytes.Buffer
	out.Grow(len(data) + len(data)/4000 + 512)
	w, err := k.Cipher.Encrypt(&out)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	return out.Bytes(), err
}

// signature starts every age file.
const signature = "age-encryption.org/"

// Reader returns the plaintext of r, and whether r is encrypted. Errors: see [Cipher].
func (k Keys) Reader(r io.Reader) (plain io.Reader, encrypted bool, err error) {
	buffered := bufio.NewReader(r)
	switch start, err := buffered.Peek(len(signature)); {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, false, err
	case string(start) != signature:
		return buffered, false, nil
	case k.Cipher == nil:
		return nil, true, errNoKey
	}
	plain, err = k.Cipher.Decrypt(buffered)
	return plain, true, err
}

// Unseal reverses [Keys.Seal].
func (k Keys) Unseal(data []byte) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte(signature)) {
		return data, nil
	}
	r, _, err := k.Reader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Open opens a file for reading its plaintext.
func (k Keys) Open(path string) (io.ReadCloser, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	plain, _, err := k.Reader(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{plain, f}, nil
}
