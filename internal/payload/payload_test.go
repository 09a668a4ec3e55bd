package payload_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/payload"
)

type (
	object = map[string]any

	line struct {
		SKU   string
		Cents int
	}
	invoice struct {
		mu    sync.Mutex
		Lines []line `json:",omitempty"`
		Due   time.Time
		Skip  int `json:"-"`
		cache int `json:"-"`
		total int
	}
	stamped struct {
		time.Time
		By string
	}
	shadowing struct {
		line
		SKU string
	}
	tree struct {
		Sums map[string]big.Int
		Next *tree `json:",omitempty"`
	}

	// label has a marshaler for display, and no unmarshaler.
	label struct{ Text string }
	// secret hides itself.
	secret string
	// indexed restores its unexported field.
	indexed struct {
		Names []string
		count int
	}
	fragile struct{ N int }

	// login hides its password when it is marshaled through a pointer.
	login struct{ User, Password string }
	// price has another JSON name than its field.
	price struct{ Cents int }
)

func (l *label) MarshalJSON() ([]byte, error) { return json.Marshal(l.Text) }
func (secret) MarshalText() ([]byte, error)   { return []byte("***"), nil }
func (*fragile) UnmarshalJSON([]byte) error   { panic("not implemented") }

func (x *indexed) UnmarshalJSON(data []byte) error {
	type plain indexed
	err := json.Unmarshal(data, (*plain)(x))
	x.count = len(x.Names)
	return err
}

func (l *login) MarshalJSON() ([]byte, error) { return json.Marshal(object{"User": l.User}) }

func (l *login) UnmarshalJSON(data []byte) error {
	type plain login
	return json.Unmarshal(data, (*plain)(l))
}

func (p *price) MarshalJSON() ([]byte, error) { return json.Marshal(object{"amount": p.Cents}) }

func (p *price) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &struct{ Amount *int }{&p.Cents})
}

func TestMarshal_PointerMarshalersWorkByValue(t *testing.T) {
	n := *big.NewInt(900)
	type mixed struct {
		line
		Sum   [1]big.Int
		Label label
	}
	for want, v := range map[string]any{
		`{"User":"a","Password":"b"}`: login{"a", "b"},
		`{"amount":5}`:                price{5},

		`900`:               n,
		`{"Z":900,"A":900}`: struct{ Z, A big.Int }{n, n},
		`{"7":900}`:         map[int]big.Int{7: n},
		`[{"a":900},null]`:  []map[string]big.Int{{"a": n}, nil},
		`{"Text":"a"}`:      label{"a"},

		`{"Sums":{},"Next":{"Sums":null}}`:                      tree{map[string]big.Int{}, new(tree)},
		`{"Next":{"Sums":{"a":900}},"Sums":null}`:               &tree{Next: &tree{Sums: map[string]big.Int{"a": n}}},
		`{"Cents":1,"Label":{"Text":"a"},"SKU":"","Sum":[900]}`: mixed{line{Cents: 1}, [1]big.Int{n}, label{"a"}},
	} {
		data, err := payload.Marshal(v)
		if string(data) != want || err != nil {
			t.Errorf("%T: got %s, %v; want %s", v, data, err, want)
		}
		decoded := reflect.New(reflect.TypeOf(v))
		if err := json.Unmarshal(data, decoded.Interface()); err != nil || !reflect.DeepEqual(decoded.Elem().Interface(), v) {
			t.Errorf("%s decodes as %v, %v", data, decoded.Elem(), err)
		}
	}
}

func TestEncode_AcceptsIntactValues(t *testing.T) {
	locked := &invoice{Lines: []line{}, Due: time.Now(), Skip: 1, cache: 2}
	locked.mu.Lock()
	defer locked.mu.Unlock()

	for _, v := range []any{
		nil, locked, (*invoice)(nil), "\ufffd and \\ufffd",
		indexed{[]string{"a"}, 1},
		indexed{Names: []string{"a"}},
		stamped{Time: time.Now()},
		shadowing{SKU: "a"},
		label{"a"},
		&url.URL{Scheme: "https", Path: "/a b"},
		map[time.Time]any{time.Now(): "a"},
		map[int]any{3: nil},
		object{"text": "a", "number": 1e300, "list": []any{true, nil, object{}}},
		struct {
			Any    any
			Who    fmt.Stringer
			ID     *uuid.NullUUID
			Note   sql.NullString
			Raw    *json.RawMessage
			Number json.Number
			Big    uint64
			Bytes  []byte
			Sum    *big.Rat
		}{ID: new(uuid.NullUUID), Raw: new(json.RawMessage("null")), Big: math.MaxUint64, Bytes: []byte{255}, Sum: big.NewRat(2, 4)},
	} {
		want, _ := json.Marshal(v)
		if e := payload.EncodeAs("", nil, v, payload.Exact|payload.Unsampled); e.Loss != nil || e.Err != nil || string(e.JSON) != string(want) {
			t.Errorf("%T: got %s, loss %v, error %v; want %s", v, e.JSON, e.Loss, e.Err, want)
		}
	}
}

