package load

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// The Python package is tested with the same machines. In their files, {n} counts seconds.
func TestMachine_ScoresWhatTheProcessCanUse(t *testing.T) {
	data, err := os.ReadFile("testdata/machines.json")
	if err != nil {
		t.Fatal(err)
	}
	var machines map[string]struct {
		Cause string
		Files map[string]string
	}
	if err := json.Unmarshal(data, &machines); err != nil {
		t.Fatal(err)
	}

	for name, machine := range machines {
		root := make(fstest.MapFS)
		var sampler *machineSampler
		var got Report
		for n := 1; n <= 30; n++ {
			for file, text := range machine.Files {
				root[file] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "{n}", strconv.Itoa(n)))}
			}
			if sampler == nil {
				sampler = newMachineSampler(root)
			}
			got = Report{Score: 100}
			sampler.score(&got, time.Unix(int64(n), 0))
			if n <= 3 && got.Cause == CPU {
				t.Errorf("%s: a short burst lowered the score to %d", name, got.Score)
			}
		}
		if got.Cause != machine.Cause || got.Cause != "" && got.Score != 10 {
			t.Errorf("%s: got %+v, want the lowest score for cause %q", name, got, machine.Cause)
		}
	}
}
