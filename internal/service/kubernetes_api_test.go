package service

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestKubernetesAPI_ReadsReplicas(t *testing.T) {
	cases := map[string]struct {
		status int
		body   string
		want   replicaCount
		fails  bool
	}{
		"shrinking": {status: 200, body: `{"spec": {"replicas": 3}, "status": {"replicas": 5}}`, want: replicaCount{3, 5}},
		"empty":     {status: 200, body: `{}`},
		"forbidden": {status: 403, body: `{"spec": {"replicas": 1}}`, fails: true},
		"truncated": {status: 200, body: `{"spec": {"replicas": 1`, fails: true},
		"offset":    {status: 200, body: `{"spec": {"replicas": 3, "ordinals": {"start": 3}}}`, fails: true},
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		dir, name := path.Split(r.URL.Path)
		if dir != "/apis/apps/v1/namespaces/jobs/statefulsets/" || r.Header.Get("Authorization") != "Bearer for-"+name {
			t.Errorf("unexpected request for %s with %v", r.URL, r.Header)
		}
		w.WriteHeader(cases[name].status)
		fmt.Fprint(w, cases[name].body)
	}))
	defer server.Close()

	dir := t.TempDir()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for name, c := range cases {
		for file, text := range map[string]string{"namespace": "jobs", "token": "for-" + name + "\n", "ca.crt": string(ca)} {
			apitest.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
		}
		api := kubernetesAPI{address: server.Listener.Addr().String(), accountDir: dir, statefulSet: name}
		if got, err := api.replicas(t.Context()); got != c.want || (err != nil) != c.fails {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
