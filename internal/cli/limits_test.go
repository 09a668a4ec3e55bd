package cli_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/queuespec"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// A limitExample is a value of a queue's or tenant's setting, as each interface spells it.
type limitExample struct {
	value            any
	json, file, flag string
}

// limitExamples has an example for each type of setting.
var limitExamples = []limitExample{
	{1, `1`, `1`, `1`},
	{true, `true`, `true`, `true`},
	{"007", `"007"`, `007`, `007`},
	{scheduler.ByKey, `"by_key"`, `by_key`, `by_key`},
	{scheduler.Rate{N: 9, Per: time.Hour, Burst: 2}, `{"n":9,"per":"1h","burst":2}`, `{n: 9, per: 1h, burst: 2}`, `n=9,per=1h,burst=2`},
	{scheduler.Breaker{Share: 0.5, Min: 3, Within: time.Hour, MaxPause: time.Minute}, `{"share":0.5,"min":3,"within":"1h","max_pause":"1m"}`, `{share: 0.5, min: 3, within: 1h, max_pause: 1m}`, `share=0.5,min=3,within=1h,max_pause=1m`},
	{scheduler.NewResources(map[string]int{"cpu": 0, "gpu": scheduler.Unlimited}), `{"cpu":0,"gpu":-1}`, `{cpu: 0, gpu: unlimited}`, `cpu=0,gpu=unlimited`},
}

type limitField struct {
	limitExample
	name, goName string
}

func (f limitField) set(settings any) {
	reflect.ValueOf(settings).Elem().FieldByName(f.goName).Set(reflect.ValueOf(f.value))
}

func (f limitField) asFlag() string {
	return " --" + strings.ReplaceAll(f.name, "_", "-") + "=" + f.flag
}
func (f limitField) asJSON() string { return `{"` + f.name + `":` + f.json + `}` }

// limitFields returns the fields of T, which must be those of table.
func limitFields[T any](t *testing.T, table queuespec.Table) (fields []limitField) {
	t.Helper()
	var names []string
	for f := range reflect.TypeFor[T]().Fields() {
		i := slices.IndexFunc(limitExamples, func(e limitExample) bool { return reflect.TypeOf(e.value) == f.Type })
		if i < 0 {
			t.Fatalf("limitExamples has no %v for %s", f.Type, f.Name)
		}
		name := strings.ToLower(regexp.MustCompile(`\B[A-Z]`).ReplaceAllString(f.Name, "_$0"))
		names = append(names, name)
		fields = append(fields, limitField{limitExamples[i], name, f.Name})
	}
	slices.Sort(names)
	apitest.WantEqual(t, "settings", slices.Sorted(maps.Keys(table)), names)
	return fields
}

