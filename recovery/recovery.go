// Package recovery inspects, verifies and restores a scheduler's data while no
// node is using it. It implements the offline commands of the escapement tool.
//
// A source is a stopped node's data directory or a backup location. A backup
// location is one of:
//
//   - a file written by Scheduler.Backup
//   - a directory written by scheduler.WithBackups
//   - the s3:// URL given to offsite.WithBackups
//
// Sources may come from any earlier release, and only [DeleteHistory] and [ReleaseHold]
// modify them. Errors match the sentinels of package scheduler: ErrCorrupt, ErrNewer,
// ErrNotFound, ErrInvalid, ErrInUse if a node is running, and ErrConflict if the target
// is not empty or newer data would be lost.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/crypt/agecipher"
	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/backup/s3"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store"
)

// ErrKey means that a backup is encrypted, and that none of [Options.Keys] decrypts it.
// The errors of a scheduler that lacks a key match it too.
var ErrKey = crypt.ErrKey

// Options configures the functions of this package. All fields are optional.
type Options struct {
	// NodeID is the ID of the restored or recovered node. By default, Recover and
	// a single node's backup keep the old ID, and a cluster's backup gets a random
	// one, which will not be among the configured peers.
	NodeID string

	// At is the time to restore a backup location to. Default: the latest state. If the
	// backups stopped before that time while the cluster may have been running, the
	// call fails with ErrNotFound.
	At time.Time

	// History selects a [History] of a backup location by ID. It is required if
	// several are current.
	History string

	// Backups is a backup location from which Recover rebuilds a corrupt state.db, or
	// takes the changes that had not reached the node.
	Backups string

	// Copy makes Restore create a copy for testing or investigation, while the source
	// may be running. The copy's queues and schedules are paused, and it writes no
	// backups to a location that has the source's.
	Copy bool

	// Force proceeds although the source's cluster is running or newer data exists.
	// Runs may then be lost or execute twice.
	Force bool

	// Keys decrypt encrypted backups, in the format of encryption.WithBackupKeys. If none
	// fits, the call fails with [ErrKey]. Listing, comparing and deleting need no key.
	Keys []string

	// Credentials and Transport are used for an s3:// location, with the same
	// defaults as in offsite.Config.
	Credentials *credentials.Credentials
	Transport   http.RoundTripper

	// TempDir is where Inspect and Verify put their working copy, which is as
	// large as a data directory. Default: [os.TempDir].
	TempDir string

	// Progress is called often, but never concurrently, and must be fast.
	Progress func(Progress)
}

// Progress reports how far a restore, recovery or verification has advanced.
type Progress struct {
	Step        string
	Done, Total int64 // bytes, files or log entries; Total is 0 if unknown
}

func (o *Options) progress(step string, done, total int64) {
	if o.Progress != nil {
		o.Progress(Progress{step, done, total})
	}
}

// Recover creates dir, which must be empty or absent, from source, the data directory
// of a stopped node. The result is a new single-node cluster, which other nodes join
// with empty data directories. Use it when a majority of the nodes is permanently
// lost, or when a single node's files are corrupt.
//
// Recover applies the node's whole log, including entries not known to be committed.
// Writes that had not reached this node are lost; [Report.Time] gives the cutoff. If
// several nodes survive, [Inspect] them and use the one with the highest Term and
// then Index. A corrupt state.db is rebuilt from the log if the log is still
// complete, and otherwise from [Options.Backups] followed by the log.
//
// Recover compares the result with Options.Backups and with the locations to which the
// directory was last backed up. If a cluster member or a corrupt log is behind
// Options.Backups, it uses those instead. It fails with ErrConflict if any other backups
// are newer, and with ErrInUse if the cluster is still writing them.
//
// Give the recovered node its old ID and address, so that members of the old cluster
// connect to it and halt permanently. If a majority of the old members cannot reach
// the recovered node, the old cluster keeps running.
func Recover(ctx context.Context, dir, source string, opts Options) (*Report, error) {
	if _, err := os.Stat(source); errors.Is(err, os.ErrNotExist) && !isURL(source) {
		return nil, opError("recover", source, &explainedError{"no such directory", store.ErrNotFound})
	} else if errors.Is(err, os.ErrPermission) {
		return nil, opError("recover", source, err)
	}
	if !storageops.IsDataDir(source) {
		return nil, opError("recover", source, fmt.Errorf("not a data directory; for a backup, run `escapement restore`: %w", store.ErrInvalid))
	}
	return rebuild(ctx, "recover", dir, source, opts)
}

// Restore creates dir, which must be empty or absent, from a backup location. The
// result is a new single-node cluster, which other nodes join with empty data
// directories. Stop all old nodes first: Restore fails with ErrInUse if one is still
// writing to the location. After a crash, that check takes twelve seconds.
func Restore(ctx context.Context, dir, location string, opts Options) (*Report, error) {
	if storageops.IsDataDir(location) {
		return nil, opError("restore", location, &explainedError{"this is a data directory; run `escapement recover` instead", store.ErrInvalid})
	}
	return rebuild(ctx, "restore", dir, location, opts)
}

func rebuild(ctx context.Context, op, dir, source string, opts Options) (*Report, error) {
	b := &dataDirBuilder{dir: dir, source: source, opts: opts}
	if err := b.build(ctx); err != nil {
		return nil, opError(op, source, err)
	}
	return &b.report, nil
}

// Inspect describes a data directory or backup location by running [Recover] or
// [Restore] into a temporary directory. It reports corruption in [Report.Problems]
// and not as an error.
func Inspect(ctx context.Context, source string, opts Options) (*Report, error) {
	report, err := dryRun(ctx, source, opts)
	return report, opError("inspect", source, err)
}

