package payload_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/payload"
)

type (
	// address normalizes itself when it is decoded.
	address struct {
		Email, Country string
		verified       bool
	}
	// customer inherits the unmarshaler of address, which drops its name.
	customer struct {
		address
		Name string
	}
	event struct {
		Kind  string
		Attrs object
		cache []byte
	}
)

func (a *address) UnmarshalJSON(data []byte) error {
	type plain address
	err := json.Unmarshal(data, (*plain)(a))
	if a.Email = strings.ToLower(a.Email); a.Country == "" {
		a.Country = "DE"
	}
	return err
}

// wantUnintended checks the verdict on v, both in the sample and after it.
func wantUnintended[T any](t *testing.T, v T, want string) {
	t.Helper()
	for i := range 110 {
		e := payload.EncodeInput(t.Name(), v)
		loss := e.Loss.Unintended()
		if e.Err != nil || (loss == nil) != (want == "") || !strings.Contains(fmt.Sprint(loss), want) {
			t.Errorf("%T, value %d: got %v, %v; want %q", v, i, loss, e.Err, want)
			return
		}
	}
}

func TestEncodeInput_AcceptsExpectedRoundTrips(t *testing.T) {
	payload.Follow(2027)
	wantUnintended(t, &invoice{Lines: []line{}, Due: time.Now(), Skip: 1, cache: 2}, "")
	wantUnintended(t, event{Attrs: object{}, cache: []byte{}}, "")
	wantUnintended(t, event{Attrs: object{
		"int": int64(1<<53 - 1), "time": time.Now(), "duration": time.Second, "bytes": []byte{255}, "list": []any{nil, []int{1}}, "nil": []string(nil),
	}}, "")
	wantUnintended(t, indexed{[]string{"a"}, 1}, "")
	wantUnintended(t, []address{{Email: "Ann@example.com"}}, "")
	wantUnintended(t, map[string]*big.Int{"sum": big.NewInt(math.MaxInt64)}, "")
	wantUnintended[any](t, 7, "")
	wantUnintended[any](t, nil, "")
	wantUnintended(t, "\ufffd and \\ufffd", "")
}

func TestEncodeInput_FindsEveryLoss(t *testing.T) {
	payload.Follow(2027)
	wantUnintended(t, map[string][]*invoice{"a": {nil, {}, {total: 1}}}, "invoice.total is unexported")
	wantUnintended(t, [1]event{{cache: []byte{1}}}, "event.cache is unexported")
	wantUnintended(t, event{Attrs: object{"id": []any{1 << 30, int64(1 << 53)}}}, "holds int64")
	wantUnintended(t, event{Kind: "\xe9"}, "not valid UTF-8")
	wantUnintended(t, "\xe9", "not valid UTF-8")
	wantUnintended[any](t, line{}, "holds payload_test.line")
	wantUnintended[fmt.Stringer](t, time.Now(), "has methods")
	wantUnintended(t, stamped{time.Now(), "ann"}, "stamped.By")
	wantUnintended(t, shadowing{line: line{SKU: "a"}}, "line.SKU")
	wantUnintended(t, struct{ *line }{&line{Cents: 1}}, "cannot be decoded")
	wantUnintended(t, address{Email: "Ann", verified: true}, "address.verified is unexported")
	wantUnintended(t, customer{address{Country: "DE"}, "Ann"}, "customer.Name")
}

// BenchmarkEncodeInput compares the cost of examining every input with the cost of sampling.
func BenchmarkEncodeInput(b *testing.B) {
	payload.Follow(2027)
	benchmarkInput(b, "struct", line{"A-1234", 1999})
	benchmarkInput(b, "map of interfaces", object{"sku": "A-1234", "cents": 1999, "tags": []any{"a", "b"}})
	benchmarkInput(b, "unexported field", event{Kind: "paid", Attrs: object{"cents": 1999}})
	benchmarkInput(b, "unmarshaler", address{Email: "ann@example.com", Country: "DE"})
}

func benchmarkInput[T any](b *testing.B, name string, v T) {
	b.Helper()
	for mode, encode := range map[string]func(string, T) payload.Encoded{"sample": payload.Encode[T], "all": payload.EncodeInput[T]} {
		b.Run(name+"/"+mode, func(b *testing.B) {
			for b.Loop() {
				encode("task", v)
			}
		})
	}
}
