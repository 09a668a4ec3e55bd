package reconcile

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/settle"
	"github.com/escapement-go/scheduler/store"
)

// DeclaredSchedules holds the schedules that one application defines in code or in
// files.
type DeclaredSchedules struct {
	Owner       string // "" for an unnamed application
	Generation  uint64
	Prune       bool
	Definitions []*ScheduleDefinition
	Warnings    []schedfile.Warning

	digest       string // of the files' contents and generation
	keepsRemoved bool   // a file has "prune: false"

	// Set only for authoritative files; see [Reconciler.deletes].
	status   *node.FileStatus
	previous map[string]bool // the IDs in the files that this process applied before

	icsPaths       []string // referenced iCalendar files
	icsFingerprint string   // taken before they were read
}

// InCode returns the schedules declared in Go code rather than in files.
func (c *Config) InCode() *DeclaredSchedules {
	return &DeclaredSchedules{Owner: c.App, Generation: c.Generation, Prune: c.Prune, Definitions: c.Schedules}
}

// ReadFiles parses the schedule files at path, and the file last fetched from each
// [ScheduleFileSource]. It does not consult the stored schedules. The error lists
// every problem found, with its position in the file.
func (c *Config) ReadFiles(path string, sources ...*cachedScheduleFile) (*DeclaredSchedules, error) {
	return c.parseFiles(listFiles(path), schedfile.ReadFile, sources)
}

// parseFiles is like [Config.ReadFiles], but takes the contents of files from read.
func (c *Config) parseFiles(files fileList, read func(name string) ([]byte, error), sources []*cachedScheduleFile) (*DeclaredSchedules, error) {
	r := &declaredSchedulesBuilder{
		cfg: c, set: &DeclaredSchedules{Owner: c.App, Generation: c.Generation},
		positions: make(map[string]schedfile.Pos), ics: make(map[string]icsImportResult),
	}
	for _, name := range files.misnamed {
		r.set.Warnings = append(r.set.Warnings, schedfile.Warning{
			Pos: schedfile.Pos{File: name, Line: 1, Column: 1}, Text: "the file is ignored: change its extension to lowercase",
		})
	}
	if files.path != "" && len(files.names) == 0 { // the volume may not be mounted or populated yet
		r.errs = append(r.errs, fmt.Errorf("directory %s has no schedule files (*.yaml, *.yml, *.json): %w", files.path, store.ErrInvalid))
	}
	digest := sha256.New()
	for _, name := range files.names {
		data, err := read(name)
		if err != nil {
			r.errs = append(r.errs, err)
			continue
		}
		digest.Write(data)
		f, err := schedfile.Parse(name, data)
		r.add(f, err, r.resolveICS)
	}
	for _, source := range sources {
		if len(r.errs) > schedfile.MaxReported { // a worker may send a million invalid files
			break
		}
		if source.changes > 0 {
			f, err := schedfile.Parse(source.Name, source.data)
			r.add(f, err, inlineICS)
		}
	}

	// Any file may set the owner, so assign it last.
	set := r.set
	set.Owner = cmp.Or(set.Owner, "schedule file")
	for _, d := range set.Definitions {
		d.Schedule.App, d.Schedule.Gen = set.Owner, set.Generation
		d.Author = fmt.Sprintf("%s/%d", set.Owner, set.Generation)
	}
	digest.Write(binary.AppendUvarint(nil, set.Generation))
	set.digest = hex.EncodeToString(digest.Sum(nil)[:12])
	set.icsFingerprint = r.icsFingerprint.String()
	return set, schedfile.Join(r.errs...)
}

type declaredSchedulesBuilder struct {
	cfg       *Config
	set       *DeclaredSchedules
	owner     schedfile.Pos            // where the owner is set
	positions map[string]schedfile.Pos // by schedule ID
	errs      []error

	ics            map[string]icsImportResult // by filter and path, relative to the directory that all files share
	icsFingerprint strings.Builder
}

