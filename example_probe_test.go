package scheduler_test

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/escapement-go/scheduler"
)

func ExampleScheduler_ReadinessHandler() {
	s, err := scheduler.New()
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /readyz", s.ReadinessHandler())
	mux.Handle("GET /livez", s.LivenessHandler())

	for _, path := range []string{"/readyz", "/livez"} {
		res := httptest.NewRecorder()
		mux.ServeHTTP(res, httptest.NewRequest(http.MethodGet, path, nil))
		fmt.Printf("%s: %d %s", path, res.Code, res.Body)
	}
	// Output:
	// /readyz: 503 node has not been started
	// /livez: 200 ok
}
