package exec_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

func ExampleHTTP() {
	billing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"request": "%s %s"}`, r.Method, r.URL)
	}))
	defer billing.Close()

	invoice := exec.HTTP("invoice")
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), exec.WithHTTP(invoice, exec.Endpoint{
		URL: billing.URL + "/v1/{customer}", Params: exec.Params{"customer": exec.Word},
		Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, // loopback is blocked by default
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	sent, err := invoice.Enqueue(ctx, s, exec.Request{Params: map[string]string{"customer": "ada"}})
	if err != nil {
		log.Fatal(err)
	}
	response, err := sent.Wait(ctx)
	fmt.Println(response.Status, string(response.Body), err)
	// Output: 200 {"request":"POST /v1/ada"} <nil>
}

func ExampleWithHTTP() {
	charge := exec.HTTP("charge", scheduler.Retry(scheduler.Backoff{Attempts: 5}))
	fromVault := func(context.Context) (string, error) { return "secret", nil }
	_, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), exec.WithHTTP(charge, exec.Endpoint{
		URL:     "https://payments.internal/charges",
		Header:  map[string]string{"Authorization": "Bearer {token}"},
		Body:    `{"card": "{card}"}`,
		Params:  exec.Params{"card": regexp.MustCompile(`tok_[a-z0-9]+`)},
		Secrets: map[string]exec.Secret{"token": fromVault},
	}))
	fmt.Println(err)
	// Output: <nil>
}
