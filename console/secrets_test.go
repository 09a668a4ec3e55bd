package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/secret"
)

func TestSecretNames_AgreeEverywhere(t *testing.T) {
	for names, want := range map[string]bool{
		"db_pass DB_PASS dbPass private_key passphrase access_key signingKey cookie pwd MYSQL_PWD X-Api-Key TOKEN_2 credentials": true,
		"bypass passenger tests_passed keyboard author cpu_upward":                                                               false,
	} {
		for name := range strings.FieldsSeq(names) {
			for place, got := range map[string]bool{
				"field":    !strings.Contains(console.MaskJSON(fmt.Sprintf(`{%q: "opensesame"}`, name)), "opensesame"),
				"text":     !strings.Contains(console.MaskText(name+"=opensesame"), "opensesame"),
				"command":  !strings.Contains(commandfile.Mask("load --"+name+"=opensesame"), "opensesame"),
				"variable": commandfile.IsSecret(name, "opensesame"),
				"log":      secret.IsCredential(name, "opensesame"),
			} {
				if got != want {
					t.Errorf("%s in a %s: got masked %t, want %t", name, place, got, want)
				}
			}
		}
	}
}

func TestSecretNames_KeepOrdinaryData(t *testing.T) {
	const text, input = "--- PASS: load, PWD=/srv, duplicate key: 7, max_tokens=5", `{"hash_key":"a","idempotency_key":"b","first_pass":1}`
	if got := console.MaskText(text) + console.MaskJSON(input); got != text+input {
		t.Errorf("got %s", got)
	}
}
