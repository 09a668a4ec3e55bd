package shop

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
)

// Task inputs.
type (
	paymentInput struct {
		Order  int     `json:"order"`
		Amount float64 `json:"amount"`
		Card   string  `json:"card"` // redacted in the console
	}
	emailInput struct {
		To       string `json:"to"`
		Template string `json:"template"`
		Order    int    `json:"order"`
	}
	imageInput struct {
		SKU   string `json:"sku"`
		Width int    `json:"width"`
	}
)

// retries uses short delays so that failures appear quickly.
var retries = scheduler.Retry(scheduler.Backoff{Initial: 5 * time.Second, Max: time.Minute, Attempts: 4})

var (
	captureTask = scheduler.NewTask[paymentInput, string]("payment.capture", scheduler.InQueue("payments"), scheduler.Timeout(10*time.Second), retries)
	sendTask    = scheduler.NewJob[emailInput]("email.send", scheduler.Timeout(time.Minute), scheduler.InQueue("mail"), retries)
	resizeTask  = scheduler.NewJob[imageInput]("image.resize", scheduler.Timeout(time.Minute), scheduler.InQueue("media"), scheduler.Uses("encoder", 1))
	deliverTask = scheduler.NewJob[emailInput]("webhook.deliver", scheduler.Timeout(time.Minute), retries)
	invoiceTask = scheduler.NewJob[string]("invoice.sync", scheduler.Timeout(time.Hour), scheduler.InQueue("partners"))

	exportTask    = scheduler.NewTask[int, []string]("catalog.export", scheduler.Timeout(time.Minute))
	translateTask = scheduler.NewTask[string, string]("text.translate", scheduler.Timeout(time.Minute))
	pricesTask    = scheduler.NewTask[int, int]("price.check", scheduler.Timeout(time.Minute))
	assembleTask  = scheduler.NewTask[int, string]("catalog.assemble", scheduler.Timeout(time.Minute))
	uploadTask    = scheduler.NewTask[string, string]("catalog.upload", scheduler.Timeout(time.Minute))
	publishTask   = scheduler.NewTask[int, string]("catalog.publish", scheduler.Timeout(time.Minute))
)

// editors is the signal that approves or rejects publishing a catalog.
var editors = scheduler.NewSignal[scheduler.Approval]("editors")

func (dc *demoCluster) options() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithEdition(2027),
		scheduler.WithHandler(captureTask, dc.capture),
		scheduler.WithFunc(sendTask, func(ctx context.Context, e emailInput) error { return workOnOrder(ctx, e.Order, 180*time.Millisecond) }),
		scheduler.WithFunc(resizeTask, func(ctx context.Context, _ imageInput) error { return work(ctx, 3*time.Second) }),
		scheduler.WithFunc(deliverTask, deliver),
		scheduler.WithFunc(invoiceTask, syncInvoices),

		scheduler.WithHandler(exportTask, func(ctx context.Context, n int) ([]string, error) { return make([]string, n), work(ctx, 2*time.Second) }),
		scheduler.WithHandler(translateTask, func(ctx context.Context, lang string) (string, error) { return lang, work(ctx, 6*time.Second) }),
		scheduler.WithHandler(pricesTask, func(ctx context.Context, n int) (int, error) { return n, work(ctx, time.Second) }),
		scheduler.WithHandler(assembleTask, func(ctx context.Context, n int) (string, error) {
			return fmt.Sprintf("catalog-%d.pdf", n), work(ctx, 4*time.Second)
		}),
		scheduler.WithHandler(uploadTask, func(ctx context.Context, file string) (string, error) {
			return "https://shop.example/" + file, work(ctx, time.Second)
		}),
		scheduler.WithHandler(publishTask, publish),

		scheduler.WithResource("encoder", 6), // per node
		scheduler.WithQueue("media", scheduler.Queue{Limit: 16}),
		scheduler.WithQueue("payments", scheduler.Queue{Limit: 40}),

		scheduler.WithCron("carts.expire", "* * * * *", func(ctx context.Context) error { return work(ctx, 900*time.Millisecond) }),
		scheduler.WithCron("fx.refresh", "*/5 * * * *", func(ctx context.Context) error { return work(ctx, 420*time.Millisecond) }),
		scheduler.WithCron("ledger.close", "15 0 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Asia/Shanghai")),
		scheduler.WithCron("tax.rates", "0 0 1 * MON", func(ctx context.Context) error { return work(ctx, 2*time.Second) }),
		scheduler.WithCron("backup.database", "H 3 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Europe/Berlin")),
		scheduler.WithCron("risk.rescore", "30 2 * * *", func(ctx context.Context) error { return work(ctx, time.Minute) }, scheduler.Zone("Europe/Berlin")),
		scheduler.WithSchedule("invoice.sync", scheduler.Every(20*time.Second), invoiceTask.With("fennel")),
		scheduler.WithSchedule("catalog.nightly", scheduler.Cron("40 2 * * *"), publishTask.With(24), scheduler.Zone("Asia/Shanghai")),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"), sendTask.With(emailInput{To: "team@shop.example", Template: "digest"}), scheduler.Zone("Asia/Shanghai")),
	}
}

