package schedfile

import (
	"bytes"
	"encoding/json"
	"testing"
)

func FuzzParseJSON_MatchesStandardLibrary(f *testing.F) {
	for _, seed := range []string{
		`1`, ` null `, `""`, `[]`, "{ \"a\" :\r\n[1.50,-2e3,true,false,null,{},[ ]]\t}",
		`{"a\\":"\"]},","\u00e9\ud83d":"\/"}`, "\"\xffé\"", `{"a":1,"a":2}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var value any
		dec := json.NewDecoder(bytes.NewReader(data))
		dec.UseNumber()
		if !json.Valid(data) || dec.Decode(&value) != nil {
			return
		}

		p := &parser{verbatimNumbers: true}
		root, err := p.parseJSON(data, true)
		if err != nil {
			return // too deep
		}
		want, _ := json.Marshal(value)
		if got := p.encodePayload(root); !bytes.Equal(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
