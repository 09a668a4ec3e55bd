package store

import (
	"bytes"
	"slices"

	"github.com/tinylib/msgp/msgp"
)

// A [Spec] includes the tenant, so with a tenant per customer hardly two runs share one, and it
// is ten times as large as a [packedRun]. Such a run is packed with its tenant's name and a
// template: its spec with an empty name. Each read then allocates a spec.

// cutTenant returns the parts of s's encoding around the tenant's name. ok is false if there
// is no name, or if [Spec.withTenant] would not restore the same bytes.
func (s *Spec) cutTenant() (before, after []byte, ok bool) {
	var buf [64]byte
	value := seekField(s.raw, "n")
	after, ok = bytes.CutPrefix(value, msgp.AppendString(buf[:0], s.Tenant))
	return s.raw[:len(s.raw)-len(value)], after, ok
}

// withTenant returns a copy of s for another tenant. [Spec.cutTenant] must succeed for s.
func (s *Spec) withTenant(tenant string) *Spec {
	before, after, _ := s.cutTenant()
	raw := append(make([]byte, 0, len(before)+msgp.StringPrefixSize+len(tenant)+len(after)), before...)

	clone := *s
	clone.Tenant, clone.raw = tenant, append(msgp.AppendString(raw, tenant), after...)
	return &clone
}

// templateOf returns the template for a spec, preferably one that p has, or nil if it cannot have one.
func (p *packedRunPage) templateOf(spec *Spec) *Spec {
	before, after, ok := spec.cutTenant()
	if !ok {
		return nil
	}
	var buf [256]byte
	raw := append(msgp.AppendString(append(buf[:0], before...), ""), after...)
	if i := slices.IndexFunc(p.specs, func(s *Spec) bool { return bytes.Equal(s.raw, raw) }); i >= 0 {
		return p.specs[i]
	}
	return spec.withTenant("")
}
