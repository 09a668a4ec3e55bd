// Package agecipher implements [crypt.Cipher] with filippo.io/age.
package agecipher

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
)

// Parse reads age secret keys from texts. Each has one or more keys, separated by white
// space or commas, and may have # comments. The first key encrypts.
//
// Errors: [store.ErrInvalid], without any of the input.
func Parse(texts ...string) (crypt.Keys, error) {
	c := new(cipher)
	for _, text := range texts {
		words := splitKeys(text)
		if len(words) == 0 {
			return crypt.Keys{}, fmt.Errorf("backup key %d is empty: %w", len(c.identities)+1, store.ErrInvalid)
		}
		for _, word := range words {
			if err := c.add(word); err != nil {
				return crypt.Keys{}, fmt.Errorf("backup key %d %v: %w", len(c.identities)+1, err, store.ErrInvalid)
			}
		}
	}
	if len(c.identities) == 0 {
		return crypt.Keys{}, fmt.Errorf("no backup key was given: %w", store.ErrInvalid)
	}
	return crypt.Keys{Cipher: c}, nil
}

func splitKeys(text string) (words []string) {
	isLineBreak := func(r rune) bool { return r == '\n' || r == '\r' }
	for line := range strings.FieldsFuncSeq(strings.TrimPrefix(text, "\ufeff"), isLineBreak) {
		line, _, _ = strings.Cut(line, "#")
		words = append(words, strings.Fields(strings.ReplaceAll(line, ",", " "))...)
	}
	return words
}

type cipher struct {
	recipient  age.Recipient
	keyIDs     []string // of identities
	signingKey []byte
	identities []age.Identity
}

func (c *cipher) add(key string) error {
	if strings.HasPrefix(key, "age1") {
		return errors.New("is a public key; use the secret key, which starts with AGE-SECRET-KEY-")
	}
	identities, err := age.ParseIdentities(strings.NewReader(key))
	if err != nil { // its text may quote the key
		return errors.New("is not an age secret key, as written by age-keygen")
	}

	var recipient interface {
		age.Recipient
		fmt.Stringer
	}
	switch id := identities[0].(type) {
	case *age.X25519Identity:
		recipient = id.Recipient()
	case *age.HybridIdentity:
		recipient = id.Recipient()
	default:
		return errors.New("has an unsupported type")
	}
	sum := sha256.Sum256([]byte(recipient.String())) // the public key would let others forge backups
	c.identities, c.keyIDs = append(c.identities, identities[0]), append(c.keyIDs, hex.EncodeToString(sum[:8]))
	if c.recipient == nil {
		c.recipient = recipient
		c.signingKey = []byte("escapement names " + recipient.String())
	}
	return nil
}

func (c *cipher) KeyID() string { return c.keyIDs[0] }

func (c *cipher) HasKey(id string) bool { return slices.Contains(c.keyIDs, id) }

func (c *cipher) Sign(data []byte) []byte {
	mac := hmac.New(sha256.New, c.signingKey)
	mac.Write(data)
	return mac.Sum(nil)
}

func (c *cipher) Encrypt(w io.Writer) (io.WriteCloser, error) { return age.Encrypt(w, c.recipient) }

func (c *cipher) Decrypt(r io.Reader) (io.Reader, error) {
	d := &decryptor{source: sourceReader{r: r}}
	var err error
	if d.plain, err = age.Decrypt(&d.source, c.identities...); err != nil {
		return nil, d.classify(err)
	}
	return d, nil
}

// A decryptor distinguishes a wrong key, corruption and a failure to read the source.
type decryptor struct {
	source sourceReader
	plain  io.Reader
}

func (d *decryptor) Read(p []byte) (int, error) {
	n, err := d.plain.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF means truncation
		err = d.classify(err)
	}
	return n, err
}

func (d *decryptor) classify(err error) error {
	if d.source.err != nil {
		return d.source.err
	}
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return fmt.Errorf("%w: the backup was encrypted with another key; after a rotation, pass the earlier keys too", crypt.ErrKey)
	}
	return &store.CorruptError{Reason: "encrypted data is truncated or was modified"}
}

// A sourceReader retains the last read error other than [io.EOF].
type sourceReader struct {
	r   io.Reader
	err error
}

func (s *sourceReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}
