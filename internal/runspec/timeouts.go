package runspec

import "github.com/escapement-go/scheduler/store"

// HasTimeout reports whether spec sets any of its timeouts. An explicit [store.NoTimeout] counts.
func HasTimeout(spec *store.Spec) bool {
	return spec.Timeout != 0 || spec.HeartbeatTimeout != 0 || spec.EndAfter != 0
}
