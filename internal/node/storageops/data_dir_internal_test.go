package storageops

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/disk"
)

func TestOwnerHint_NamesOwnerAndRemedy(t *testing.T) {
	own, foreign := t.TempDir(), "/"
	if os.Geteuid() == 0 {
		foreign = t.TempDir()
		_ = os.Chown(foreign, 1234, 1234) // checked below
	}
	if owner, known := disk.Owner(foreign); !known || owner == os.Geteuid() {
		t.Skip("needs a directory that another user owns")
	}

	for dir, want := range map[string]bool{own: false, foreign: true} {
		if err := withOwnerHint(fs.ErrPermission, dir); strings.Contains(err.Error(), "chown -R") != want {
			t.Errorf("%s: got %v, want a hint: %v", dir, err, want)
		}
	}
}
