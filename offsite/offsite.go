// Package offsite continuously backs a scheduler up to S3-compatible storage, so
// that losing every disk loses only the last moments of work.
//
// The leader uploads compressed snapshots and, every second, the new part of its
// Raft log. Restore them with [scheduler.WithAutoRestore], package recovery or
// "escapement restore". Package encryption encrypts them.
//
// Only programs that import this package or package recovery link the S3 client.
package offsite

import (
	"cmp"
	"fmt"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/backup/s3"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/setting"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// Config configures [WithBackups]. Only URL is required.
type Config struct {
	// URL names an existing bucket, a prefix for this cluster alone, the service's
	// endpoint and optionally its region:
	//
	//	s3://backups/payroll?endpoint=https://s3.example.com&region=eu-west-1
	//
	// Add addressing=virtual or addressing=path if the service requires the bucket in the
	// host name or in the path.
	URL string

	// Credentials must allow listing, reading, writing and deleting objects. By
	// default they are read from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
	// AWS_SESSION_TOKEN, and from nowhere else. For an instance or pod role, use
	// [credentials.NewIAM].
	Credentials *credentials.Credentials

	// Transport replaces the HTTP transport, for example to trust a private CA.
	Transport http.RoundTripper

	// SyncInterval is how often new log entries are uploaded. It and the upload time
	// determine how much work a disaster loses. Default: 1 s; minimum: 100 ms.
	SyncInterval time.Duration

	// SnapshotInterval is the longest time between snapshots, including across
	// restarts. A fast-growing log triggers them earlier. Default: 6 h; minimum: 10 s.
	SnapshotInterval time.Duration

	// Retention is how far back a restore can reach. The latest state is never
	// deleted. Default: 7 days; minimum: SnapshotInterval.
	Retention time.Duration
}

// WithBackups streams backups to an object store. It requires [scheduler.WithDataDir].
// It works with or without [scheduler.WithBackups], which backs up to a directory. In a
// cluster, give every node the same configuration, since only the leader uploads.
//
// A slow or failing store never blocks runs or calls. Failures are logged, retried
// and reported by the leader's [scheduler.Health]. Shutdown uploads the remaining
// changes until its deadline, but allows at least 5 seconds and at most a minute.
func WithBackups(cfg Config) scheduler.Option {
	usual := withUploader(cfg)
	host := s3.Host(cfg.URL)
	if _, err := cfg.policy(); err != nil || host == "" { // a test reports these errors too
		return usual
	}

	return root.Sandboxed(usual, func(box *sandbox.Sandbox) scheduler.Option {
		transport, ok := box.Transport("offsite.WithBackups", host, cfg.Transport)
		if !ok {
			return nil
		}
		confined := cfg
		confined.Transport = transport
		return withUploader(confined)
	})
}

func withUploader(cfg Config) scheduler.Option {
	policy, policyErr := cfg.policy()
	bucket, err := s3.New(cfg.URL, cfg.Credentials, cfg.Transport)
	if err := cmp.Or(err, policyErr); err != nil {
		return root.InvalidOption(setting.Errorf("%v: %w", setting.OffsiteBackups, err))
	}
	return root.Offsite(func() backup.OffsiteUploader { return objstore.NewUploader(bucket, policy) })
}

func (c *Config) policy() (p objstore.UploadPolicy, err error) {
	p = objstore.UploadPolicy{
		SyncInterval:     cmp.Or(c.SyncInterval, time.Second),
		SnapshotInterval: cmp.Or(c.SnapshotInterval, 6*time.Hour),
		Retention:        cmp.Or(c.Retention, 7*24*time.Hour),
	}
	switch {
	case p.SyncInterval < 100*time.Millisecond:
		err = fmt.Errorf("SyncInterval must be at least 100ms, got %v: %w", p.SyncInterval, scheduler.ErrInvalid)
	case p.SnapshotInterval < 10*time.Second:
		err = fmt.Errorf("SnapshotInterval must be at least 10s, got %v: %w", p.SnapshotInterval, scheduler.ErrInvalid)
	case p.Retention < p.SnapshotInterval:
		err = fmt.Errorf("SnapshotInterval (%v) must not exceed Retention (%v): %w", p.SnapshotInterval, p.Retention, scheduler.ErrInvalid)
	}
	return p, err
}
