package schedfile_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// schemaFile must not move: editors load it by its repository URL.
const schemaFile = "../../schedfile/schedules.schema.json"

// With -update, this test regenerates the schema's run options from
// [runspec.Fields]. The rest of the schema is maintained manually.
func TestSchema_MatchesRunOptions(t *testing.T) {
	type object = map[string]any
	data, err := os.ReadFile(schemaFile)
	if err != nil {
		t.Fatal(err)
	}
	var schema object
	if err := json.Unmarshal(data, &schema); err != nil {
		t.Fatal(err)
	}

	properties := func(def string) object { return schema["$defs"].(object)[def].(object)["properties"].(object) }
	for _, f := range runspec.Fields {
		properties("schedule")[f.Name] = f.Schema()
		properties("step")[f.Name] = object{"$ref": "#/$defs/schedule/properties/" + f.Name}
	}

	if data, err = json.MarshalIndent(schema, "", "\t"); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, schemaFile, string(data)+"\n")
}
