package inputfields_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/inputfields"
)

type (
	line struct{ Price int }
	base struct{ ID, Shadowed, Tied int }

	Extra struct {
		Tied   int
		Tagged int `json:"Won"`
	}
	rival struct{ Won line }

	tree struct {
		Name     string
		Children []*tree
	}

	order struct {
		base
		*Extra
		rival
		Shadowed line
		Lines    [][]line
		ByName   map[string]*line
		Renamed  int `json:"cents,omitempty"`
		Skipped  int `json:"-"`
		Any      any
		Raw      json.RawMessage
		At       time.Time
		Tree     tree
	}
)

var orderCases = map[string]string{ // the ignored fields, by document
	`{"ID": 1, "id": 2, "CENTS": 3, "c\u0065nts": 4, "Won": 5}`:      "",
	`{"Renamed": 1, "Skipped": 2, "Tied": 3, "base": {"ID": 1}}`:     "Renamed Skipped Tied base",
	`{"Shadowed": {"Price": 1, "Tax": 2}}`:                           "Shadowed.Tax",
	`{"Lines": [[{"Price": 1}, {"Tax": "]}\""}], [], [{"Tax": 2}]]}`: "Lines.Tax",
	`{"ByName": {"ada": {"Tax": 1}, "bob": null}}`:                   "ByName.*.Tax",
	`{"Any": {"a": {"b": 1}}, "Raw": [{"c": 1}], "At": null}`:        "",
	`{"Tree": {"Children": [{"Children": [{"Age": 1}]}]}}`:           "Tree.Children.Children.Age",
	` { "Tax" : -1.5e3 , "ID" : 1 , "Fee" : true } `:                 "Fee Tax",
	`null`: "",
}

func TestIgnored_NamesFieldsThatDecodingDrops(t *testing.T) {
	typ := reflect.TypeFor[order]()
	for doc, want := range orderCases {
		for _, r := range []*inputfields.Reader{inputfields.For(typ), inputfields.NewReader(inputfields.Describe(typ))} {
			if got := strings.Join(inputfields.Names(r.Ignored([]byte(doc))), " "); got != want {
				t.Errorf("%s: got %q, want %q", doc, got, want)
			}
		}
	}
}

func FuzzIgnored_AgreesWithStrictDecoding(f *testing.F) {
	for doc := range orderCases {
		f.Add([]byte(doc))
		f.Add([]byte(doc[:len(doc)/2]))
	}
	f.Fuzz(func(t *testing.T, doc []byte) {
		ignored := inputfields.For(reflect.TypeFor[order]()).Ignored(doc)
		if json.Unmarshal(doc, new(order)) != nil {
			return
		}
		strict := json.NewDecoder(bytes.NewReader(doc))
		strict.DisallowUnknownFields()
		if err := strict.Decode(new(order)); (err != nil) != (len(ignored) > 0) {
			t.Errorf("%s: got ignored fields %v, but strict decoding returns %v", doc, ignored, err)
		}
	})
}

func TestReads_HidesKeysOfFormerMap(t *testing.T) {
	former := inputfields.For(reflect.TypeFor[struct{ Prices map[string]int }]())
	ignored := inputfields.For(reflect.TypeFor[struct{ Prices struct{} }]()).Ignored([]byte(`{"Prices": {"ada": 1}, "Note": 1}`))
	if len(ignored) != 2 || !former.Reads(ignored[0]) || former.Reads(ignored[1]) || ignored[0].String() != "Prices.*" {
		t.Errorf("got %v, want Prices.*, which was read, and Note, which was not", ignored)
	}
}

func TestDescribe_LimitsLargeTypes(t *testing.T) {
	typ := reflect.TypeFor[line]()
	for i := range 1200 {
		typ = reflect.StructOf([]reflect.StructField{{Name: "F" + strconv.Itoa(i%2), Type: typ}})
	}
	fields := inputfields.Describe(typ).Fields
	if len(fields) != 1000 || fields[999].Value != 0 {
		t.Errorf("got %d fields, the last with value %d; want 1000, the last read as a whole", len(fields), fields[len(fields)-1].Value)
	}
}

type renamed struct{ Total int }

func (renamed) MarshalJSON() ([]byte, error) { return []byte(`{"price": 1}`), nil }

func TestDisjoint_OnlyIfNothingCanPass(t *testing.T) {
	for _, c := range []struct {
		written, read any
		want          bool
	}{
		{tree{}, line{}, true},
		{[]*tree{}, []line{}, true},
		{struct{ PRICE, Other int }{}, line{}, false},
		{renamed{}, line{}, false},
		{map[string]int{}, line{}, false},
		{line{}, map[string]int{}, false},
		{line{}, json.RawMessage{}, false},
		{line{}, struct{}{}, false},
		{struct{}{}, line{}, false},
	} {
		if got := inputfields.Disjoint(reflect.TypeOf(c.written), reflect.TypeOf(c.read)); got != c.want {
			t.Errorf("Disjoint(%T, %T) = %v, want %v", c.written, c.read, got, c.want)
		}
	}
}
