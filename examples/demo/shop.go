package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

// Task inputs.
type (
	Payment struct {
		Order  int     `json:"order"`
		Amount float64 `json:"amount"`
		Card   string  `json:"card"` // redacted in the console
	}
	Email struct {
		To       string `json:"to"`
		Template string `json:"template"`
		Order    int    `json:"order"`
	}
	Image struct {
		SKU   string `json:"sku"`
		Width int    `json:"width"`
	}
)

// retries uses short delays so that failures appear quickly.
var retries = scheduler.Retry(scheduler.Backoff{Initial: 5 * time.Second, Max: time.Minute, Attempts: 4})

var (
	Capture = scheduler.NewTask[Payment, string]("payment.capture", scheduler.InQueue("payments"), scheduler.Timeout(10*time.Second), retries)
	Send    = scheduler.NewJob[Email]("email.send", scheduler.InQueue("mail"), retries)
	Resize  = scheduler.NewJob[Image]("image.resize", scheduler.InQueue("media"), scheduler.Uses("encoder", 1))
	Deliver = scheduler.NewJob[Email]("webhook.deliver", retries)
	Invoice = scheduler.NewJob[string]("invoice.sync", scheduler.InQueue("partners"))

	Export    = scheduler.NewTask[int, []string]("catalog.export")
	Translate = scheduler.NewTask[string, string]("text.translate")
	Prices    = scheduler.NewTask[int, int]("price.check")
	Assemble  = scheduler.NewTask[int, string]("catalog.assemble")
	Upload    = scheduler.NewTask[string, string]("catalog.upload")
	Publish   = scheduler.NewTask[int, string]("catalog.publish")
)

// Editors is the approval required to publish a catalog.
var Editors = scheduler.NewSignal[scheduler.Approval]("editors")

// simulatedServices holds the state of simulated external services.
type simulatedServices struct {
	expired atomic.Bool // the payment provider's certificate has expired
}

func (h *shop) options() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(Capture, h.capture),
		scheduler.WithFunc(Send, func(ctx context.Context, _ Email) error { return work(ctx, 180*time.Millisecond) }),
		scheduler.WithFunc(Resize, func(ctx context.Context, _ Image) error { return work(ctx, 3*time.Second) }),
		scheduler.WithFunc(Deliver, deliver),
		scheduler.WithFunc(Invoice, invoices),

		scheduler.WithHandler(Export, func(ctx context.Context, n int) ([]string, error) { return make([]string, n), work(ctx, 2*time.Second) }),
		scheduler.WithHandler(Translate, func(ctx context.Context, lang string) (string, error) { return lang, work(ctx, 6*time.Second) }),
		scheduler.WithHandler(Prices, func(ctx context.Context, n int) (int, error) { return n, work(ctx, time.Second) }),
		scheduler.WithHandler(Assemble, func(ctx context.Context, n int) (string, error) {
			return fmt.Sprintf("catalog-%d.pdf", n), work(ctx, 4*time.Second)
		}),
		scheduler.WithHandler(Upload, func(ctx context.Context, file string) (string, error) {
			return "https://shop.example/" + file, work(ctx, time.Second)
		}),
		scheduler.WithHandler(Publish, publish),

		scheduler.WithResource("encoder", 6), // per node
		scheduler.WithQueue("media", scheduler.Queue{Limit: 16}),
		scheduler.WithQueue("payments", scheduler.Queue{Limit: 40}),

		scheduler.WithCron("carts.expire", "* * * * *", func(ctx context.Context) error { return work(ctx, 900*time.Millisecond) }),
		scheduler.WithCron("fx.refresh", "*/5 * * * *", func(ctx context.Context) error { return work(ctx, 420*time.Millisecond) }),
		scheduler.WithCron("ledger.close", "15 0 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Asia/Shanghai")),
		scheduler.WithCron("tax.rates", "0 0 1 * MON", func(ctx context.Context) error { return work(ctx, 2*time.Second) }),
		scheduler.WithCron("backup.database", "H 3 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Europe/Berlin")),
		scheduler.WithCron("risk.rescore", "30 2 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Europe/Berlin")),
		scheduler.WithSchedule("invoice.sync", scheduler.Every(20*time.Second), Invoice.With("fennel")),
		scheduler.WithSchedule("catalog.nightly", scheduler.Cron("40 2 * * *"), Publish.With(24), scheduler.Zone("Asia/Shanghai")),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"), Send.With(Email{To: "team@shop.example", Template: "digest"}), scheduler.Zone("Asia/Shanghai")),
	}
}

// work sleeps for a random time with the given mean, or until ctx is done.
func work(ctx context.Context, usual time.Duration) error {
	t := time.NewTimer(time.Duration(float64(usual) * (0.5 + rand.ExpFloat64()/2)))
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (h *shop) capture(ctx context.Context, p Payment) (string, error) {
	if err := work(ctx, 300*time.Millisecond); err != nil {
		return "", err
	}
	if h.expired.Load() {
		return "", fmt.Errorf(`capture order %d: Post "https://api.paylane.example/v2/captures": tls: failed to verify certificate: x509: certificate has expired`, p.Order)
	}
	return fmt.Sprintf("paylane-%d", p.Order), nil
}

// deliver simulates a webhook that occasionally fails.
func deliver(ctx context.Context, e Email) error {
	if err := work(ctx, 400*time.Millisecond); err != nil {
		return err
	}
	if rand.IntN(25) == 0 {
		return fmt.Errorf("deliver order %d to https://hooks.lotus.example/orders: 502 Bad Gateway", e.Order)
	}
	return nil
}

// invoices simulates a call that occasionally hangs past the next tick.
func invoices(ctx context.Context, partner string) error {
	scheduler.Current(ctx).Progress(0.3, "calling "+partner)
	if rand.IntN(8) == 0 {
		return work(ctx, 2*time.Minute)
	}
	return work(ctx, 3*time.Second)
}

// publish is a workflow that builds a catalog and uploads it after approval.
func publish(ctx context.Context, n int) (string, error) {
	goods := Export.Step(ctx, "export", n)
	var texts []interface{ ID() scheduler.RunID }
	for _, lang := range []string{"de", "en", "es", "fr", "ja", "zh"} {
		texts = append(texts, Translate.Step(ctx, "translate "+lang, lang, scheduler.Needs(goods)))
	}
	texts = append(texts, Prices.Step(ctx, "prices", n, scheduler.Needs(goods)))
	file, err := Assemble.Step(ctx, "assemble", n, scheduler.Needs(texts...)).Wait(ctx)
	if err != nil {
		return "", err
	}

	answer, err := Editors.Next(ctx, scheduler.ExpireAfter(24*time.Hour)).Wait(ctx)
	switch {
	case err != nil:
		return "", err
	case !answer.Approved:
		return "", scheduler.Permanent(errors.New("rejected by " + answer.By))
	}
	return Upload.Step(ctx, "upload", file).Wait(ctx)
}
