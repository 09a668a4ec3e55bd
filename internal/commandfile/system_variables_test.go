package commandfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/worker/exec"
)

func TestAddSystemVariables_ReadsFilesAsCronDoes(t *testing.T) {
	environment, locale := filepath.Join(t.TempDir(), "environment"), filepath.Join(t.TempDir(), "locale")
	for path, text := range map[string]string{
		environment: "# comment\nPATH=/other\nLANG=C\nexport http_proxy='http://proxy' # office\nA=$B\nOWN=system\nKEY=system\nESCAPEMENT_URL=x\nnonsense\n",
		locale:      "LANG=\"de_DE.UTF-8\"\r\nEMPTY=",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	p := exec.Program{Env: map[string]string{"OWN": ""}, Secrets: (&converter{Command: &Command{Secrets: map[Text]Secret{"KEY": {Value: "x"}}}}).secrets()}
	addSystemVariables(&p, environment, environment+".missing", locale)
	want := map[string]string{"LANG": "de_DE.UTF-8", "http_proxy": "http://proxy", "A": "$B", "OWN": "", "EMPTY": ""}
	if diff := cmp.Diff(want, p.Env); diff != "" {
		t.Error(diff)
	}
}
