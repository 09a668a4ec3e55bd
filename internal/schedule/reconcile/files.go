package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A DeclarationSet holds the schedules that one owner declares in code or in files.
type DeclarationSet struct {
	Owner       string // "" for an unnamed application
	Generation  uint64
	Prune       bool
	Definitions []*Definition

	icsPaths       []string // referenced iCalendar files
	icsFingerprint string   // taken before they were read
}

// InCode returns the schedules declared by options.
func (c *Config) InCode() *DeclarationSet {
	return &DeclarationSet{Owner: c.App, Generation: c.Generation, Prune: c.Prune, Definitions: c.Schedules}
}

// ReadFiles parses the schedule files at path and the sources' latest contents,
// without consulting the state. It joins all errors, each with its position.
func (c *Config) ReadFiles(path string, sources ...*cachedSource) (*DeclarationSet, error) {
	r := &setBuilder{cfg: c, set: &DeclarationSet{Owner: c.App, Generation: c.Generation}, positions: make(map[string]schedfile.Pos)}
	names := scheduleFiles(path)
	if path != "" && len(names) == 0 { // the volume may not be mounted or populated yet
		r.errs = append(r.errs, fmt.Errorf("directory %s has no schedule files: %w", path, store.ErrInvalid))
	}
	for _, name := range names {
		f, err := readFile(name)
		r.add(f, err, r.set.readICS)
	}
	for _, v := range sources {
		if v.changes > 0 {
			f, err := schedfile.Parse(v.Name, v.data)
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
	return set, errors.Join(r.errs...)
}

// A setBuilder merges schedule files into one DeclarationSet.
type setBuilder struct {
	cfg       *Config
	set       *DeclarationSet
	owner     schedfile.Pos            // where the owner is set
	positions map[string]schedfile.Pos // by schedule ID
	errs      []error
}

// add merges a file or records its error. ics resolves its iCalendar references.
func (r *setBuilder) add(f *schedfile.File, err error, ics func(*schedfile.Except) ([]byte, error)) {
	if err != nil {
		r.errs = append(r.errs, err)
		return
	}

	set := r.set
	switch {
	case f.Owner == "":
	case r.owner.File != "" && f.Owner != set.Owner:
		r.errs = append(r.errs, &schedfile.Error{
			Pos: f.OwnerAt, Err: fmt.Errorf("owner %q differs from %q at %v: %w", f.Owner, set.Owner, r.owner, store.ErrConflict),
		})
	default:
		set.Owner, r.owner = f.Owner, f.OwnerAt
	}
	set.Generation = max(f.Generation, set.Generation)
	set.Prune = set.Prune || f.Prune

	for _, e := range f.Schedules {
		if at, duplicate := r.positions[e.ID]; duplicate {
			r.errs = append(r.errs, &schedfile.Error{
				Pos: e.At("id"), Err: fmt.Errorf("schedule %q: %w: first defined at %v", e.ID, store.ErrDuplicate, at),
			})
			continue
		}

		r.positions[e.ID] = e.At("id")
		d, err := r.cfg.define(&schedulePatch{Schedule: e, ics: ics})
		if err != nil {
			r.errs = append(r.errs, err)
			continue
		}
		set.Definitions = append(set.Definitions, d)
	}
}

// readICS resolves an iCalendar reference. The path is confined to the schedule
// file's directory, so that schedule authors cannot read arbitrary files.
func (s *DeclarationSet) readICS(x *schedfile.Except) ([]byte, error) {
	if x.Inline() {
		return []byte(x.ICS), nil
	}
	dir := filepath.Dir(x.Pos.File)
	path := filepath.Join(dir, x.ICS)
	s.icsPaths = append(s.icsPaths, path)
	s.icsFingerprint += fileFingerprint(path)
	return schedfile.ReadWithin(dir, x.ICS, trigger.MaxICS)
}

// inlineICS accepts only inline data, so that API callers cannot read local files.
func inlineICS(x *schedfile.Except) ([]byte, error) {
	if !x.Inline() {
		return nil, fmt.Errorf("ics %.64q must be inline iCalendar data: %w", x.ICS, store.ErrInvalid)
	}
	return []byte(x.ICS), nil
}

func readFile(name string) (*schedfile.File, error) {
	data, err := schedfile.Read(name, schedfile.MaxBytes)
	if err != nil {
		return nil, err
	}
	return schedfile.Parse(name, data)
}

// scheduleFiles lists the schedule files in a directory in sorted order, or returns
// path itself if it is not a readable directory.
func scheduleFiles(path string) []string {
	if path == "" {
		return nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return []string{path}
	}
	var names []string
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); ext == ".yaml" || ext == ".yml" || ext == ".json" {
			names = append(names, filepath.Join(path, e.Name()))
		}
	}
	return names
}

// fingerprint returns a string that changes when a schedule file, a source or a
// referenced file does.
func fingerprint(path string, sources []*cachedSource, named []string) string {
	var b strings.Builder
	for _, v := range sources {
		fmt.Fprintln(&b, v.changes)
	}
	for _, name := range slices.Concat(scheduleFiles(path), named) {
		b.WriteString(fileFingerprint(name))
	}
	return b.String()
}

// fileFingerprint identifies a file's version without reading it. It includes the
// symlink target, which can change while the size and modification time do not.
func fileFingerprint(name string) string {
	target, err := filepath.EvalSymlinks(name)
	if err == nil {
		var info os.FileInfo
		if info, err = os.Stat(target); err == nil {
			return fmt.Sprintln(name, target, info.Size(), info.ModTime().UnixNano())
		}
	}
	return fmt.Sprintln(name, err)
}