func TestEncode_OnlyExactModeRequiresDynamicTypes(t *testing.T) {
	for _, held := range []any{
		1234567, float32(0.1), new(5), (*line)(nil),
		[]string{"a"},
		[]string(nil),
		map[string]int{"a": 1},
		[]object{{"a": 1, "b": nil}},
		time.Now(), uuid.New(), json.Number("12"), json.RawMessage(`{"a": [1]}`),
		struct{}{},
	} {
		if e := payload.EncodeAs("", nil, object{"v": held}, payload.Unsampled); e.Loss != nil {
			t.Errorf("%T: %v", held, e.Loss)
		}
		if e := payload.EncodeAs("", nil, object{"v": held}, payload.Exact|payload.Unsampled); e.Loss == nil {
			t.Errorf("%T: no loss in exact mode", held)
		}
	}
}

func TestEncode_FindsLosses(t *testing.T) {
	const private, large = "4111", 1<<53 + 1
	for _, tc := range []struct {
		value any
		want  string
	}{
		{map[string][]*invoice{private: {{}, {total: 4111}}}, "payload_test.invoice.total is unexported"},
		{url.URL{User: url.User(private)}, "url.Userinfo.username is unexported"},
		{object{private: int64(large)}, "holds int64, which is decoded as float64"},
		{object{"ids": []uint64{1, large}}, "holds []uint64"},
		{object{"raw": json.RawMessage(`[9007199254740993]`)}, "holds json"},
		{object{"sum": *big.NewInt(9)}, "holds big.Int"},
		{struct{ Model any }{&line{SKU: private}}, "Model holds *payload_test.line"},
		{struct{ By fmt.Stringer }{uuid.New()}, "By has methods"},
		{struct{ Err error }{sql.ErrNoRows}, "Err has methods"},
		{line{SKU: private + "\xe9"}, "line.SKU is not valid UTF-8"},
		{map[string]int{"\xe9": 1}, "map[string]int is not valid UTF-8"},
		{stamped{time.Now(), private}, "stamped.By is decoded as another value"},
		{shadowing{line: line{SKU: private}}, "line.SKU is decoded as another value"},
		{struct{ Token secret }{private}, "Token is decoded as another value"},
		{&label{private}, "cannot be decoded"},
		{struct{ *line }{&line{Cents: 1}}, "line cannot be decoded"},
		{fragile{}, "payload_test.fragile cannot be decoded"},
	} {
		e := payload.EncodeAs("", nil, tc.value, payload.Unsampled)
		if got := fmt.Sprint(e.Loss); e.Err != nil || !strings.Contains(got, tc.want) || strings.Contains(got, private) {
			t.Errorf("%T: got %s, %v; want %q without the data", tc.value, got, e.Err, tc.want)
		}
	}
}

func TestEncode_SamplesByName(t *testing.T) {
	// A distinct type for each run of the test, since the counts are global.
	tag := reflect.StructTag(fmt.Sprintf("run:%q", uuid.New()))
	v := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "Model", Type: reflect.TypeFor[any](), Tag: tag}}))
	v.Elem().Field(0).Set(reflect.ValueOf(line{}))

	compared := 0
	for range 5000 {
		if payload.EncodeAs("frequent", nil, v.Interface(), 0).Loss != nil {
			compared++
		}
	}
	if compared != 105 {
		t.Errorf("compared %d of 5,000 values, want 105", compared)
	}
	if payload.EncodeAs("rare", nil, v.Interface(), 0).Loss == nil {
		t.Error("the first value of another name was not compared")
	}
}

func BenchmarkEncode(b *testing.B) {
	for name, v := range map[string]any{"ordinary": line{"A-1234", 1999}, "lossy": object{"sku": "A-1234", "cents": 1999}} {
		for mode, encode := range map[string]func(){
			"json only": func() { _, _ = fastjson.Marshal(v) },
			"default":   func() { payload.EncodeAs("task", nil, v, 0) },
			"strict":    func() { payload.EncodeAs("task", nil, v, payload.Unsampled) },
		} {
			b.Run(name+"/"+mode, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					encode()
				}
			})
		}
	}
}
