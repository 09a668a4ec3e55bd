package dispatch

import (
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A specDecoder decodes the options of runs that are not committed yet. It caches them without
// their tenant, so its size does not depend on the number of tenants, and it keeps no name.
type specDecoder struct{ templates store.Specs }

// decode returns the immutable spec that raw encodes.
func (d *specDecoder) decode(raw []byte) (*store.Spec, error) {
	var buf [256]byte
	rest, tenant, err := runspec.CutTenant(buf[:0], raw)
	if err != nil {
		return nil, err
	}
	spec, err := d.templates.Intern(rest)
	if err != nil || len(tenant) == 0 {
		return spec, err
	}

	spec = spec.Copy()
	spec.Tenant = string(tenant)
	return spec, nil
}
