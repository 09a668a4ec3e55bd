// Package version identifies the release that this source tree belongs to.
package version

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Release is the number of this release. It is a constant because Go's build information
// has no number in a checkout, or for a commit without a tag.
const Release = "0.11.0"

const module = "github.com/escapement-go/scheduler"

// stamp replaces the recorded version. scripts/dist.sh sets it through the linker.
var stamp string

// Of returns the version of a program's main module. A version that Go has recorded is
// returned unchanged, so that scripts can pass it to "go install". Without one,
// Escapement's own commands report the release, and applications "(devel)".
func Of(main debug.Module) string {
	main.Version = cmp.Or(stamp, main.Version)
	switch {
	case main.Version != "" && main.Version != "(devel)":
		return main.Version
	case strings.HasPrefix(main.Path+"/", module+"/"):
		return "v" + Release + "+devel"
	default:
		return "(devel)"
	}
}
