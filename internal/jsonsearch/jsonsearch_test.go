package jsonsearch_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/escapement-go/scheduler/internal/jsonsearch"
)

func quote(text string) []byte {
	quoted, _ := json.Marshal(text)
	return quoted[1 : len(quoted)-1]
}

func TestContains_MatchesEverySpelling(t *testing.T) {
	for name, c := range map[string]struct {
		data, text string
		want       bool
	}{
		"plain":               {`{"name":"Müller"}`, "Müller", true},
		"Python":              {`{"name": "M\u00fcller"}`, "Müller", true},
		"with its field":      {`{"name":"M\u00fcller & Co"}`, `"name":"Müller & Co"`, true},
		"Chinese":             {`"\u4e0a\u6d77"`, "上海", true},
		"surrogate pair":      {`"\ud83d\ude80"`, "🚀", true},
		"PHP":                 {`"a\/b"`, "a/b", true},
		".NET":                {`"\u002B49 \u003Cb\u003E \u0022x\u0022"`, `+49 <b> "x"`, true},
		"quotes without HTML": {`"\"M\u00fcller\" & Co"`, `"Müller" & Co`, true},
		"typed escape":        {`"M\u00fcller"`, `M\u00fcller`, true},
		"long":                {`"` + strings.Repeat(`\u00e4`, 1000) + `\u00fc"`, "äü", true},
		"after a backslash":   {`"C:\\\u00fcber"`, `C:\über`, true},
		"another letter":      {`"M\u00f6ller"`, "Müller", false},
		"quote":               {`{"size":"12\" vinyl"}`, `"size":"12"`, false},
		"numbered quote":      {`{"size":"12\u0022 vinyl"}`, `"size":"12"`, false},
		"backslash":           {`"C:\\u00fcber"`, "über", false},
		"numbered backslash":  {`"C:\u005cu00fcber"`, "über", false},
		"no new escapes":      {`"\u00fc & x"`, "0026", false},
		"malformed":           {`\ud83d \uzzzz \ud83d\u00 \`, "\uFFFD", false},
	} {
		if got := jsonsearch.Contains([]byte(c.data), c.text, quote(c.text)); got != c.want {
			t.Errorf("%s: Contains(%.60s, %s) = %v, want %v", name, c.data, c.text, got, c.want)
		}
	}
}

// A payload in which every character is escaped matches the payload that Go writes.
func FuzzContains_RespellsLikeGo(f *testing.F) {
	f.Add("Müller 上海 🚀 \"\\/<>&\b\f\n\r\t\x00\x1f\x7f\u2028\u2029")
	f.Fuzz(func(t *testing.T, value string) {
		var escaped []byte
		for _, unit := range utf16.Encode([]rune(value)) {
			escaped = fmt.Appendf(escaped, `\u%04X`, unit)
		}
		if want := string(quote(string([]rune(value)))); !jsonsearch.Contains(escaped, want, nil) {
			t.Errorf("%s does not match %s", escaped, want)
		}
	})
}

func BenchmarkContains(b *testing.B) {
	for name, word := range map[string]string{"plain": "Miller", "escaped": `M\u00fcller`} {
		data := []byte(strings.Repeat(`{"name":"`+word+`","city":"Berlin","order":4711},`, 8))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				jsonsearch.Contains(data, "Meier", []byte("Meier"))
			}
		})
	}
}
