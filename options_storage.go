package scheduler

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/setting"
)

// WithDataDir persists all state in dir, creating it if necessary. Only one
// Scheduler can use a directory at a time. Without this option, state is held in
// memory and lost when the process exits; [WithEdition] then requires [WithoutDataDir].
func WithDataDir(dir string) Option {
	return optionFunc(func(c *schedulerConfig) {
		if dir == "" {
			c.addError(fmt.Errorf("WithDataDir: empty path: %w", ErrInvalid))
		}
		c.Dir = dir
	})
}

// WithoutDataDir keeps all state in memory, where it is lost when the process exits. That is
// the default, but with [WithEdition] a node must ask for it. Of this option and
// [WithDataDir], the later one applies. It has no effect on a remote worker.
func WithoutDataDir() Option {
	return optionFunc(func(c *schedulerConfig) { c.Dir, c.inMemory = "", true })
}

// WithLog selects the Raft log store; for example, boltlog.Open uses
// hashicorp/raft-boltdb. The default store uses preallocated segment files, with one
// write and one fsync per entry. An existing data directory cannot switch stores, and
// [Restore] always uses the default. Nodes in a cluster may use different stores.
func WithLog(open func(dir string) (cluster.LogStore, error)) Option {
	return optionFunc(func(c *schedulerConfig) {
		if open == nil {
			c.addError(fmt.Errorf("WithLog: nil function: %w", ErrInvalid))
		}
		c.OpenLog = open
		if isDefaultLog(open) {
			c.OpenLog = nil
		}
	})
}

// WithNodeID sets the node's ID, which must be unique in the cluster. The default
// is a random ID stored in the data directory.
func WithNodeID(id string) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.addError(runspec.CheckName("node ID", id))
		c.ID = id
	})
}

// Retention limits the history of finished runs and ticks. A zero field means no
// limit. History is deleted in segments of up to a million rows, so more than the
// limit may be retained, but never less. Steps that unfinished workflows still need
// are always retained.
//
// Successful runs never push out unsuccessful ones: MaxRuns and MaxBytes delete a
// failed, canceled or expired run only when newer such runs reach the limit by
// themselves. The same holds for the successful runs that use [Retain].
type Retention struct {
	MaxAge   time.Duration
	MaxRuns  int64
	MaxTicks int64 // tick history rows; consecutive ticks with the same outcome share a row
	MaxBytes int64

	// FailedMaxAge replaces MaxAge for failed, canceled and expired runs, unless it is zero.
	FailedMaxAge time.Duration
}

var defaultRetention = Retention{MaxAge: 7 * 24 * time.Hour, MaxRuns: 10_000_000, MaxTicks: 20_000_000, MaxBytes: 8 << 30}

// WithRetention limits the history of finished runs and ticks. The default is 7
// days, 10 million runs, 20 million tick records or 8 GiB, whichever is reached first.
//
// r replaces all of these. If it sets some fields, but leaves runs or ticks without a
// limit, the scheduler warns. With [WithEdition], that is an error.
func WithRetention(r Retention) Option {
	return optionFunc(func(c *schedulerConfig) {
		if r.MaxAge < 0 || r.FailedMaxAge < 0 || r.MaxRuns < 0 || r.MaxTicks < 0 || r.MaxBytes < 0 {
			c.addError(fmt.Errorf("retention limits must not be negative, got %+v: %w", r, ErrInvalid))
		}
		c.Retention = dispatch.RetentionPolicy(r)
	})
}

// WithMaxPayload limits the encoded size, in bytes, of each input, result and
// checkpoint, and of a run's combined [Meta]. Oversized calls return
// [ErrPayloadTooLarge]. An oversized result fails the run permanently, since a
// retry would only repeat the work. The default is 256 KiB and the maximum 1 MiB.
func WithMaxPayload(n int) Option {
	return optionFunc(func(c *schedulerConfig) {
		if n < 1 || n > 1<<20 {
			c.addError(fmt.Errorf("payload limit must be between 1 and 1048576 bytes, got %d: %w", n, ErrInvalid))
		}
		c.MaxPayload = n
	})
}