func (sh *shell) wantStatus(route, body string, status int, ifMatch ...string) *httptest.ResponseRecorder {
	sh.Helper()
	method, path, _ := strings.Cut(route, " ")
	r := httptest.NewRequestWithContext(sh.ctx, method, "/jobs/api/v1/"+path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer token"}, "Content-Type": {"application/json"}, "If-Match": ifMatch}
	w := httptest.NewRecorder()
	sh.handler.ServeHTTP(w, r)
	if w.Code != status {
		sh.Fatalf("%s %s: got %d %s, want %d", route, body, w.Code, w.Body, status)
	}
	return w
}

func (sh *shell) declare(limits ...store.Queue) {
	sh.Helper()
	apitest.NoError(sh.T, apitest.Root.Node(sh.sched).Replica.DeclareQueues(sh.ctx, limits, "test", 1, slog.New(slog.DiscardHandler)))
}

func (sh *shell) declareInFile(section, name string, f limitField) {
	sh.Helper()
	file, err := commandfile.Parse(fmt.Appendf(nil, "%s:\n  007: {}\n  %s: {%s: %s}\n", section, name, f.name, f.file))
	apitest.NoError(sh.T, err)
	_, set, err := reload.Handlers(file, nil)
	apitest.NoError(sh.T, err)
	sh.declare(slices.AppendSeq(slices.Collect(maps.Values(set.Queues)), maps.Values(set.Tenants))...)
}

func (sh *shell) wantTenant(name string, want scheduler.Tenant) {
	sh.Helper()
	got, err := sh.sched.Tenant(sh.ctx, name)
	apitest.NoError(sh.T, err)
	apitest.WantEqual(sh.T, name, got, want)
}

func (sh *shell) wantQueue(name string, want scheduler.Queue) {
	sh.Helper()
	var got scheduler.QueueStats
	apitest.NoError(sh.T, json.Unmarshal(sh.wantStatus("GET queues/"+name, "", 200).Body.Bytes(), &got))
	apitest.WantEqual(sh.T, name, got.Queue(), want)
}

func TestLongQueueSettings_SurviveEveryInterface(t *testing.T) {
	fields := append(limitFields[scheduler.Queue](t, queuespec.Queue), limitField{
		limitExample{scheduler.Breaker{OnRetryAfter: true}, `{"on_retry_after":true}`, `{on_retry_after: true}`, `on_retry_after=true`}, "breaker", "Breaker",
	}, limitField{
		limitExample{scheduler.Breaker{OnRetryAfter: true}, `{"on_retry_after":true}`, `{on_retry_after: true}`, `on_retry_after=true`}, "key_breaker", "KeyBreaker",
	})
	withServer(t, func(sh *shell) {
		fromWorker := func(name, settings string) {
			q, err := apitest.Root.DecodeQueue(name, []byte(settings))
			apitest.NoError(sh.T, err)
			sh.declare(q)
		}
		for via, set := range map[string]func(name string, f limitField){
			"go": func(name string, f limitField) {
				var q scheduler.Queue
				f.set(&q)
				apitest.NoError(sh.T, sh.sched.SetQueue(sh.ctx, name, q))
			},
			"http":   func(name string, f limitField) { sh.wantStatus("PATCH queues/"+name, f.asJSON(), 200) },
			"cli":    func(name string, f limitField) { sh.run("queues set "+name+f.asFlag(), 0) },
			"file":   func(name string, f limitField) { sh.declareInFile("queues", name, f) },
			"worker": func(name string, f limitField) { fromWorker(name, f.asJSON()) },
		} {
			for i, f := range fields {
				time.Sleep(time.Second) // the API limits the rate of writes

				var want scheduler.Queue
				name, other := fmt.Sprint(via, i, "-", f.name), fields[(i+1)%len(fields)]
				f.set(&want)
				set(name, f)
				sh.wantQueue(name, want)

				other.set(&want)
				sh.wantStatus("PATCH queues/"+name, other.asJSON(), 200)
				sh.wantQueue(name, want)

				sent, err := apitest.Root.EncodeQueue(apitest.Root.Node(sh.sched).Replica.Queue(name).Queue)
				apitest.NoError(sh.T, err)
				fromWorker(name+"-copy", string(sent))
				sh.wantQueue(name+"-copy", want)
			}
		}
	})
}

func TestLongTenantSettings_SurviveEveryInterface(t *testing.T) {
	var defaults scheduler.Tenant // inherited values must not become the tenant's own
	fields := limitFields[scheduler.Tenant](t, queuespec.Tenant)
	for _, f := range fields {
		f.set(&defaults)
		if f.value == 1 && f.name != "weight" {
			fields = append(fields, limitField{limitExample{scheduler.Unlimited, `-1`, `unlimited`, `unlimited`}, f.name, f.goName})
		}
	}
	defaults.Like = ""

	withServer(t, func(sh *shell) {
		for via, set := range map[string]func(name string, f limitField){
			"go": func(name string, f limitField) {
				apitest.NoError(sh.T, sh.sched.UpdateTenant(sh.ctx, name, func(t *scheduler.Tenant) error { f.set(t); return nil }))
			},
			"put":    func(name string, f limitField) { sh.wantStatus("PUT tenants/"+name, f.asJSON(), 200) },
			"patch":  func(name string, f limitField) { sh.wantStatus("PATCH tenants/"+name, f.asJSON(), 200) },
			"set":    func(name string, f limitField) { sh.run("tenants set "+name+f.asFlag(), 0) },
			"update": func(name string, f limitField) { sh.run("tenants update "+name+f.asFlag(), 0) },
			"file":   func(name string, f limitField) { sh.declareInFile("tenants", name, f) },
		} {
			for i, f := range fields {
				time.Sleep(time.Second) // the API limits the rate of writes

				var want scheduler.Tenant
				name, other := fmt.Sprint(via, "-", f.name, i), fields[(i+1)%len(fields)]
				f.set(&want)
				set(name, f)
				sh.wantTenant(name, want)

				edited := want
				other.set(&edited)
				sh.wantStatus("PATCH tenants/"+name, other.asJSON(), 200)
				sh.wantStatus("PUT tenants/copy", sh.wantStatus("GET tenants/"+name+"/settings", "", 200).Body.String(), 200)
				sh.wantTenant("copy", edited)

				sh.run("tenants update "+name+" --unset "+other.name, 0)
				sh.wantTenant(name, want)
			}
		}
	}, scheduler.WithTenant(scheduler.AnyTenant, defaults), scheduler.WithTenant("007", scheduler.Tenant{}))
}

func TestTenants_UpdateKeepsAndSetReportsOtherSettings(t *testing.T) {
	withServer(t, func(sh *shell) {
		if out := sh.run("tenants set free --max-waiting 9 --max-uses cpu=5,gpu=0,disk=1 --json", 0, `\}\s*$`); !json.Valid([]byte(out)) {
			sh.Errorf("got %q, want JSON", out)
		}
		sh.run("tenants update free --max-uses cpu=6 --unset max-uses.disk", 0)
		sh.run("tenants update free --limit 1 --unset limit", 2, "given twice")
		sh.run("tenants update free --unset limt", 2, "no setting")
		sh.run("tenants update free --limit 1 --weight -2", 2, "weight")
		sh.wantTenant("free", scheduler.Tenant{MaxWaiting: 9, MaxUses: `{"cpu":6,"gpu":0}`})

		sh.run("tenants set free --limit 3 --max-uses cpu=7", 0, `Removed max_uses.gpu=0, max_waiting=9\.`)
		sh.run("tenants settings free", 0, `^limit: +3\nmax_uses.cpu: +7\n$`)
	})
}

func TestTenants_ConcurrentUpdatesAreNotLost(t *testing.T) {
	withServer(t, func(sh *shell) {
		tag := sh.wantStatus("GET tenants/free/settings", "", 200).Header().Get("ETag")
		interfere := sync.OnceFunc(func() { sh.wantStatus("PATCH tenants/free", `{"weight": 2}`, 200, tag) })
		apitest.NoError(sh.T, sh.sched.UpdateTenant(sh.ctx, "free", func(t *scheduler.Tenant) error {
			interfere()
			t.Limit++
			return nil
		}))
		sh.wantStatus("PUT tenants/free", `{}`, http.StatusPreconditionFailed, tag)
		sh.wantTenant("free", scheduler.Tenant{Limit: 1, Weight: 2})
	})
}

func TestTenants_UpdateWorksAtEarlierFormatLevel(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("tenants update free --limit 1", 0)
		sh.wantTenant("free", scheduler.Tenant{Limit: 1, Weight: 2})
	}, apitest.WithMaxLevel(store.Level5), scheduler.WithTenant("free", scheduler.Tenant{Weight: 2}))
}

func TestTenants_ListInPages(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, name := range []string{"b2", "a", "b1", "b3"} {
			apitest.NoError(sh.T, sh.sched.SetTenant(sh.ctx, name, scheduler.Tenant{}))
		}
		apitest.Enqueue(sh.T, sh.sched, echo, "", scheduler.ForTenant("c"), scheduler.In(time.Hour))
		for query, want := range map[string]string{
			"tenants?limit=2":                   "{[{a} {b1}] 5 b1}",
			"tenants?limit=2&prefix=b&after=b1": "{[{b2} {b3}] 3 }",
			"tenants?limit=2&busiest=true":      "{[{c} {a}] 5 }",
			"queues?omit_tenants=true":          "{[] 0 }",
		} {
			var page struct {
				Tenants []struct{ Name string }
				Total   int
				Next    string
			}
			apitest.NoError(sh.T, json.Unmarshal(sh.wantStatus("GET "+query, "", 200).Body.Bytes(), &page))
			apitest.WantEqual(sh.T, query, fmt.Sprint(page), want)
		}
		sh.wantStatus("GET tenants?busiest=true&after=a", "", http.StatusBadRequest)
	})
}