// work sleeps for a random time with the given mean, or until ctx is done.
func work(ctx context.Context, mean time.Duration) error {
	t := time.NewTimer(time.Duration(float64(mean) * (0.5 + rand.ExpFloat64()/2)))
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (dc *demoCluster) capture(ctx context.Context, p paymentInput) (string, error) {
	run := scheduler.Current(ctx)
	run.Logger().Info("requesting capture", "order", p.Order, "amount", p.Amount)
	if err := workOnOrder(ctx, p.Order, 300*time.Millisecond); err != nil {
		return "", err
	}
	if inPastOutage(p.Order) && run.Attempt() == 1 {
		return "", fmt.Errorf("capture order %d: 503 Service Unavailable", p.Order)
	}
	if p.Order >= firstLiveOrder && dc.provider.expired() {
		run.Logger().Error("TLS handshake failed", "host", "api.paylane.example")
		return "", fmt.Errorf(`capture order %d: Post "https://api.paylane.example/v2/captures": tls: failed to verify certificate: x509: certificate has expired`, p.Order)
	}
	run.Logger().Info("payment captured")
	return fmt.Sprintf("paylane-%d", p.Order), nil
}

func deliver(ctx context.Context, e emailInput) error {
	if err := workOnOrder(ctx, e.Order, 400*time.Millisecond); err != nil {
		return err
	}
	if rand.IntN(25) == 0 {
		return fmt.Errorf("deliver order %d to https://hooks.lotus.example/orders: 502 Bad Gateway", e.Order)
	}
	return nil
}

// syncInvoices simulates a call that occasionally hangs past the next tick.
func syncInvoices(ctx context.Context, partner string) error {
	scheduler.Current(ctx).Progress(0.3, "calling "+partner)
	scheduler.Current(ctx).Logger().Info("fetching invoices", "partner", partner)
	if rand.IntN(8) == 0 {
		scheduler.Current(ctx).Logger().Warn("partner is not responding")
		return work(ctx, 2*time.Minute)
	}
	return work(ctx, 3*time.Second)
}

// publish is a workflow that builds a catalog and uploads it after approval.
func publish(ctx context.Context, n int) (string, error) {
	goods := exportTask.Step(ctx, "export", n)
	var texts []interface{ ID() scheduler.RunID }
	for _, lang := range []string{"de", "en", "es", "fr", "ja", "zh"} {
		texts = append(texts, translateTask.Step(ctx, "translate "+lang, lang, scheduler.Needs(goods)))
	}
	texts = append(texts, pricesTask.Step(ctx, "prices", n, scheduler.Needs(goods)))
	file, err := assembleTask.Step(ctx, "assemble", n, scheduler.Needs(texts...)).Wait(ctx)
	if err != nil {
		return "", err
	}

	// The console shows published state to the approver.
	if err := scheduler.Publish(ctx, map[string]any{"file": file, "products": n}); err != nil {
		return "", err
	}
	answer, err := editors.Next(ctx, scheduler.ExpireAfter(24*time.Hour)).Wait(ctx)
	switch {
	case err != nil:
		return "", err
	case !answer.Approved:
		return "", scheduler.Permanent(errors.New("rejected by " + answer.By))
	}
	return uploadTask.Step(ctx, "upload", file).Wait(ctx)
}
