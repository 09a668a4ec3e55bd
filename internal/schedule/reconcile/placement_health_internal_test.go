package reconcile

import (
	"testing"
	"time"
)

func TestPlacementScan_RepeatsOnlyAfterAChange(t *testing.T) {
	last := &placementScan{key: "eu,us", edits: 1, cursor: followerCursor{read: 10 * rescanRate}}
	for name, c := range map[string]struct {
		next placementScan
		want bool
	}{
		"nothing changed":  {placementScan{key: "eu,us", edits: 1, began: int64(time.Hour)}, false},
		"an edit, at once": {placementScan{key: "eu,us", edits: 2, began: int64(time.Second)}, false},
		"an edit, later":   {placementScan{key: "eu,us", edits: 2, began: int64(time.Minute)}, true},
		"a region left":    {placementScan{key: "us", edits: 1}, true},
	} {
		if got := c.next.outdates(last); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
