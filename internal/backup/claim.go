package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
)

// A claim is a node's right to write its files in one branch of a backup directory. The
// process locks the empty file NODE.lock there, and stores a [claimRecord] in NODE.writer.
// They are separate because nothing else can read a locked file on an SMB share.
type claim struct {
	dir        string
	branch     Branch   // as admitted
	file       *os.File // locked
	recordPath string
}

type claimRecord struct {
	Began   int64    `json:"began"`             // see [Branch]
	Earlier []string `json:"earlier,omitempty"` // keeps the lineage known once their branches expire
}

// A claimReceipt is the data directory's record of its last claim. It identifies the node's
// branch when the Raft log has been compacted past the end of the archive.
type claimReceipt struct {
	Location string `json:"location"`
	Branch   string `json:"branch"` // empty if the node was rejected
	Began    int64  `json:"began"`
}

const (
	claimSuffix = ".writer"
	lockSuffix  = ".lock"
	receiptFile = "backup-writer" // in the data directory
)

func claimPath(dir, node string) string { return filepath.Join(dir, archive.Escape(node)+claimSuffix) }

func lockPath(dir, node string) string { return filepath.Join(dir, archive.Escape(node)+lockSuffix) }

// acquireClaim locks the branch that the custodian assigns. Errors: see [Custodian.Admit].
func (a *logArchiver) acquireClaim(ctx context.Context) (*claim, error) {
	if err := a.custodian.Refusal(); err != nil {
		return nil, err
	}
	s, err := a.survey()
	if err != nil {
		return nil, err
	}
	admission, err := a.custodian.Admit(ctx, a.replica.Log(), s.Survey)
	if a.custodian.Refusal() != nil {
		a.saveReceipt(&Branch{})
	}
	if err != nil {
		return nil, err
	}

	own := &admission.Own
	if own.ID = s.nextName(own.Cluster); admission.Parent != nil {
		own.ID = admission.Parent.ID
	}
	record := claimRecord{Began: own.Began}
	replaced := archive.ReplacedCluster(metaOf(a.replica.Log()).Origin)
	for _, b := range s.byID {
		if b.Cluster == own.Cluster || b.Cluster == replaced {
			record.Earlier = append(record.Earlier, b.earlier...)
		}
	}
	if replaced != "" {
		record.Earlier = append(record.Earlier, replaced)
	}
	record.Earlier = slices.Compact(slices.Sorted(slices.Values(record.Earlier)))

	c := &claim{dir: filepath.Join(a.backupDir, own.ID), branch: *own}
	if err := c.lock(a.replica.ID(), record); err != nil {
		return nil, err
	}
	a.saveReceipt(own)
	a.custodian.Begin(ctx, s.Survey, admission)
	return c, nil
}

// survey describes the backup directory to this node. It skips what it cannot read of other
// clusters, whose files may belong to another user or release.
func (a *logArchiver) survey() (dirSurvey, error) {
	entries, err := os.ReadDir(a.backupDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return dirSurvey{}, err
	}
	var all []*archive.Archive
	for _, e := range entries {
		cluster, _ := archive.ParseBranchName(e.Name())
		isOwn := cluster == archive.DirName(a.replica.ClusterID())
		if !isOwn && (!e.IsDir() || e.Name() == disk.LostAndFound) {
			continue
		}
		if files, err := archive.Open(filepath.Join(a.backupDir, e.Name()), a.keys); err != nil && isOwn {
			return dirSurvey{}, err
		} else if err == nil && !files.Empty() {
			all = append(all, files)
		}
	}

	s, node, receipt := surveyDir(all), a.replica.ID(), a.loadReceipt()
	for _, b := range s.byID {
		record, claimed := b.claims[node]
		b.Continuable, b.Busy = b.isManaged(), isClaimed(b.files.Dir, node)
		if i := slices.IndexFunc(b.heartbeats, func(h Heartbeat) bool { return h.Node == node }); i >= 0 {
			b.Beat = b.heartbeats[i].Time
		}
		b.Foreign = receipt.Location == a.backupDir && claimed && (receipt.Branch != b.ID || receipt.Began != record.Began)
	}
	return s, nil
}

// loadReceipt returns the zero value without a receipt, as in a new or restored data directory.
func (a *logArchiver) loadReceipt() (r claimReceipt) {
	data, _ := os.ReadFile(filepath.Join(a.dataDir, receiptFile))
	_ = json.Unmarshal(data, &r)
	return r
}

func (a *logArchiver) saveReceipt(own *Branch) {
	if a.dataDir == "" { // simulated storage
		return
	}
	data, _ := json.Marshal(claimReceipt{a.backupDir, own.ID, own.Began})
	_ = disk.WriteFile(filepath.Join(a.dataDir, receiptFile), bytes.NewReader(data)) // at worst, the next start begins a branch
}

// lock takes the node's lock and stores record. On a file system without locks,
// only [archive.Writer.CheckIntact] notices a second writer.
func (c *claim) lock(node string, record claimRecord) (err error) {
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	if c.file, err = os.OpenFile(lockPath(c.dir, node), os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return err
	}
	if errors.Is(disk.Lock(c.file), disk.ErrLocked) {
		return errors.Join(fmt.Errorf("another process with this node's ID is writing to %s", c.dir), c.file.Close())
	}

	data, _ := json.Marshal(record)
	c.recordPath = claimPath(c.dir, node)
	err = overwrite(c.recordPath, data)
	err = errors.Join(err, removeIfExists(filepath.Join(c.dir, expiresFile))) // it did not cover the writes to come
	if err = errors.Join(err, disk.SyncDir(c.dir)); err != nil {
		c.release()
	}
	return err
}

// overwrite durably replaces the contents of a file, which readers never find empty.
func overwrite(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Truncate(int64(len(data))), f.Sync(), f.Close())
}

// isIntact reports whether the claim's files are still in the directory.
func (c *claim) isIntact() bool {
	locked, err := c.file.Stat()
	named, otherErr := os.Stat(c.file.Name())
	return err == nil && otherErr == nil && os.SameFile(locked, named) && exists(c.recordPath)
}

func (c *claim) release() { _ = c.file.Close() } // nothing was written

// isClaimed reports whether a process holds a node's claim. Release 0.5.0 locks the record.
func isClaimed(dir, node string) bool {
	return isLocked(lockPath(dir, node)) || isLocked(claimPath(dir, node))
}

func isLocked(path string) bool {
	f, err := disk.OpenRemovable(path, os.O_RDWR)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // nothing was written
	return errors.Is(disk.Lock(f), disk.ErrLocked)
}

// readClaims returns the readable claims in a branch's directory, by node.
func readClaims(dir string) map[string]claimRecord {
	claims := make(map[string]claimRecord)
	for _, path := range disk.Glob(dir, "*"+claimSuffix) {
		var record claimRecord
		node, _ := url.QueryUnescape(strings.TrimSuffix(filepath.Base(path), claimSuffix))
		if data, err := os.ReadFile(path); err == nil && json.Unmarshal(data, &record) == nil {
			claims[node] = record
		}
	}
	return claims
}
