package fastjson_test

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

type (
	name string
	tag  struct{ Key, Value string }

	invoice struct {
		Number   int64   `json:"number"`
		Customer string  `json:"customer"`
		Email    string  `json:"email,omitempty"`
		Amount   float64 `json:"amount"`
		Currency name    `json:"currency"`
		Paid     bool    `json:"paid"`
		Note     *string `json:"note"`
		hidden   int
		Skipped  int `json:"-"`
	}

	order struct {
		ID       uint32
		Small    int8              `json:"small,omitempty"`
		Ratio    float32           `json:",omitzero"`
		At       time.Time         `json:"at"`
		Until    *time.Time        `json:"until,omitempty"`
		Took     time.Duration     `json:"took"`
		Lines    []invoice         `json:"lines"`
		Tags     []tag             `json:"tags,omitempty"`
		Labels   map[string]string `json:"labels"`
		Counts   map[name][]int    `json:"counts,omitempty"`
		Next     **int             `json:"next"`
		Empty    struct{}          `json:"empty"`
		Customer *tag              `json:"customer,omitempty"`
	}

	// These types need special handling.
	list struct {
		Value int   `json:"v"`
		Next  *list `json:"n,omitempty"`
	}
	embedded struct {
		tag
		Value string
		N     int `json:",string"`
	}
	mark  string // encodes like a future
	marks []mark // has its own MarshalJSON
	mixed struct {
		Any   any
		Raw   json.RawMessage
		Bytes []byte
		Array [2]int
		Num   json.Number
	}
)

func (m mark) MarshalJSON() ([]byte, error) { return []byte(`{"$run":"` + string(m) + `"}`), nil }

func (m marks) MarshalJSON() ([]byte, error) { return json.Marshal(len(m)) }

func (m *mark) UnmarshalJSON(data []byte) error {
	var form map[string]string
	if err := json.Unmarshal(data, &form); err != nil {
		return err
	}
	*m = mark(form["$run"])
	return nil
}

// agree fails the test unless T is decoded from data as encoding/json does it.
func agree[T any](t *testing.T, data []byte) {
	t.Helper()
	var got, want T
	plain, err := fastjson.Decoder(reflect.TypeFor[T]())(data, &got)
	wantErr := json.Unmarshal(data, &want)
	if !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
		t.Errorf("%T of %q:\ngot  %+v, %v\nwant %+v, %v", got, data, got, err, want, wantErr)
	}
	var once T
	if err := fastjson.Unmarshal(data, &once); !reflect.DeepEqual(once, want) || (err == nil) != (wantErr == nil) {
		t.Errorf("%T of %q, once: got %+v, %v; want %+v, %v", once, data, once, err, want, wantErr)
	}
	if plain && fastjson.Unknown(reflect.TypeFor[T](), data) != nil {
		t.Errorf("%T of %q took the fast path despite unknown fields", got, data)
	}
}

func agreeAll(t *testing.T, data []byte) {
	t.Helper()
	for _, f := range []func(*testing.T, []byte){
		agree[string], agree[name], agree[bool], agree[int], agree[int8], agree[uint16], agree[float32], agree[float64], agree[time.Time],
		agree[*int], agree[[]string], agree[[]*uint8], agree[map[string]int], agree[struct{}], agree[tag], agree[invoice], agree[*invoice],
		agree[order], agree[[]order], agree[list], agree[embedded], agree[mixed], agree[any], agree[json.Number], agree[mark], agree[[]mark], agree[map[string]mark], agree[map[time.Time]int],
	} {
		f(t, data)
	}
}

func marshal(tb testing.TB, v any) []byte {
	tb.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		tb.Fatal(err)
	}
	return data
}

func examples(tb testing.TB) (all [][]byte) {
	tb.Helper()
	note, one := "ring twice", 1
	next := &one
	at := time.Date(2026, 3, 1, 12, 0, 0, 5, time.UTC)
	in := invoice{Number: -7, Customer: "Zoë 王芳", Email: "a@b.c", Amount: 1249.95, Currency: "EUR", Paid: true, Note: &note, hidden: 1, Skipped: 2}
	for _, v := range []any{
		"", "plain", "line\nbreak", `"quoted"`, "<b>&amp;</b>", "日本語", "\u2028", "\xff", 0, -1, 300, 1.5, 1e30, uint32(math.MaxUint32), true, false, nil,
		in,
		invoice{},
		[]invoice{in, {}},
		order{},
		tag{"k", "v"},
		[]string{"a", "b"},
		[]string{},
		map[string]int{"b": 1, "a": 2},
		at, at.Local(),
		order{
			ID: 9, Small: -3, Ratio: 0.1, At: at, Until: &at, Took: time.Second, Lines: []invoice{in, in}, Tags: []tag{{"a", "b"}},
			Labels: map[string]string{"x": "y", "ä": ""}, Counts: map[name][]int{"n": {1, 2}, "m": nil}, Next: &next, Customer: &tag{"c", "d"},
		},
		list{1, &list{2, nil}},
		embedded{tag{"a", "b"}, "c", 4},
		[]mark{"a", "b c", ""},
		map[string]mark{"x": "y"},
		mixed{Any: 1, Raw: json.RawMessage(`{}`), Bytes: []byte("x"), Num: "5"},
	} {
		all = append(all, marshal(tb, v))
	}
	for _, text := range []string{
		"", " ", `"`, `"a`, `"a"b"`, "\"a\x1f\"", "\"a\xffb\"", `"a\u0041"`, "01", "-", "-0", "1.", "1.0", ".5", "1e5", "1e", "1e999", "+1", "0x1", "1_0",
		"18446744073709551616", "tru", "truefalse", "nulls", "{", "{}", "{,}", `{"number":1,}`, `{"number":1 }`, ` {"number":1}`, `{"Number":1}`,
		`{"customer":"x","number":1}`, `{"number":1,"number":2}`, `{"number":null}`, `{"number":"1"}`, `{"number":1,"unknown":2}`, `{"number":1}{}`,
		`{"number":1,"customer":"x"`, `{"paid":true}`, `{"note":"x"}`, `{"Key":"a""Value":"b"}`, `{"Key":"a","Value":"b"},`, `{"ID":1,"at":"yesterday"}`,
		"[", "[]", "[,]", `["a",]`, `["a" "b"]`, `["a","b"`, `{"a":1,"a":2}`, `{"a"}`, `{"a":}`, `{"a":1,}`, `{"lines":[{"number":1},{"number":2,"note":null}]}`,
		`{"next":null}`, `{"next":5}`, `{"labels":null}`, `{"labels":{}}`, `{"small":300}`, `{"small":-128}`, `{"ID":-1}`, `{"ID":1.0}`,
	} {
		all = append(all, []byte(text))
	}
	return all
}

