package commandfile

import (
	"errors"
	"fmt"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/edition"
)

// An Edition is the edition that a file names, or 0.
type Edition edition.Edition

// UnmarshalYAML implements [yaml.Unmarshaler].
func (e *Edition) UnmarshalYAML(n *yaml.Node) error {
	year, _ := strconv.Atoi(n.Value) // 0 is no edition's year
	parsed, err := edition.Parse(year)
	if err != nil {
		return fmt.Errorf("line %d: edition must be one of %v, got %.64q", n.Line, edition.Known(), n.Value)
	}
	*e = Edition(parsed)
	return nil
}

// CheckEdition returns an error for each command that is invalid under the file's edition or the
// process's edition.
func (f *File) CheckEdition(process edition.Edition) error {
	if !process.Has(edition.RequiredTimeouts) && !edition.Edition(f.Edition).Has(edition.RequiredTimeouts) {
		return nil
	}
	var errs []error
	for i := range f.Commands {
		if c := &f.Commands[i]; !c.hasTimeout && c.HTTP == nil { // a request has a default timeout
			errs = append(errs, fmt.Errorf(`line %d: task %q has no timeout, so hung runs could fill every slot: add a field such as "timeout: 1h", or "timeout: none" for no limit`, c.line, c.Task))
		}
	}
	return errors.Join(errs...)
}
