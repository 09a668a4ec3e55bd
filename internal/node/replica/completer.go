package replica

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A Completer applies [runspec.Inherit] to encoded specs. A caller usually shares the task's definition,
// so it inherits nothing. The Completer remembers the latest such spec of each task, and does not
// decode it again for every tenant.
//
// The zero value is ready to use. It is safe for concurrent use.
type Completer struct {
	complete sync.Map // task name to *completeSpec
}

// A completeSpec describes encoded specs that inherit nothing from the defaults.
type completeSpec struct {
	defaults  *store.TaskDefaults // immutable, so a change replaces the pointer
	set       store.ByName
	hasTenant bool
	rest      []byte // see [runspec.CutTenant]
}

// Complete returns the encoded spec raw with the options that it inherits from d, except for
// the key, and reports whether that changed it. The caller must not modify d afterwards.
func (c *Completer) Complete(raw []byte, set store.ByName, d *store.TaskDefaults) (completed []byte, changed bool, err error) {
	var buf [256]byte
	rest, tenant, err := runspec.CutTenant(buf[:0], raw)
	if err != nil {
		return nil, false, invalidSpec(err)
	}
	hasTenant := len(tenant) > 0
	entry, _ := c.complete.Load(d.Task)
	if known, ok := entry.(*completeSpec); ok && known.defaults == d && known.set == set && known.hasTenant == hasTenant && bytes.Equal(known.rest, rest) {
		return raw, false, nil
	}

	own, err := new(store.Specs).Intern(raw)
	if err != nil {
		return nil, false, invalidSpec(err)
	}
	spec, err := runspec.Inherit(own, set, d)
	if err != nil {
		return nil, false, fmt.Errorf("defaults of task %q: %w", d.Task, err)
	}
	spec.Key = own.Key // runs with different keys share a spec
	if completed = spec.Encode(); !bytes.Equal(completed, raw) {
		return completed, true, nil
	}

	c.complete.Store(d.Task, &completeSpec{d, set, hasTenant, append([]byte(nil), rest...)})
	return raw, false, nil
}

func invalidSpec(err error) error { return fmt.Errorf("run options: %v: %w", err, store.ErrInvalid) }
