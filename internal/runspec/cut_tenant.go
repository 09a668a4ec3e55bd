package runspec

import "github.com/tinylib/msgp/msgp"

// Keys in an encoded store.Spec.
const (
	tenantField   = "n"
	embeddedField = "raw" // an earlier encoding, which releases before 0.9.0 may include
)

// CutTenant appends the encoded spec raw to b without any copy of its tenant, and returns the tenant.
func CutTenant(b, raw []byte) (_, tenant []byte, err error) {
	fields, rest, err := msgp.ReadMapHeaderBytes(raw)
	for ; fields > 0 && err == nil; fields-- {
		var key, value []byte
		if key, value, err = msgp.ReadMapKeyZC(rest); err != nil {
			break
		}

		before := raw[:len(raw)-len(value)]
		switch string(key) {
		case tenantField:
			tenant, rest, err = msgp.ReadStringZC(value)
			b, raw = msgp.AppendString(append(b, before...), ""), rest
		case embeddedField:
			_, rest, err = msgp.ReadBytesZC(value)
			b, raw = msgp.AppendBytes(append(b, before...), nil), rest
		default:
			rest, err = msgp.Skip(value)
		}
	}
	return append(b, raw...), tenant, err
}
