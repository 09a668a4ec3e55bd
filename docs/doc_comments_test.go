package docs_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

const sourceURL = "https://github.com/escapement-go/scheduler/blob/main/"

var (
	docComment    = regexp.MustCompile(`(?m)(^//.*\n)+\w`)
	pageReference = regexp.MustCompile(`docs/[a-z/-]+\.md`)
)

// A reader of the package documentation has no checkout in which to find a path.
func TestLongDocComments_LinkToManual(t *testing.T) {
	root, links := os.DirFS(".."), 0
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (d.Name()[0] == '.' || d.Name() == "testdata"):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}

		source, err := fs.ReadFile(root, name)
		if !pageReference.Match(source) {
			return err
		}
		for _, comment := range docComment.FindAllString(string(source), -1) {
			for _, page := range pageReference.FindAllString(comment, -1) {
				links++
				if _, err := fs.Stat(root, page); err != nil {
					t.Errorf("%s: %v", name, err)
				} else if !strings.Contains(comment, sourceURL+page) {
					t.Errorf("%s: link %s to %s", name, page, sourceURL+page)
				}
			}
		}
		return nil
	})
	if err != nil || links == 0 {
		t.Fatalf("found %d links: %v", links, err)
	}
}
