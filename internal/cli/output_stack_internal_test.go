package cli

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDetails_PrintsStackOnSeparateLines(t *testing.T) {
	got := details("panicked")([]byte(`{"error":"panic: x\n\nmain.f(...)\n\tmain.go:1","panicked":true}`))
	want := [][]string{{"error:", "panic: x"}, {"", "main.f(...)"}, {"", "    main.go:1"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("rows (-want +got):\n%s", diff)
	}
}