// WithRunCache sets the size, in bytes, of the in-memory cache of pending runs
// and their inputs. A run that does not fit still takes about 100 bytes of
// memory. Its input and checkpoint are read from the data directory shortly
// before it starts. Memory use can exceed the cache size: new inputs may take
// up to six times that size until they are written to the database.
//
// The default is 8 MiB. It may differ between nodes, and has no effect without
// [WithDataDir].
func WithRunCache(bytes int) Option {
	return optionFunc(func(c *schedulerConfig) {
		if bytes < 1 {
			c.addError(fmt.Errorf("run cache size must be positive, got %d: %w", bytes, ErrInvalid))
		}
		c.RunCache = bytes
	})
}

// WithDiskReserve sets how many bytes of disk space to keep free so that pending
// runs can finish. When free space falls to the reserve, the leader rejects new
// runs with [ErrOverloaded]. It rejects [Low] runs earlier, at 1.25 times the
// reserve, and always accepts [Critical] runs and locks. Zero disables the check.
//
// The default is estimated from the stored runs and assumes small results. It may
// differ between nodes, and has no effect without [WithDataDir] or on Windows.
func WithDiskReserve(bytes int64) Option {
	return optionFunc(func(c *schedulerConfig) {
		if bytes < 0 {
			c.addError(fmt.Errorf("disk reserve must not be negative, got %d: %w", bytes, ErrInvalid))
		}
		c.DiskReserve = &bytes
	})
}

// WithBackups periodically writes a backup to dir. every is the interval, which carries
// over restarts, and keep is the number of backups to retain. The Raft log is also
// archived once per second, so [Scheduler.At] and [RestoreAt] can reach any time since
// the oldest backup. It requires [WithDataDir], and dir should be on another disk.
//
// In a cluster, one node with this option is enough; a second fills gaps in the
// archive. Nodes may share dir. Each node deletes only its own files, and former
// members' files that are older than keep × every.
//
// Files go in a subdirectory named after the cluster ID. A backup is named by UTC
// time, log index and node, as in 20260102T030405Z-4711-a.backup, and gets that
// name only after verification. Archive segments end in .log.
//
// Backups are incremental: except for very small ones, the .backup file only lists
// files of the node's .parts directory, which its backups share. Copy the whole of dir,
// or use [WithSelfContainedBackups] or [Scheduler.Backup] for self-contained files.
//
// A slow, full or unwritable dir never blocks runs or calls. The failure is logged,
// reported by [Health] and retried after a tenth of the interval, but at least a
// minute. Meanwhile the data directory retains up to 1 GiB of unarchived log (on
// Linux, macOS and FreeBSD, only while 256 MiB remain free). Beyond that the
// archive has a gap, which Health reports, and a new backup starts immediately.
//
// To restore, see [RestoreAt].
func WithBackups(dir string, every time.Duration, keep int) Option {
	return optionFunc(func(c *schedulerConfig) {
		switch {
		case dir == "":
			c.addError(fmt.Errorf("backups: empty path: %w", ErrInvalid))
		case every < time.Second:
			c.addError(setting.Errorf("%v must be at least 1s, got %v: %w", setting.BackupInterval, every, ErrInvalid))
		case keep < 1:
			c.addError(setting.Errorf("%v must be at least 1, got %d: %w", setting.BackupKeep, keep, ErrInvalid))
		}
		c.noteReplaced("WithBackups", c.Backups.Dir != "" && c.Backups.Dir != dir)
		c.Backups = backup.Policy{Dir: dir, Every: every, Keep: keep, SelfContained: c.Backups.SelfContained}
	})
}

// WithSelfContainedBackups makes every .backup file of [WithBackups] restorable by itself,
// for scripts that copy single files. Each backup then writes the whole state. It does not
// affect off-site backups, and may differ between nodes.
func WithSelfContainedBackups() Option {
	return optionFunc(func(c *schedulerConfig) { c.Backups.SelfContained = true })
}

// WithAutoRestore restores the latest backup when the data directory is empty,
// instead of creating an empty scheduler. It uses [WithBackups] or the off-site
// backups of package offsite, whichever is newer. Without this option, a node that
// starts empty although backups exist logs an error, which [Health] also reports.
//
// In a cluster, only the peer with the lowest ID restores, and only if every peer
// is empty. Any other empty node joins the cluster as usual.
//
// [Scheduler.Start] starts empty if there are no backups, and fails if they are
// unreachable, corrupt or ambiguous. It waits while another instance, even an idle one,
// is still writing them. After a crash, that check takes twelve seconds.
func WithAutoRestore() Option {
	return optionFunc(func(c *schedulerConfig) { c.AutoRestore = true })
}