// Verify is like [Inspect], but also reads the backups that a restore would not
// use. If anything is corrupt, it returns the report together with ErrCorrupt.
func Verify(ctx context.Context, source string, opts Options) (*Report, error) {
	report, err := dryRun(ctx, source, opts)
	if err == nil && !storageops.IsDataDir(source) {
		err = verifyBackups(ctx, source, opts, report)
	}
	if err != nil {
		return nil, opError("verify", source, err)
	}

	if len(report.Problems) > 0 {
		err = &nodeerr.ErrorWithHint{Err: fmt.Errorf("%w: %s", nodeerr.ErrCorrupt, report.Problems[0]), Remedy: report.Remedy}
	}
	return report, opError("verify", source, err)
}

func dryRun(ctx context.Context, source string, opts Options) (*Report, error) {
	dir, err := os.MkdirTemp(opts.TempDir, "escapement-inspect-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary files

	b := &dataDirBuilder{dir: dir, source: source, opts: opts, dryRun: true}
	err = b.build(ctx)
	report := &b.report
	if !storageops.IsDataDir(source) && len(report.Members) > 1 {
		report.Node = "" // generated for the working copy
	}

	switch failure, hasRemedy := errors.AsType[*nodeerr.ErrorWithHint](err); {
	case hasRemedy:
		report.Remedy = failure.Remedy
	case nodeerr.IsCorruption(err):
		report.Problems, report.Remedy = append(report.Problems, err.Error()), backupRemedy(source)
	case err != nil:
		return nil, err
	case len(report.Problems) > 0 && !storageops.IsDataDir(source):
		report.Remedy = backupRemedy(source)
	case len(report.Problems) > 0:
		report.Remedy = b.recoverRemedy(opts.Backups)
	}
	return report, nil
}

func verifyBackups(ctx context.Context, location string, opts Options, report *Report) error {
	source, err := opts.openLocation(location)
	if err != nil {
		return err
	}
	corrupt, err := source.Verify(ctx, opts.progress)
	for _, problem := range corrupt {
		report.Problems = append(report.Problems, problem.Error())
	}
	if len(corrupt) > 0 && report.Remedy == "" {
		report.Remedy = "`escapement restore` can restore the point in time reported here, but corrupt backup files may prevent restoring others"
	}
	return err
}

func backupRemedy(location string) string {
	if info, err := os.Stat(location); err == nil && !info.IsDir() {
		return "run `escapement restore` on another backup"
	}
	return strings.ReplaceAll("run `escapement backups list SOURCE`, then `escapement restore SOURCE NEW_DIR --at TIME` with a time before the corrupt file",
		"SOURCE", nodeerr.ShellQuote(location))
}

func (o *Options) openLocation(location string) (_ backup.RestoreSource, err error) {
	var keys crypt.Keys
	if len(o.Keys) > 0 {
		if keys, err = agecipher.Parse(o.Keys...); err != nil {
			return nil, err
		}
	}
	if isURL(location) {
		bucket, err := s3.New(location, o.Credentials, o.Transport)
		return objstore.RestoreSource{Bucket: bucket, Keys: keys}, err
	}

	switch info, err := os.Stat(location); {
	case errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("%w: %w", store.ErrNotFound, err)
	case err != nil:
		return nil, err
	case info.Name() == storageops.StateFile || storageops.IsDataDir(location):
		return nil, fmt.Errorf("the restore source is a node's data directory or state file, not a backup; run `escapement recover` on the data directory instead: %w", store.ErrInvalid)
	case info.IsDir():
		return backup.DirSource{Dir: location, Keys: keys}, nil
	case info.Mode().IsRegular() && isCompressed(location): // reading a pipe would consume it
		return nil, fmt.Errorf("the file is compressed; decompress it first: %w", store.ErrInvalid)
	}
	return backup.FileSource{Path: location, Keys: keys}, nil
}

// isCompressed reports whether a file has a gzip, Zstandard, xz, bzip2 or ZIP signature.
func isCompressed(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false // reported when the backup is read
	}
	defer f.Close() //nolint:errcheck // read-only

	header := make([]byte, 4)
	n, _ := f.Read(header)
	signatures := []string{"\x1f\x8b", "\x28\xb5\x2f\xfd", "\xfd7zX", "BZh", "PK\x03\x04"}
	return slices.ContainsFunc(signatures, func(s string) bool { return strings.HasPrefix(string(header[:n]), s) })
}

func isURL(location string) bool { return strings.Contains(location, "://") }

// opError prefixes err with op and source and, for corruption, adds how to recover.
// It returns nil if err is nil.
func opError(op, source string, err error) error {
	if err == nil {
		return nil
	}
	if isURL(source) && s3.CheckURL(source) != nil {
		source = "URL" // it may contain a secret by mistake
	}
	err = fmt.Errorf("%s %s: %w", op, source, nodeerr.WithRemedy(nodeerr.StorageError(err), source))

	// These messages end in advice, after which the sentinel's text reads like part of it.
	text := err.Error()
	for _, sentinel := range []error{store.ErrInvalid, store.ErrNotFound, store.ErrConflict} {
		text = strings.TrimSuffix(text, ": "+sentinel.Error())
	}
	return &explainedError{text, err}
}

// An explainedError matches an error without repeating its text.
type explainedError struct {
	text  string
	cause error
}

func (e *explainedError) Error() string { return e.text }
func (e *explainedError) Unwrap() error { return e.cause }
