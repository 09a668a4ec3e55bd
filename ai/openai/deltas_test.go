package openai_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestChat_AssemblesStreamedCalls(t *testing.T) {
	part := func(index int, id, name, arguments string) string {
		return fmt.Sprintf(`{"tool_calls":[{"index":%d,"id":%q,"function":{"name":%q,"arguments":%q}}]}`, index, id, name, arguments)
	}
	const tool, head, a, b = "get_run", `{"id":`, `"a"}`, `"b"}`
	numbered := func(first, second int) []string {
		return []string{part(first, "x", tool, ""), part(first, "", "", head+a), part(second, "y", tool, head), part(second, "", "", b)}
	}
	for name, deltas := range map[string][]string{
		"from 0":        numbered(0, 1),
		"from 1":        numbered(1, 2),
		"from -1":       numbered(-1, 0),
		"with gaps":     numbered(2, 7),
		"one index":     numbered(0, 0),
		"only heads":    {part(1, "x", tool, ""), part(0, "", "", head+a), part(2, "y", tool, head+b)},
		"only tails":    {part(0, "x", tool, ""), part(0, "", "", head+a), part(0, "y", tool, ""), part(1, "", "", head), part(1, "", "", b)},
		"late name":     {part(0, "x", tool, head+a), part(1, "", "", head+b), part(1, "y", tool, "")},
		"no IDs":        {part(0, "", tool, head+a), part(0, "", tool, head+b)},
		"interleaved":   {part(1, "x", tool, head), part(2, "y", tool, head), part(1, "x", tool, a), part(2, "y", tool, b)},
		"repeated name": {part(0, "", tool, head), part(0, "", tool, a), part(0, "", tool, ""), part(1, "", tool, head+b)},
	} {
		t.Run(name, func(t *testing.T) {
			model, requests := server(t, func(w http.ResponseWriter, _ request) { stream(w, deltas...) })
			reply, err := model.Chat(t.Context(), conversation(), nil)
			apitest.NoError(t, err)

			var got []string
			for _, c := range reply.Calls {
				got = append(got, c.Tool+string(c.Input))
			}
			apitest.WantLines(t, "calls", got, tool+head+a, tool+head+b)
			apitest.WantEqual(t, "requests", *requests, 1)
		})
	}
}

func TestChat_KeepsOnlyTextParts(t *testing.T) {
	for content, want := range map[string]string{
		`[{"type":"thinking","thinking":[{"type":"text","text":"Hm."}]},{"type":"text","text":"It "},{"type":"text","text":"hung."}]`: "It hung.",

		`"[{\"type\":\"cron\"}]"`: `[{"type":"cron"}]`,
	} {
		answer := func(w http.ResponseWriter, r request, _ int) { respond(w, r, `{"content":`+content+`}`, "stop", 7) }
		for mode, s := range map[string]script{"streamed": answer, "whole": withoutStreams(answer)} {
			model, _ := server(t, func(w http.ResponseWriter, r request) { s(w, r, 0) })
			reply, err := model.Chat(t.Context(), conversation(), nil)
			apitest.NoError(t, err)
			apitest.WantEqual(t, mode, reply.Text, want)
		}
	}
}
