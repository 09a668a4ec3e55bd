package backup

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
)

// inspectInterval is the time between checks that a node's own files are still there.
const inspectInterval = time.Minute

// An inventory is what a node's retained backups needed when it was last taken.
type inventory struct {
	files    []string             // paths of its backups and log segments
	parts    map[string]time.Time // by name, the time of the newest backup that lists the part
	complete bool                 // the newest backup has its parts and an unbroken log
	damage   string               // what is missing, if anything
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
	if inv.parts, err = usedParts(dir, node); err != nil {
		return nil, err
	}
	files, err := store.files()
	if err != nil {
		return nil, err
	}

	present := 0
	for _, f := range files {
		used, found := inv.parts[f.Name()]
		if !found {
			continue
		}
		if present++; f.ModTime().Before(used) {
			_ = os.Chtimes(store.Path(f.Name()), used, used) // a deleted part is noticed anyway
		}
	}
	if missing := len(inv.parts) - present; missing > 0 {
		inv.damage = fmt.Sprintf("%d parts are missing from %s", missing, store)
	}

	if ranges := own.Restorable(); len(ranges) > 0 && ranges[len(ranges)-1].To.IsZero() {
		newest := Snapshot{Name: own.Backups[len(own.Backups)-1].Path}
		inv.complete = inv.damage == "" || newest.measureFile() == nil && newest.MissingParts == 0
	}
	return inv, nil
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
	entries, _ := os.ReadDir(string(partDirOf(dir, node))) // likewise
	present := 0
	for _, e := range entries {
		if _, found := inv.parts[e.Name()]; found {
			present++
		}
	}
	return present == len(inv.parts) && slices.Equal(inv.files, ownFiles(dir, node))
}

// inspect looks for files that something else has removed, and reports whether it takes a
// new backup to make the latest state restorable.
func (s *Service) inspect() (backupNeeded bool) {
	c, node, before := s.archiver.claim.Load(), s.replica.ID(), s.inventory
	if c == nil {
		return false
	}

	// The files in use must look recent too, even if the node is idle.
	now := s.clock.Now()
	_ = os.Chtimes(c.file.Name(), now, now)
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

// review checks the other branches of the directory, and returns those of this node's lineage.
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
