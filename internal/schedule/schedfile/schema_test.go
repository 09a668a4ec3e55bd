package schedfile_test

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// schemaFile must not move: editors load it by its repository URL.
const schemaFile = "../../schedfile/schedules.schema.json"

// With -update, this test regenerates the schema's run options from
// [runspec.Fields], and lets optional fields be null. The rest is maintained manually.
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

	allowNulls(schema)

	if data, err = json.MarshalIndent(schema, "", "\t"); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, schemaFile, string(data)+"\n")
}

// allowNulls makes the optional properties of all nested schemas nullable.
func allowNulls(node any) {
	switch node := node.(type) {
	case []any:
		for _, child := range node {
			allowNulls(child)
		}
	case map[string]any:
		properties, _ := node["properties"].(map[string]any)
		required, _ := node["required"].([]any)
		for name, property := range properties {
			if name != "schedules" && !slices.Contains(required, any(name)) {
				addAlternative(property.(map[string]any), "type", "null")
				addAlternative(property.(map[string]any), "enum", nil)
			}
		}
		for _, child := range node {
			allowNulls(child)
		}
	}
}

// addAlternative adds a value to a schema's keyword, if it has that keyword.
func addAlternative(schema map[string]any, keyword string, value any) {
	var list []any
	switch old := schema[keyword].(type) {
	case nil:
		return
	case []any:
		list = old
	case []string:
		for _, item := range old {
			list = append(list, item)
		}
	default:
		list = []any{old}
	}
	if !slices.Contains(list, value) {
		schema[keyword] = append(list, value)
	}
}