// add adds the schedules in f to the result, or records err if it is not nil. ics
// loads the iCalendar files that they refer to.
func (b *declaredSchedulesBuilder) add(f *schedfile.File, err error, ics icsFileImportFunc) {
	if err != nil {
		b.errs = append(b.errs, err)
		return
	}

	set := b.set
	switch {
	case f.Owner == "":
	case b.owner.File != "" && f.Owner != set.Owner:
		b.errs = append(b.errs, &schedfile.Error{
			Pos: f.OwnerAt, Err: fmt.Errorf("owner %q differs from the owner %q set at %v; all schedule files must have the same owner: %w", f.Owner, set.Owner, b.owner, store.ErrConflict),
		})
	default:
		set.Owner, b.owner = f.Owner, f.OwnerAt
	}
	set.Generation = max(f.Generation, set.Generation)
	set.Prune, set.keepsRemoved = set.Prune || f.Prune, set.keepsRemoved || f.NoPrune
	set.Warnings = append(set.Warnings, f.Warnings...)

	for _, e := range f.Schedules {
		if at, duplicate := b.positions[e.ID]; duplicate {
			b.errs = append(b.errs, &schedfile.Error{
				Pos: e.At("id"), Err: fmt.Errorf("schedule %q: %w: first defined at %v", e.ID, store.ErrDuplicate, at),
			})
			continue
		}

		b.positions[e.ID] = e.At("id")
		d, err := b.cfg.buildEntry(e, ics)
		if err != nil {
			b.errs = append(b.errs, err)
			continue
		}
		if b.cfg.Authoritative {
			d.entrySum = b.cfg.entryDigest(e, d, ics)
		}
		set.Definitions = append(set.Definitions, d)
	}
}

// buildEntry builds the definition of a schedule file's entry, without modifying e.
func (c *Config) buildEntry(e *schedfile.Schedule, ics icsFileImportFunc) (*ScheduleDefinition, error) {
	entry := *e
	entry.Positions = maps.Clone(e.Positions)
	d, err := c.buildDefinition(&schedulePatch{Schedule: &entry, ics: ics})
	if err == nil {
		d.options = e.Options
		d.rebuild = func() (*ScheduleDefinition, error) { return c.buildEntry(e, ics) }
		d.legacy = func() (*ScheduleDefinition, error) { return c.withLegacyMerge().buildEntry(e, ics) }
	}
	return d, err
}

// An icsFileImportFunc imports an iCalendar file that a schedule refers to.
type icsFileImportFunc func(*schedfile.Exclusion) (ICSFile, error)

type icsImportResult struct {
	file ICSFile
	err  error
}

// resolveICS imports the iCalendar file that x refers to, caching by file and filter.
func (b *declaredSchedulesBuilder) resolveICS(x *schedfile.Exclusion) (ICSFile, error) {
	if x.Inline() {
		return inlineICS(x)
	}
	key := fmt.Sprintf("%q %q %q", x.ICS, x.Match, x.Skip)
	result, ok := b.ics[key]
	if !ok {
		dir := filepath.Dir(x.Pos.File)
		path := filepath.Join(dir, x.ICS)
		b.set.icsPaths = append(b.set.icsPaths, path)
		b.icsFingerprint.WriteString(settle.Stamp(path))
		result.file, result.err = readICS(dir, x)
		b.ics[key] = result
	}
	return result.file, result.err
}

// A fileList names the schedule files at a path.
type fileList struct {
	path     string
	names    []string // sorted
	misnamed []string // skipped only because their extension is not lowercase
}

// listFiles lists the schedule files in a directory, or path itself if it is not a
// readable directory.
func listFiles(path string) fileList {
	if path == "" {
		return fileList{}
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return fileList{path: path, names: []string{path}}
	}

	var names, misnamed []string
	extensions := []string{".yaml", ".yml", ".json"}
	for _, e := range entries {
		switch name, ext := e.Name(), filepath.Ext(e.Name()); {
		case strings.HasPrefix(name, "._"), strings.HasPrefix(name, ".#"):
		// Skip macOS metadata and Emacs locks. Other dotfiles may declare schedules.
		case slices.Contains(extensions, ext):
			names = append(names, filepath.Join(path, name))
		case slices.Contains(extensions, strings.ToLower(ext)):
			misnamed = append(misnamed, filepath.Join(path, name))
		}
	}
	return fileList{path, names, misnamed}
}

// fingerprint returns a string for detecting edits of the files without reading them.
func (l fileList) fingerprint() string { return fingerprint(nil, slices.Concat(l.names, l.misnamed)) }

// fingerprint returns a string that changes with what sources return and with the files at paths.
func fingerprint(sources []*cachedScheduleFile, paths []string) string {
	var b strings.Builder
	for _, source := range sources {
		fmt.Fprintln(&b, source.changes)
	}
	for _, path := range paths {
		b.WriteString(settle.Stamp(path))
	}
	return b.String()
}
