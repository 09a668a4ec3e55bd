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

// A Set are the schedules that one owner declares in one place: in code or in files.
type Set struct {
	Owner       string // "" is an application without a name
	Generation  uint64
	Prune       bool
	Definitions []*Definition

	names []string // of the files that schedule files name
	looks string   // of these, before they were read
}

// InCode returns what the options declare.
func (c *Config) InCode() *Set {
	return &Set{Owner: c.App, Generation: c.Generation, Prune: c.Prune, Definitions: c.Schedules}
}

// ReadFiles reads the files of a path, and what sources have said as if it were in files too. The error joins all that is wrong with them, whatever is
// known, each with its place.
func (c *Config) ReadFiles(path string, sources ...*voice) (*Set, error) {
	r := &reading{cfg: c, set: &Set{Owner: c.App, Generation: c.Generation}, places: make(map[string]schedfile.Pos)}
	names := scheduleFiles(path)
	if path != "" && len(names) == 0 { // it may not be mounted, or its files are about to be written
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

	// Only now it is known who the owner is: any of the files may say so.
	set := r.set
	set.Owner = cmp.Or(set.Owner, "schedule file")
	for _, d := range set.Definitions {
		d.Schedule.App, d.Schedule.Gen = set.Owner, set.Generation
		d.Author = fmt.Sprintf("%s/%d", set.Owner, set.Generation)
	}
	return set, errors.Join(r.faults...)
}

// A reading makes one set of several files.
type reading struct {
	cfg    *Config
	set    *Set
	owner  schedfile.Pos            // where the owner is named
	places map[string]schedfile.Pos // of schedules, by ID
	faults []error
}

// add adds a file, or why it could not be read. ics reads the iCalendar files that it names.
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

// readICS reads an iCalendar file that an entry names. Its path begins at the folder of the entry's file and does not lead
// out of it: who may write schedules must not read what the process may.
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

// writtenICS returns an iCalendar file that is written out. Who may change schedules from elsewhere must not read the files of this machine.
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

// scheduleFiles returns the files of a path, sorted: itself, or what is in it.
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

// footprint changes with the files of a path, with the others that are named, and with what sources say.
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

// look returns what a file looks like without reading it. A symbolic link may be swapped for another one while time and size
// are the same, so its target counts too.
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
