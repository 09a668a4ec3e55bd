package backup

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
)

// inspectInterval is the time between checks that a node's own files are still there.
const inspectInterval = time.Minute

// An inventory lists the files that a node's retained backups needed when it was last taken.
type inventory struct {
	files    []string           // paths of its backups and log segments
	sizes    map[string]int64   // of its backups, by path
	parts    map[string]partUse // by name
	complete bool               // the newest backup has its parts and an unbroken log
	damage   string             // describes any missing files
}

// takeInventory lists the node's files in dir. It also gives each part the modification time of
// the newest backup that uses it, so that a cleanup by age removes no part of a backup it keeps.
func (s *Service) takeInventory(dir string) (*inventory, error) {
	node := s.replica.ID()
	all, err := archive.Open(dir, s.keys)
	if err != nil {
		return nil, err
	}
	own, store := all.OfNode(node), partDirOf(dir, node)
	inv := &inventory{files: ownFiles(dir, node)}
	inv.sizes = backupSizes(inv.files)
	if inv.parts, err = usedParts(dir, node); err != nil {
		return nil, err
	}
	files, err := store.files()
	if err != nil {
		return nil, err
	}

	present := make(map[string]int64)
	for _, f := range inv.intactParts(files) {
		present[f.Name()] = f.Size()
		if used := inv.parts[f.Name()].written; f.ModTime().Before(used) {
			_ = os.Chtimes(store.Path(f.Name()), used, used) // a deleted part is noticed anyway
		}
	}
	if missing := len(inv.parts) - len(present); missing > 0 {
		inv.damage = fmt.Sprintf("%d parts are missing from %s, or truncated", missing, store)
	}

	if ranges := own.Restorable(); len(ranges) > 0 && ranges[len(ranges)-1].To.IsZero() {
		var newest Snapshot
		index, err := readIndex(own.Backups[len(own.Backups)-1].Path)
		if index != nil {
			newest.AddParts(index, present)
		}
		inv.complete = err == nil && newest.MissingParts == 0
	}
	return inv, nil
}

// intactParts returns the files that a backup lists, unless they are truncated.
func (inv *inventory) intactParts(files []fs.FileInfo) []fs.FileInfo {
	return slices.DeleteFunc(files, func(f fs.FileInfo) bool {
		use, found := inv.parts[f.Name()]
		return !found || f.Size() < use.size
	})
}

// backupSizes omits log segments, which grow.
func backupSizes(paths []string) map[string]int64 {
	sizes := make(map[string]int64)
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && strings.HasSuffix(path, archive.BackupSuffix) {
			sizes[path] = info.Size()
		}
	}
	return sizes
}

// noteTruncated records as damage the backups that are smaller than they were before.
func (inv *inventory) noteTruncated(before *inventory) {
	for _, path := range inv.files {
		if size, found := inv.sizes[path]; found && size < before.sizes[path] {
			inv.damage, inv.complete = path+" is truncated", false
		}
	}
}

func ownFiles(dir, node string) (paths []string) {
	for _, suffix := range []string{archive.BackupSuffix, archive.SegmentSuffix} {
		files, _ := archive.List(dir, suffix) // taking the inventory reports the error
		for _, f := range archive.OfNode(node, files) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// isUnchanged reports whether dir has the same files as before, without reading any.
func (inv *inventory) isUnchanged(dir, node string) bool {
	files, _ := partDirOf(dir, node).files() // likewise
	return len(inv.intactParts(files)) == len(inv.parts) &&
		slices.Equal(inv.files, ownFiles(dir, node)) && maps.Equal(inv.sizes, backupSizes(inv.files))
}

// inspect looks for files that something else has removed or truncated, and reports whether
// it takes a new backup to make the latest state restorable.
func (s *Service) inspect() (backupNeeded bool) {
	c, node, before := s.archiver.claim.Load(), s.replica.ID(), s.inventory
	if c == nil {
		return false
	}

	// The files in use must look recent too, even if the node is idle.
	now := s.clock.Now()
	_ = os.Chtimes(c.file.Name(), now, now)
	_ = os.Chtimes(c.recordPath, now, now)
	if segments, _ := archive.List(c.dir, archive.SegmentSuffix); len(archive.OfNode(node, segments)) > 0 {
		segments = archive.OfNode(node, segments)
		_ = os.Chtimes(segments[len(segments)-1].Path, now, now)
	}

	if before != nil && before.isUnchanged(c.dir, node) {
		return false
	}
	inv, err := s.takeInventory(c.dir)
	if err != nil {
		return before == nil || before.complete // the backup reports the error
	}
	if before != nil {
		inv.noteTruncated(before)
	}
	s.inventory = inv
	s.archiver.rescan()

	if before != nil && before.complete && !inv.complete && inv.damage == "" {
		if i := slices.IndexFunc(before.files, func(path string) bool { return !slices.Contains(inv.files, path) }); i >= 0 {
			s.archiver.custodian.ReportLoss(before.files[i] + " is missing")
		}
	}
	if inv.damage != "" {
		s.archiver.custodian.ReportLoss(inv.damage)
	}
	return !inv.complete
}

// review checks the other branches of the directory, and returns the ones in this node's lineage.
func (s *Service) review(ctx context.Context) (others []*dirBranch, err error) {
	s.reviewedAt = time.Now()
	c, files := s.archiver.claim.Load(), s.archiver.files.Load()
	if c == nil || files == nil {
		return nil, nil
	}

	own, survey := c.branch, dirSurvey{}
	if entries, _ := os.ReadDir(s.policy.Dir); len(entries) > 1 { // a survey reads the end of every log
		if survey, err = s.archiver.survey(); err != nil {
			return nil, err
		}
	}
	found := survey.find(own.ID)
	if found != nil {
		own.Lineage = found.Lineage
	} else {
		survey = dirSurvey{}
	}

	var keyIDs []string
	for _, segment := range files.Segments {
		keyIDs = append(keyIDs, segment.Key)
	}
	if err := s.archiver.custodian.Review(ctx, s.replica.Log(), survey.Survey, &own, keyIDs); err != nil {
		return nil, err
	}
	for _, b := range survey.ofLineage(own.Lineage) {
		if b != found {
			others = append(others, survey.byID[b.ID])
		}
	}
	return others, nil
}
