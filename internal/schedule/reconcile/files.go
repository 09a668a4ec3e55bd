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
type Set struct {
	Owner       string // "" for an unnamed application
	Generation  uint64
	Prune       bool
	Definitions []*Definition

	names []string // referenced iCalendar files
	looks string   // taken before they were read
}

// InCode returns the schedules declared by options.
func (c *Config) InCode() *Set {
	return &Set{Owner: c.App, Generation: c.Generation, Prune: c.Prune, Definitions: c.Schedules}
}

// ReadFiles parses the schedule files at path and the sources' latest contents,
// without consulting the state. It joins all errors, each with its position.
func (c *Config) ReadFiles(path string, sources ...*voice) (*Set, error) {
	r := &reading{cfg: c, set: &Set{Owner: c.App, Generation: c.Generation}, places: make(map[string]schedfile.Pos)}
	names := scheduleFiles(path)
	if path != "" && len(names) == 0 { // the volume may not be mounted or populated yet
		r.faults = append(r.faults, fmt.Errorf("folder %s has no schedule files: %w", path, store.ErrInvalid))
	}
	for _, name := range names {
		f, err := readFile(name)
		r.add(f, err, r.set.readICS)
	}
	for _, v := range sources {
		if v.changes > 0 {
			f, err := schedfile.Parse(v.Name, v.said)
			r.add(f, err, writtenICS)
		}
	}

	// Any file may set the owner, so assign it last.
	set := r.set
	set.Owner = cmp.Or(set.Owner, "schedule file")
	for _, d := range set.Definitions {
		d.Schedule.App, d.Schedule.Gen = set.Owner, set.Generation
		d.Author = fmt.Sprintf("%s/%d", set.Owner, set.Generation)
	}
	return set, errors.Join(r.faults...)
}

// A setBuilder merges schedule files into one DeclarationSet.
type reading struct {
	cfg    *Config
	set    *Set
	owner  schedfile.Pos            // where the owner is set
	places map[string]schedfile.Pos // by schedule ID
	faults []error
}

// add merges a file or records its error. ics resolves its iCalendar references.
func (r *reading) add(f *schedfile.File, err error, ics func(*schedfile.Except) ([]byte, error)) {
	if err != nil {
		r.faults = append(r.faults, err)
		return
	}

	set := r.set
	switch {
	case f.Owner == "":
	case r.owner.File != "" && f.Owner != set.Owner:
		r.faults = append(r.faults, &schedfile.Error{
			Pos: f.OwnerAt, Err: fmt.Errorf("owner %q: it is %q in %v: %w", f.Owner, set.Owner, r.owner, store.ErrConflict),
		})
	default:
		set.Owner, r.owner = f.Owner, f.OwnerAt
	}
	set.Generation = max(f.Generation, set.Generation)
	set.Prune = set.Prune || f.Prune

	for _, e := range f.Schedules {
		if at, twice := r.places[e.ID]; twice {
			r.faults = append(r.faults, &schedfile.Error{
				Pos: e.At("id"), Err: fmt.Errorf("schedule %q: %w: it is in %v already", e.ID, store.ErrDuplicate, at),
			})
			continue
		}

		r.places[e.ID] = e.At("id")
		d, err := r.cfg.define(&entry{Schedule: e, ics: ics})
		if err != nil {
			r.faults = append(r.faults, err)
			continue
		}
		set.Definitions = append(set.Definitions, d)
	}
}

// readICS resolves an iCalendar reference. The path is confined to the schedule
// file's directory, so that schedule authors cannot read arbitrary files.
func (s *Set) readICS(x *schedfile.Except) ([]byte, error) {
	if x.Inline() {
		return []byte(x.ICS), nil
	}
	folder := filepath.Dir(x.Pos.File)
	path := filepath.Join(folder, x.ICS)
	s.names = append(s.names, path)
	s.looks += look(path)
	return schedfile.ReadWithin(folder, x.ICS, trigger.MaxICS)
}

// inlineICS accepts only inline data, so that API callers cannot read local files.
func writtenICS(x *schedfile.Except) ([]byte, error) {
	if !x.Inline() {
		return nil, fmt.Errorf("ics %.64q is not the text of an iCalendar file: %w", x.ICS, store.ErrInvalid)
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
func footprint(path string, sources []*voice, named []string) string {
	var b strings.Builder
	for _, v := range sources {
		fmt.Fprintln(&b, v.changes)
	}
	for _, name := range slices.Concat(scheduleFiles(path), named) {
		b.WriteString(look(name))
	}
	return b.String()
}

// fileFingerprint identifies a file's version without reading it. It includes the
// symlink target, which can change while the size and modification time do not.
func look(name string) string {
	target, err := filepath.EvalSymlinks(name)
	if err == nil {
		var info os.FileInfo
		if info, err = os.Stat(target); err == nil {
			return fmt.Sprintln(name, target, info.Size(), info.ModTime().UnixNano())
		}
	}
	return fmt.Sprintln(name, err)
}
