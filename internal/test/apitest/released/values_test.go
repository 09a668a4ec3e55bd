package released_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The marshalers in this file take pointers, so encoding/json skips them for a value. In most
// cases the unmarshaler then accepts the default encoding, but reads something else from it.

// cents is encoded in euros.
type cents int64

func (c *cents) MarshalJSON() ([]byte, error) { return json.Marshal(float64(*c) / 100) }

func (c *cents) UnmarshalJSON(data []byte) error {
	var euros float64
	err := json.Unmarshal(data, &euros)
	*c = cents(math.Round(euros * 100))
	return err
}

// A monthIndex counts from 0, and its encoding from 1.
type monthIndex int

func (m *monthIndex) MarshalJSON() ([]byte, error) { return json.Marshal(int(*m) + 1) }

func (m *monthIndex) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*int)(m))
	*m--
	return err
}

// consent is encoded as its opposite, under another name.
type consent struct{ Given bool }

func (c *consent) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]bool{"opt_out": !c.Given})
}

func (c *consent) UnmarshalJSON(data []byte) error {
	var wire map[string]bool
	err := json.Unmarshal(data, &wire)
	c.Given = !wire["opt_out"]
	return err
}

// A taxRate has a default that applies only if its renamed field is absent.
type taxRate struct{ Percent int }

func (r *taxRate) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"vat": r.Percent})
}

func (r *taxRate) UnmarshalJSON(data []byte) error {
	wire := map[string]int{"vat": 19}
	err := json.Unmarshal(data, &wire)
	r.Percent = wire["vat"]
	return err
}

// A payee renames one field, and has a default for the other.
type payee struct{ Account, Currency string }

func (p *payee) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]string{"iban": p.Account, "Currency": p.Currency})
}

func (p *payee) UnmarshalJSON(data []byte) error {
	var wire map[string]string
	err := json.Unmarshal(data, &wire)
	if *p = (payee{wire["iban"], wire["Currency"]}); p.Currency == "" {
		p.Currency = "EUR"
	}
	return err
}

// An invoiceNumber keeps its data in an unexported field of an exported one.
type invoiceNumber struct{ Serial struct{ n int } }

func (i *invoiceNumber) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"N": i.Serial.n})
}

func (i *invoiceNumber) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &struct{ N *int }{&i.Serial.n})
}

// A login masks its password, so it arrives intact only without its marshaler.
type login struct{ User, Password string }

func (l *login) MarshalJSON() ([]byte, error) { return json.Marshal(login{l.User, "***"}) }

func (l *login) UnmarshalJSON(data []byte) error {
	type plain login
	return json.Unmarshal(data, (*plain)(l))
}

// A shift embeds a time, and has its own methods to keep its other field.
type shift struct {
	time.Time
	Nurse string
}

func (s *shift) MarshalJSON() ([]byte, error) { return json.Marshal(s.fields()) }

func (s *shift) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, s.fields()) }

func (s *shift) fields() any {
	return &struct {
		At    *time.Time
		Nurse *string
	}{&s.Time, &s.Nurse}
}

// A reading embeds a time, and omits its other field on purpose.
type reading struct {
	time.Time
	Label string `json:"-"`
}

// arrivesAs returns a test that sends v as an input, a signal and a result.
func arrivesAs[T any](v, want T, opts ...scheduler.Option) func(*testing.T) {
	return func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			check := func(what string, got T) {
				apitest.WantEqual(t, what, fmt.Sprintf("%#v", got), fmt.Sprintf("%#v", want))
			}
			task, signal := scheduler.NewTask[T, T]("carry"), scheduler.NewSignal[T]("value")
			s := apitest.Start(t, append(opts, scheduler.WithHandler(task, func(ctx context.Context, in T) (T, error) {
				check("input", in)
				got, err := signal.Receive(ctx, "value").Wait(ctx)
				check("signal", got)
				return v, err
			}))...)

			run := apitest.Enqueue(t, s, task, v)
			apitest.NoError(t, signal.Send(t.Context(), s, run.ID(), v))
			got, err := run.Wait(apitest.Context(t))
			apitest.NoError(t, err)
			check("result", got)
		})
	}
}

func arrivesIntact[T any](v T) func(*testing.T) { return arrivesAs(v, v, scheduler.WithStrictValues()) }

func TestValue_WithPointerMarshalerArrivesIntact(t *testing.T) {
	type payslip struct {
		Net     cents
		Bonuses map[string]cents
		Months  [2]monthIndex
	}
	t.Run("scaled number", arrivesIntact(cents(1234)))
	t.Run("zero with an offset", arrivesIntact(monthIndex(0)))
	t.Run("false that is encoded as true", arrivesIntact(consent{Given: false}))
	t.Run("renamed field", arrivesIntact(taxRate{7}))
	t.Run("zero that overrides a default", arrivesIntact(taxRate{0}))
	t.Run("renamed field beside a default", arrivesAs(payee{Account: "DE02"}, payee{"DE02", "EUR"}))
	t.Run("nested unexported field", arrivesIntact(invoiceNumber{struct{ n int }{42}}))
	t.Run("masked field", arrivesIntact(login{"ann", "hunter2"}))
	t.Run("big integer", arrivesIntact(*big.NewInt(1 << 60)))
	t.Run("containers", arrivesIntact(payslip{1234, map[string]cents{"night": 50}, [2]monthIndex{0, 11}}))
	t.Run("containers of zeros", arrivesIntact(payslip{}))
}

func TestStrictValues_JudgesEmbeddedMarshalerByItsLoss(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		type visit struct {
			time.Time
			Patient string
		}
		roster := scheduler.NewJob[*shift]("roster")
		a.deploy(scheduler.WithStrictValues(), scheduler.WithTasks("store"), scheduler.WithFunc(roster, func(ctx context.Context, s *shift) error {
			return a.record(ctx, s.Nurse+" "+s.Format(time.DateOnly))
		}))

		a.wantSuccess(a.enqueue(roster.With(&shift{apitest.Epoch, "ann"})))
		a.wantEffects("ann 2000-01-01")
		a.enqueue(scheduler.NewJob[reading]("store").With(reading{apitest.Epoch, "omitted"}))
		a.enqueue(scheduler.NewJob[visit]("store").With(visit{Time: apitest.Epoch}))

		_, err := scheduler.NewJob[visit]("store").Enqueue(t.Context(), a.Scheduler, visit{apitest.Epoch, "bob"})
		apitest.WantErr(t, "enqueue that would drop a field", err, scheduler.ErrInvalid)
	})
}