func TestLongDecoder_MatchesEncodingJSON(t *testing.T) {
	parts := 4 // test every fourth offset
	if thorough.All() {
		parts = 1
	}
	for i, data := range examples(t) {
		agreeAll(t, data)
		for cut := i % parts; cut < len(data); cut += parts {
			agreeAll(t, data[:cut])
			agreeAll(t, append(append(bytes.Clone(data[:cut]), ','), data[cut:]...))
		}
	}
}

func FuzzDecoder(f *testing.F) {
	for _, data := range examples(f) {
		f.Add(data)
	}
	f.Fuzz(agreeAll)
}

func TestMarshal_Numbers(t *testing.T) {
	for _, n := range []int{0, 7, -7, math.MaxInt, math.MinInt} {
		if got, err := fastjson.Marshal(n); err != nil || !bytes.Equal(got, marshal(t, n)) {
			t.Errorf("%d: got %s, %v", n, got, err)
		}
	}
}

func TestLongMarshal_Strings(t *testing.T) {
	same := func(text string) {
		t.Helper()
		got, err := fastjson.Marshal(text)
		if want := marshal(t, text); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%q: got %s, %v; want %s", text, got, err, want)
		}
		agree[string](t, got)
		agree[string](t, []byte(`"`+text+`"`))
	}
	for c := range 256 {
		for at := range 20 {
			text := []byte(strings.Repeat("~ ", 10))
			text[at] = byte(c)
			same(string(text))
			same(string(text[:at+1]))
		}
	}
}

// encoding/json validates and escapes the output of a Marshaler.
func TestMarshal_Lists(t *testing.T) {
	for _, list := range [][]mark{
		nil, {}, {"a"}, {"a", "b", "c"}, {"<"}, {"a", "&"}, {"ä"}, {"\u2028"}, {`\n`}, {`"`}, {"a\nb"}, {`","b":"`}, {`"} `}, {"\xff"},
	} {
		got, err := fastjson.Marshal(list)
		want, wantErr := json.Marshal(list)
		if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) {
			t.Errorf("%q: got %s, %v; want %s, %v", list, got, err, want, wantErr)
		}
	}
	if got, err := fastjson.Marshal(marks{"a", "b"}); err != nil || string(got) != "2" {
		t.Errorf("slice with MarshalJSON: got %s, %v", got, err)
	}
}

func TestUnknown_ListsFields(t *testing.T) {
	for _, c := range []struct {
		data string
		want []string
	}{
		{`{"number":1,"customer":"x"}`, nil},
		{`{"NUMBER":1}`, nil}, // matching is case-insensitive
		{`{"number":1,"to":"x","cc":{"a":1}}`, []string{"cc", "to"}},
	} {
		if got := fastjson.Unknown(reflect.TypeFor[invoice](), []byte(c.data)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.data, got, c.want)
		}
	}
	if got := fastjson.Unknown(reflect.TypeFor[order](), []byte(`{"customer":{"Key":"a","Name":"b"},"lines":[{"sum":1}]}`)); !slices.Equal(got, []string{"Name", "sum"}) {
		t.Errorf("nested fields: got %q", got)
	}
	if got := fastjson.Unknown(reflect.TypeFor[[]tag](), []byte(`[{"Key":"a"},{"Name":"b"}]`)); !slices.Equal(got, []string{"Name"}) {
		t.Errorf("within a list: got %q", got)
	}
	if got := fastjson.Unknown(reflect.TypeFor[map[string]int](), []byte(`{"a":1}`)); got != nil {
		t.Errorf("map: got %q, want none", got)
	}
}

func TestDecoder_DoesNotAliasInput(t *testing.T) {
	data := marshal(t, map[string]string{"a plain text": "another"})
	var got map[string]string
	if _, err := fastjson.Decoder(reflect.TypeFor[map[string]string]())(data, &got); err != nil {
		t.Fatal(err)
	}
	clear(data)
	if got["a plain text"] != "another" {
		t.Errorf("got %q after its JSON was overwritten", got)
	}
}

func BenchmarkDecoder(b *testing.B) {
	note := strings.Repeat("x", 100)
	data := marshal(b, invoice{
		Number: 20260417, Customer: "Example Corp.", Email: "accounts.payable@example.com", Amount: 1249.95, Currency: "EUR", Note: &note,
	})
	decode := fastjson.Decoder(reflect.TypeFor[invoice]())
	for name, f := range map[string]func([]byte, *invoice) error{
		"fastjson": func(data []byte, v *invoice) error { _, err := decode(data, v); return err }, "encoding_json": func(data []byte, v *invoice) error { return json.Unmarshal(data, v) },
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				var v invoice
				if err := f(data, &v); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
