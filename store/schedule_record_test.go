package store_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/store"
)

// fillRandomly sets v to a random value. Each field of a struct stays zero with probability zero.
func fillRandomly(t *testing.T, rng *rand.Rand, v reflect.Value, zero float64) {
	t.Helper()
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int32, reflect.Int64:
		v.SetInt(int64(rng.Uint64())>>rng.IntN(64) | 1)
	case reflect.Uint8:
		v.SetUint(1 + rng.Uint64N(3)) // valid for every enumeration
	case reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(rng.Uint64()>>rng.IntN(64) | 1)
	case reflect.Float64:
		v.SetFloat(rng.Float64())
	case reflect.String:
		v.SetString(fmt.Sprint(rng.Uint32()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillRandomly(t, rng, v.Elem(), zero)
	case reflect.Slice, reflect.Array:
		if n := 1 + rng.IntN(2); v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fillRandomly(t, rng, v.Index(i), zero)
		}
	case reflect.Struct:
		for _, field := range v.Fields() {
			if field.CanSet() && rng.Float64() >= zero {
				fillRandomly(t, rng, field, zero)
			}
		}
	default:
		t.Fatalf("cannot fillRandomly a %v", v.Type())
	}
}

func encodeSchedule(t *testing.T, sc *store.Schedule) []byte {
	t.Helper()
	row, err := sc.MarshalMsg(nil)
	if err != nil {
		t.Fatal(err)
	}
	return row
}

// checkRecordRoundTrip passes sc through a stored page and a table.
func checkRecordRoundTrip(t *testing.T, s *schedtable.Splitter, sc *store.Schedule) {
	t.Helper()
	want := encodeSchedule(t, sc)
	rec, _, err := s.Split(nil, want)
	if err != nil {
		t.Fatal(err)
	}

	var written, read schedtable.StoredPage
	written.Records[sc.Number%schedtable.StoredPageSize] = rec
	if err := read.Decode(sc.Number/schedtable.StoredPageSize, written.AppendDefinitions(nil), written.AppendSlots(nil)); err != nil || read.Check() != nil {
		t.Fatalf("Decode: %v, Check: %v", err, read.Check())
	}
	rec = read.Records[sc.Number%schedtable.StoredPageSize]

	table := schedtable.New()
	ref, _, err := table.Load(&rec)
	if err != nil {
		t.Fatal(err)
	}
	table.Update(ref, rec.Created, &rec.Slot, 0)
	rec, _, _ = table.Get(ref)

	got := new(store.Schedule)
	if _, err := got.UnmarshalMsg(rec.AppendRow(nil)); err != nil || !bytes.Equal(encodeSchedule(t, got), want) {
		t.Fatalf("got %+v, %v\nwant %+v", got, err, sc)
	}
}

// It fills a schedule by reflection, so it covers the fields that are added later.
func TestRecord_PreservesEveryField(t *testing.T) {
	rng, s := rand.New(rand.NewPCG(1, 1)), new(schedtable.Splitter)
	for i := range 600 {
		sc := new(store.Schedule)
		fillRandomly(t, rng, reflect.ValueOf(sc).Elem(), float64(i%3)*0.4)
		checkRecordRoundTrip(t, s, sc)
	}
}

func FuzzRecord_PreservesInput(f *testing.F) {
	for _, input := range []string{
		`{"a":1,"b":"x","c":{"d":[1,{"e":"]"}],"f":"\",}"},"g":null}`, `{`, `{"a":`, `{"a":"`, `{"a":""}`, `{"a":"\`, `{:}}]:"`, `7`, ``,
		`{"a":"` + string(make([]byte, 2000)) + `"}`,
	} {
		f.Add([]byte(input))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if len(input) == 0 {
			input = nil // as it is decoded, whether packed or not
		}
		sc := &store.Schedule{ID: "s", Input: input, Spec: &store.Spec{Tenant: string(input)}, Trigger: store.Trigger{Params: input}}
		checkRecordRoundTrip(t, new(schedtable.Splitter), sc)
	})
}

func TestSplitter_SharesTemplateAcrossCustomers(t *testing.T) {
	var s schedtable.Splitter
	templates := make(map[string]bool)
	for i := range 100 {
		tenant := fmt.Sprint("tenant-", i)
		rec, _, err := s.Split(nil, encodeSchedule(t, &store.Schedule{
			ID: fmt.Sprint("reminder-", i), Number: uint64(i), Version: 1, Spec: &store.Spec{Task: "remind", Tenant: tenant},
			Trigger: store.Trigger{Kind: store.TriggerCron, Expr: fmt.Sprint(i%60, " 9 * * *"), Zone: "Asia/Tokyo"},
			Input:   fmt.Appendf(nil, `{"account":%d,"topics":[%s]}`, i*i, bytes.Repeat([]byte("1,"), i%3)),
			Meta:    []store.Pair{{Key: "owner", Value: tenant}}, Next: int64(i), Decided: []store.Span{{To: int64(i)}},
		}))
		if err != nil || len(rec.Values) > 80 {
			t.Fatalf("got %d bytes of values, %v", len(rec.Values), err)
		}
		templates[rec.Template] = true
	}
	if len(templates) != 1 {
		t.Errorf("got %d templates, want 1", len(templates))
	}
}

// Malformed data must give an error, not a panic.
func FuzzStoredPage(f *testing.F) {
	row, _ := (&store.Schedule{ID: "s", Number: 1, Spec: &store.Spec{Tenant: "t"}, Input: []byte(`{"a":1}`), Decided: []store.Span{{To: 1}}}).MarshalMsg(nil)
	var page schedtable.StoredPage
	page.Records[1], _, _ = new(schedtable.Splitter).Split(nil, row)
	definitions, slots := page.AppendDefinitions(nil), page.AppendSlots(nil)
	for i := range definitions {
		flipped := bytes.Clone(definitions)
		flipped[i] ^= 0x81
		f.Add(flipped, slots)
	}
	f.Add(row[:len(row)-1], slots)

	f.Fuzz(func(_ *testing.T, definitions, slots []byte) {
		_, _, _ = new(schedtable.Splitter).Split(nil, definitions)
		var page schedtable.StoredPage
		if page.Decode(0, definitions, slots) != nil || page.Check() != nil {
			return
		}
		for i := range page.Records {
			page.Records[i].AppendRow(nil)
		}
	})
}
