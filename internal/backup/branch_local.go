package backup

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/health"
)

// Marker files in a branch's directory.
const (
	holdFile     = "hold"
	releasedFile = "released" // overrides the hold that is implied for an earlier release's branch
	expiresFile  = "expires"  // an operator has released it; see [Branch].Kept

	holdText = "This backup history has changes that the cluster lost. Run `escapement backups release` to let it expire.\n"
)

// A dirBranch is a subdirectory of a backup directory.
type dirBranch struct {
	Branch
	files      *archive.Archive
	heartbeats []Heartbeat
	claims     map[string]claimRecord // by node; empty if only earlier releases wrote it
	earlier    []string               // see [RestoreTimeline]
}

// A dirSurvey describes a backup directory.
type dirSurvey struct {
	Survey
	byID map[string]*dirBranch
}

func surveyDir(all []*archive.Archive) dirSurvey {
	var list []*dirBranch
	for _, a := range all {
		list = append(list, newDirBranch(a))
	}
	linkLineages(list)

	for _, b := range list {
		b.inferOrder(list, len(list))
	}

	s := dirSurvey{byID: make(map[string]*dirBranch)}
	for _, b := range list {
		s.Survey, s.byID[b.ID] = append(s.Survey, &b.Branch), b
	}
	s.Survey = NewSurvey(s.Survey)
	return s
}

func newDirBranch(a *archive.Archive) *dirBranch {
	b := &dirBranch{files: a, heartbeats: readHeartbeats(a.Dir), claims: readClaims(a.Dir)}
	b.ID, b.Cluster, b.Held = filepath.Base(a.Dir), a.Cluster(), exists(filepath.Join(a.Dir, holdFile))
	b.Kept = !b.isManaged() || !exists(filepath.Join(a.Dir, expiresFile))
	b.From, b.To = a.Extent()
	b.Head.Index, b.Head.Wall = a.LogEnd()
	b.Index, _ = a.End()
	b.Restorable = len(a.Backups) > 0 && len(a.Segments)+len(b.claims) > 0 // otherwise it only holds copied files

	for _, claim := range b.claims {
		b.Began, b.earlier = max(b.Began, claim.Began), append(b.earlier, claim.Earlier...)
	}
	if n := len(a.Segments); n > 0 {
		b.Key = a.Segments[n-1].Key
		if len(b.claims) == 0 {
			b.Began = a.Segments[0].From.UnixNano()
		}
	}
	if n := len(a.Backups); n > 1 && len(b.claims) > 0 {
		b.PreviousSnapshot = a.Backups[n-2].Started.UnixNano()
	}
	if b.LastWrite = max(b.Began, b.Head.Wall); len(b.heartbeats) > 0 {
		b.LastWrite = max(b.LastWrite, b.heartbeats[0].Time.UnixNano())
	} else if !b.To.IsZero() {
		b.LastWrite = max(b.LastWrite, b.To.UnixNano())
	}
	if replaced := a.RestoredFrom(); replaced != "" {
		b.earlier = append(b.earlier, replaced)
	}
	return b
}

// linkLineages completes each branch's earlier clusters, and gives related ones a common lineage.
func linkLineages(list []*dirBranch) {
	for range list { // a chain of restores has at most this many links
		for _, b := range list {
			for _, o := range list {
				if slices.Contains(b.earlier, o.Cluster) {
					b.earlier = append(b.earlier, o.earlier...)
				}
			}
			b.earlier = slices.Compact(slices.Sorted(slices.Values(b.earlier)))
		}
	}

	lineages := make(map[string]string) // by cluster
	for _, b := range list {
		merged := map[string]bool{lineages[b.Cluster]: true}
		for _, name := range b.earlier {
			merged[lineages[name]] = true
		}
		for name, lineage := range maps.Clone(lineages) {
			if merged[lineage] {
				lineages[name] = b.Cluster
			}
		}
		for _, name := range append(slices.Clone(b.earlier), b.Cluster) {
			lineages[name] = b.Cluster
		}
	}
	for _, b := range list {
		b.Lineage = lineages[b.Cluster]
	}
}

// inferOrder applies the decisions of a [Custodian] for the case that b was restored from another branch,
// if an earlier release wrote either one. depth bounds the recursion.
func (b *dirBranch) inferOrder(list []*dirBranch, depth int) {
	for _, old := range list {
		if depth == 0 || old.Cluster != b.files.RestoredFrom() || len(old.claims) > 0 && len(b.claims) > 0 {
			continue
		}
		old.inferOrder(list, depth-1)

		lost := old.Index > b.files.Segments[0].Meta.Origin.Index
		old.Held = old.Held || lost && !exists(filepath.Join(old.files.Dir, releasedFile))
		if len(b.claims) == 0 && len(old.claims) == 0 { // the clock may have been behind
			if b.Began = max(b.Began, old.Began+1); !lost {
				b.Began = max(b.Began, old.LastWrite+1)
			}
			b.LastWrite = max(b.LastWrite, b.Began)
		}
	}
}

// isManaged reports whether a node named the directory, which is thus not an operator's copy.
func (b *dirBranch) isManaged() bool {
	cluster, _ := archive.ParseBranchName(b.ID)
	return cluster == b.Cluster
}

// nextName returns a name for a new branch of a cluster.
func (s dirSurvey) nextName(cluster string) string {
	last := 0
	for id := range s.byID {
		if name, n := archive.ParseBranchName(id); name == cluster {
			last = max(last, n)
		}
	}
	return archive.BranchName(cluster, last+1)
}

// branchDir returns the directory of a branch, which may be d itself.
func (d DirSource) branchDir(id string) string {
	if id == filepath.Base(d.Dir) && !exists(filepath.Join(d.Dir, id)) {
		return d.Dir
	}
	return filepath.Join(d.Dir, id)
}

// SetHold implements [Location].
func (d DirSource) SetHold(_ context.Context, id string, held bool) error {
	write, remove, text := releasedFile, holdFile, ""
	if held {
		write, remove, text = holdFile, releasedFile, holdText
	}
	if err := disk.WriteFile(filepath.Join(d.branchDir(id), write), strings.NewReader(text)); err != nil {
		return err
	}
	return errors.Join(removeIfExists(filepath.Join(d.branchDir(id), remove)), removeIfExists(filepath.Join(d.branchDir(id), expiresFile)))
}

// HeldProblem implements [Location].
func (d DirSource) HeldProblem(id string) health.Problem { return health.BackupHeld.New(id, id, d.Dir) }

// SharedProblem implements [Location].
func (d DirSource) SharedProblem(id string) health.Problem {
	return health.BackupShared.New(id, d.Dir, id)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
