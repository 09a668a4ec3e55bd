package fastjson_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand" //nolint:depguard // testing/quick needs this version
	"reflect"
	"testing"
	"testing/quick"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
)

type (
	// A shipment has every kind of field that the fast path encodes.
	shipment struct {
		ID      uint32
		Small   int8      `json:"small,omitempty"`
		Ratio   float32   `json:",omitempty"`
		Weight  float64   `json:"weight,omitempty"`
		Label   name      `json:"label,omitempty"`
		Fragile bool      `json:"fragile,omitempty"`
		Tags    []tag     `json:"tags,omitempty"`
		Sizes   [][]int64 `json:"sizes"`
		Next    **int     `json:"next,omitempty"`
		Empty   struct{}  `json:"empty,omitempty"`
	}

	level     int // has MarshalText
	byPointer struct{ N int }
	timeRef   *time.Time
	date      time.Time // lacks the methods of time.Time
)

func (l level) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "level %d", int(l)), nil }

func (*byPointer) MarshalJSON() ([]byte, error) { return []byte(`"by pointer"`), nil }

func sameEncoding(t *testing.T, v any) {
	t.Helper()
	got, err := fastjson.Marshal(v)
	want, wantErr := json.Marshal(v)
	if !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
		t.Errorf("%#v:\ngot  %s, %v\nwant %s, %v", v, got, err, want, wantErr)
	}
}

func TestMarshal_MatchesEncodingJSON(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 5, time.FixedZone("", 3600))
	cycle := new(list)
	cycle.Next = cycle
	for _, v := range []any{
		nil,
		struct{}{},
		shipment{},
		&shipment{Tags: []tag{}, Sizes: [][]int64{nil, {}}, Next: new(*int)}, (*shipment)(nil),
		invoice{hidden: 1, Skipped: 2},
		order{},
		embedded{},
		mixed{},
		list{1, &list{2, nil}},
		cycle, []byte("x"), json.Number("5"), make(chan int),
		at, &at,
		time.Time{},
		at.AddDate(9000, 0, 0), at.In(time.FixedZone("", 25*3600)),
		[]*time.Time{&at, nil},
		timeRef(&at), date(at),
		level(1),
		[]level{2},
		struct{ L *level }{new(level)},
		byPointer{},
		&byPointer{},
		[]byPointer{{}},
		[]any{mark("a"), 1},
		[]json.Marshaler{mark("a"), nil},
		struct{ time.Time }{at},
		struct {
			At time.Time `json:"at,omitempty"`
		}{},
		struct {
			At time.Time `json:"at,omitzero"`
		}{},
		struct {
			N int `json:"n,string"`
		}{},
	} {
		sameEncoding(t, v)
	}

	for _, f := range []float64{0, 0.1, 1e-7, 1e-6, 1e-5, 2e-5, 1249.95, 9e19, 1e20, 1e21, 1e300, math.Inf(1), math.NaN()} {
		sameEncoding(t, shipment{Ratio: float32(f)})
		sameEncoding(t, shipment{Weight: -f})
		sameEncoding(t, []float64{f, -f})
	}
	for _, text := range []string{"Zoë 王芳", "\u2028", "\u2029", "\ufffd", "\xe2\x80", "😀"} {
		sameEncoding(t, tag{text, "a" + text})
	}
	for c := range 256 {
		text := string([]byte{byte(c)})
		sameEncoding(t, tag{text, "ä" + text + "12345678"})
	}
}

func TestMarshal_MatchesEncodingJSONOnRandomValues(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for range 200 {
		v, _ := quick.Value(reflect.TypeFor[shipment](), random)
		s := v.Interface().(shipment)
		s.Ratio, s.Weight = float32(random.NormFloat64()), random.NormFloat64()*1e6 // quick's need an exponent
		sameEncoding(t, s)
	}
}

func TestMarshal_DoesNotReuseItsResult(t *testing.T) {
	first, _ := fastjson.Marshal(tag{"a", "b"})
	_, _ = fastjson.Marshal(tag{"c", "d"})
	if want := marshal(t, tag{"a", "b"}); !bytes.Equal(first, want) {
		t.Errorf("got %s, want %s", first, want)
	}
}

func BenchmarkMarshal(b *testing.B) {
	for text, customer := range map[string]string{"ascii": "Example Corp.", "unicode": "示例有限公司", "escaped": "Example & Co."} {
		v := invoice{Number: 20260417, Customer: customer, Email: "accounts.payable@example.com", Amount: 1249.95, Currency: "EUR", Note: &customer}
		for name, f := range map[string]func(any) ([]byte, error){"fastjson": fastjson.Marshal[any], "encoding_json": json.Marshal} {
			b.Run(text+"/"+name, func(b *testing.B) {
				for b.Loop() {
					if _, err := f(v); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
