package objstore_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/crypt/agecipher"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func newKey(t *testing.T) string {
	key, err := age.GenerateX25519Identity()
	noError(t, err)
	return key.String()
}

// readWith sets the keys with which the test restores.
func (b *memBucket) readWith(keys ...string) {
	var err error
	b.readKeys, err = agecipher.Parse(keys...)
	noError(b.t, err)
}

func TestUploader_EncryptsAndRotatesKeys(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir, old, current := t.TempDir(), newKey(t), newKey(t)
		b.runOnce(dir, 1)
		plain := len(b.keys(""))
		b.runOnce(dir, 1, encryption.WithBackupKeys(old))
		beforeRotation := time.Now().Add(-time.Millisecond)
		b.runOnce(dir, 1, encryption.WithBackupKeys(current, old))
		b.runOnce(dir, 1, encryption.WithBackupKeys(current, old))
		b.wantObjects("/snapshots/", 3)
		for _, key := range b.keys("")[plain:] {
			if !strings.HasSuffix(key, ".json") && !bytes.HasPrefix(b.objects[key], []byte("age-encryption.org/v1\n")) {
				t.Errorf("%s is not encrypted", key)
			}
		}

		_, err := b.restore("", latest)
		apitest.WantErr(t, "no key", err, crypt.ErrKey)
		b.readWith(current)
		b.wantRuns("", latest, 4)
		_, err = b.restore("", beforeRotation)
		apitest.WantErr(t, "without the old key", err, crypt.ErrKey)
		b.readWith(current, old)
		b.wantRuns("", beforeRotation, 2)

		s := b.start(dir)
		wantReason(t, s, "backups are encrypted")
		apitest.Shutdown(t, s)
		b.wantObjects("stream.json", 4)

		s = b.start(t.TempDir(), scheduler.WithAutoRestore(), encryption.WithBackupKeys(current))
		time.Sleep(2 * policy.Retention)
		b.readWith(current)
		b.wantRuns("", latest, 4)
		if corrupt, err := b.source().Verify(t.Context(), nil); len(corrupt) > 0 || err != nil {
			t.Errorf("verify after the old key's backups expired: %v, %v", corrupt, err)
		}
		wantReason(t, s, "")
	})
}

func TestSource_FallsBackFromCorruptEncryptedSnapshot(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		key := newKey(t)
		b.readWith(key)
		s := b.start(t.TempDir(), encryption.WithBackupKeys(key))
		enqueue(t, s, 2)
		time.Sleep(6 * time.Minute)
		apitest.Shutdown(t, s)

		newest := b.keys("/snapshots/")[1]
		intact := b.swap(newest, nil)
		for _, size := range []int{50, len(intact) / 2, len(intact) - 1} {
			b.swap(newest, intact[:size])
			b.wantRuns("", latest, 2)
			if corrupt, err := b.source().Verify(t.Context(), nil); len(corrupt) != 1 || !strings.Contains(corrupt[0].Error(), newest) {
				t.Errorf("%d bytes: got %v, %v; want the snapshot", size, corrupt, err)
			}
		}
	})
}
