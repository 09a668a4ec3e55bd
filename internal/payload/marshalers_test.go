package payload_test

import (
	"cmp"
	"encoding/json"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/payload"
)

// A card omits its PIN from its JSON. Decoding normalizes its currency.
type card struct{ Currency, PIN string }

func (c *card) MarshalJSON() ([]byte, error) { return json.Marshal(object{"Currency": c.Currency}) }

func (c *card) UnmarshalJSON(data []byte) error {
	type plain card
	err := json.Unmarshal(data, (*plain)(c))
	c.Currency = strings.ToUpper(cmp.Or(c.Currency, "EUR"))
	return err
}

// A wallet's JSON has its unexported currency, which has a default, but not its note.
type wallet struct{ Note, currency string }

func (w *wallet) MarshalJSON() ([]byte, error) { return json.Marshal(object{"Currency": w.currency}) }

func (w *wallet) UnmarshalJSON(data []byte) error {
	w.currency = "EUR"
	return json.Unmarshal(data, &struct{ Note, Currency *string }{&w.Note, &w.currency})
}

// A deadline has another JSON name for its time.
type deadline struct{ At time.Time }

func (d *deadline) MarshalJSON() ([]byte, error) { return json.Marshal(object{"Due": d.At}) }

func (d *deadline) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &struct{ Due *time.Time }{&d.At})
}

// A transfer's JSON has its unexported amount, which is never nil, but not its display text.
type transfer struct {
	Display string
	amount  *big.Int
}

func (t *transfer) MarshalJSON() ([]byte, error) { return json.Marshal(object{"Amount": t.amount}) }

func (t *transfer) UnmarshalJSON(data []byte) error {
	t.amount = new(big.Int)
	return json.Unmarshal(data, &struct {
		Display *string
		Amount  *big.Int
	}{&t.Display, t.amount})
}

// A signup's JSON has a rounded time, a masked key and no email. Decoding normalizes the
// email, and fills in the realm.
type signup struct {
	Realm, Email string
	At           time.Time
	Key          []byte
}

func (s *signup) MarshalJSON() ([]byte, error) {
	masked := slices.Clone(s.Key)
	clear(masked)
	return json.Marshal(object{"Realm": s.Realm, "At": s.At.Truncate(time.Hour), "Key": masked})
}

func (s *signup) UnmarshalJSON(data []byte) error {
	type plain signup
	err := json.Unmarshal(data, (*plain)(s))
	s.Realm, s.Email = cmp.Or(s.Realm, "main"), strings.ToLower(s.Email)
	return err
}

func TestMarshal_ChoosesTheEncodingThatDeliversMore(t *testing.T) {
	type order struct {
		Card  card
		Price price
		Sum   big.Int
	}
	at := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, tc := range map[string]struct{ sent, want any }{
		"unchanged":          {sent: card{"USD", "1234"}},
		"default":            {card{"", "1234"}, card{"EUR", "1234"}},
		"normalized":         {card{"usd", "1234"}, card{"USD", "1234"}},
		"in a map":           {map[int]card{1: {"", "1234"}}, map[int]card{1: {"EUR", "1234"}}},
		"beside marshalers":  {sent: order{card{"USD", "1234"}, price{5}, *big.NewInt(7)}},
		"unexported default": {wallet{"gift", "EUR"}, wallet{"", "EUR"}},
		"unexported data":    {wallet{"gift", "USD"}, wallet{"", "USD"}},
		"unexported pointer": {transfer{"$5", big.NewInt(500)}, transfer{"", big.NewInt(500)}},
		"rounded time":       {signup{At: at}, signup{Realm: "main", At: at}},
		"masked bytes":       {signup{Key: []byte("k")}, signup{Realm: "main", Key: []byte("k")}},
		"normalized secret":  {signup{Realm: "eu", Email: "Ann@a.example"}, signup{Realm: "eu", Email: "ann@a.example"}},
		"renamed time":       {sent: deadline{time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC)}},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.want == nil {
				tc.want = tc.sent
			}
			data, err := payload.Marshal(tc.sent)
			if err != nil {
				t.Fatal(err)
			}
			got := reflect.New(reflect.TypeOf(tc.sent))
			if err := json.Unmarshal(data, got.Interface()); err != nil || !reflect.DeepEqual(got.Elem().Interface(), tc.want) {
				t.Errorf("%s decodes as %v, %v; want %v", data, got.Elem(), err, tc.want)
			}
		})
	}
}

// An account's JSON omits its token. Its unexported field is not encoded either.
type account struct {
	Name, Token string
	verified    bool
}

func (a *account) MarshalJSON() ([]byte, error) { return json.Marshal(object{"name": a.Name}) }

func (a *account) UnmarshalJSON(data []byte) error {
	type plain account
	return json.Unmarshal(data, (*plain)(a))
}

func TestMarshal_UsesMarshalerOfTypeWithUnexportedData(t *testing.T) {
	secret := account{Name: "ann", Token: "t0k3n"}
	type checkout struct {
		Account account
		Card    card
	}
	for name, tc := range map[string]struct {
		sent any
		want string
	}{
		"empty field":       {secret, `{"name":"ann"}`},
		"set field":         {account{"ann", "t0k3n", true}, `{"name":"ann"}`},
		"in a map":          {map[int]account{1: secret}, `{"1":{"name":"ann"}}`},
		"in an array":       {[1]account{secret}, `[{"name":"ann"}]`},
		"beside other type": {checkout{secret, card{"USD", "1234"}}, `{"Account":{"name":"ann"},"Card":{"Currency":"USD","PIN":"1234"}}`},
	} {
		if data, err := payload.Marshal(tc.sent); err != nil || string(data) != tc.want {
			t.Errorf("%s: got %s, %v; want %s", name, data, err, tc.want)
		}
	}
}

// The marshalers of these types change their value after encoding it, as another goroutine
// could. A comparison that reads the changed part therefore reports a loss.
type (
	guarded struct{ mu sync.Mutex }
	counter struct {
		guarded
		Reads int
	}
	stock struct{ Items map[string]int }
	shelf map[string]int
)

func (c *counter) MarshalJSON() ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Reads++
	return json.Marshal(object{"Reads": c.Reads - 1})
}

func (s *stock) MarshalJSON() ([]byte, error) { return json.Marshal(object{"Items": shelf(s.Items)}) }

func (s shelf) MarshalJSON() ([]byte, error) {
	defer func() { s["a"]++ }()
	return json.Marshal(map[string]int(s))
}

func TestEncode_LeavesGuardedDataToItsMarshaler(t *testing.T) {
	for _, v := range []any{new(counter), &stock{map[string]int{"a": 1}}, shelf{"a": 1}} {
		if e := payload.EncodeAs("", nil, v, payload.Unsampled); e.Loss != nil || e.Err != nil {
			t.Errorf("%T: got loss %v, error %v", v, e.Loss, e.Err)
		}
	}
}
