package main

import (
	"encoding/json"
	"testing"
)

func TestSchema_ConvertsToTypeScript(t *testing.T) {
	for _, tc := range []struct{ schema, want string }{
		{`{}`, "unknown"},
		{`{"$ref": "#/components/schemas/Fields/properties/queue"}`, "Fields['queue']"},
		{`{"enum": ["low", "high"]}`, `"low" | "high"`},
		{`{"type": ["integer", "string"]}`, "number | string"},
		{`{"type": "array", "items": {"oneOf": [{"type": "string"}, {"$ref": "#/components/schemas/Run"}]}}`, "Array<string | Run>"},
		{`{"type": "object"}`, "Record<string, unknown>"},
		{`{"type": "object", "additionalProperties": {"type": "integer"}}`, "Record<string, number>"},
		{
			`{"type": "object", "additionalProperties": false, "required": ["id"], "properties": {"ok": {"type": "boolean"}, "id": {"type": "string"}}}`,
			"{\n  id: string;\n  ok?: boolean;\n}",
		},
	} {
		var s jsonSchema
		if err := json.Unmarshal([]byte(tc.schema), &s); err != nil {
			t.Fatal(err)
		}
		if got := s.typeScript(""); got != tc.want {
			t.Errorf("typeScript(%s) = %q, want %q", tc.schema, got, tc.want)
		}
	}
}
