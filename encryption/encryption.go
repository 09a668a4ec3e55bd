// Package encryption encrypts a scheduler's backups with [age].
//
// Only programs that import this package or package recovery link the age library. To
// encrypt payloads in the data directory too, see [scheduler.WithCodec].
//
// [age]: https://age-encryption.org
package encryption

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup/crypt/agecipher"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/setting"
)

// WithBackupKeys encrypts everything that [scheduler.WithBackups], package offsite and
// [scheduler.Scheduler.Backup] write from now on. Node IDs, times, log positions, sizes and
// the number of unfinished runs stay readable.
//
// Each argument is an age secret key, a list of them separated by commas or white space, or
// the contents of a file written by age-keygen. The first key encrypts. All of them decrypt,
// for [scheduler.WithAutoRestore] and [scheduler.Scheduler.At]. Give every node the same keys.
//
// To rotate, put the new key first. The node then starts a new full backup. Keep the old key
// until the backups written with it have expired.
//
// Restore with package recovery or "escapement restore". Without the key, backups are lost.
func WithBackupKeys(keys ...string) scheduler.Option {
	root := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	parsed, err := agecipher.Parse(keys...)
	if err != nil {
		return root.InvalidOption(setting.Errorf("%v: %w", setting.BackupKeys, err))
	}
	return root.BackupKeys(parsed)
}
