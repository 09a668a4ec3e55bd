package stat_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// messages are templates of typical Go errors. Placeholders: $w word, $n number, $h
// hex, $u UUID, $i address, $d duration, $p path, $e email, $t time, $l word list.
var messages = strings.Split(strings.TrimSpace(`
dial tcp $i: connect: connection refused
dial tcp $i: i/o timeout
dial tcp: lookup $w.internal on $i: no such host
read tcp $i->$i: read: connection reset by peer
read tcp $i->$i: i/o timeout
write tcp $i->$i: write: broken pipe
Post "https://$w.example.com/v1/charge/$n": context deadline exceeded (Client.Timeout exceeded while awaiting headers)
Post "https://$w.example.com/v1/charge/$n": EOF
Get "http://$i/health": dial tcp $i: connect: connection refused
ERROR: duplicate key value violates unique constraint "$w_pkey" (SQLSTATE 23505)
ERROR: deadlock detected (SQLSTATE 40P01)
ERROR: canceling statement due to statement timeout (SQLSTATE 57014)
ERROR: relation "$w" does not exist (SQLSTATE 42P01)
FATAL: sorry, too many clients already (SQLSTATE 53300)
FATAL: password authentication failed for user "$w" (SQLSTATE 28P01)
failed to connect to host=$w user=app database=main: server error (FATAL: the database system is starting up (SQLSTATE 57P03))
context deadline exceeded
context canceled
rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing dial tcp $i: connect: connection refused"
rpc error: code = DeadlineExceeded desc = context deadline exceeded
rpc error: code = NotFound desc = account $n not found
rpc error: code = ResourceExhausted desc = quota exceeded for project $w
open $p: no such file or directory
open $p: permission denied
write $p: no space left on device
invoice $n: customer $u has no address
invoice $n: amount $n is negative
send mail to $e: 550 5.1.1 user unknown
send mail to $e: 421 4.7.0 try again later
S3: PutObject: api error SlowDown: Please reduce your request rate. (request $h)
S3: GetObject: api error NoSuchKey: The specified key does not exist. (request $h)
S3: GetObject: api error AccessDenied: Access Denied (request $h)
json: cannot unmarshal string into Go struct field $w.amount of type int64
unexpected end of JSON input
invalid character '<' looking for beginning of value
redis: connection pool timeout
MOVED $n $i
runtime error: index out of range [$n] with length $n
runtime error: invalid memory address or nil pointer dereference
tenant $w: rate limit of $n per minute reached, retry in $d
report for $l is not ready
http 503 from upstream $w after $d
http 429 from upstream $w after $d
lock held by node $w since $t
image $p: unsupported format $w
x509: certificate has expired or is not yet valid: current time $t is after $t
`), "\n")

var names = strings.Fields("alpha bravo charlie delta echo foxtrot golf hotel india juliet kilo lima mike november oscar papa quebec romeo sierra tango " +
	"uniform victor whiskey xray yankee zulu orders users payments invoices db-eu-1 db-us-2 cache search ledger")

var blank = regexp.MustCompile(`\$[a-z]`)

func fill(message string, r *rand.Rand) string {
	word := func() string { return names[r.IntN(len(names))] }
	return blank.ReplaceAllStringFunc(message, func(kind string) string {
		switch kind {
		case "$n":
			return fmt.Sprint(r.IntN(100_000))
		case "$h":
			return fmt.Sprintf("%016X", r.Uint64())
		case "$u":
			return fmt.Sprintf("%08x-%04x-7%03x-8%03x-%012x", r.Uint32(), r.IntN(65536), r.IntN(4096), r.IntN(4096), r.Uint64()>>16)
		case "$i":
			return fmt.Sprintf("10.%d.%d.%d:%d", r.IntN(255), r.IntN(255), r.IntN(255), 1024+r.IntN(60000))
		case "$d":
			return time.Duration(r.Int64N(90e9)).Round(time.Millisecond).String()
		case "$p":
			return "/var/" + word() + "/" + word() + "-" + fmt.Sprint(r.IntN(999)) + ".tmp"
		case "$e":
			return word() + "@" + word() + ".example"
		case "$t":
			return time.Unix(1.7e9+r.Int64N(1e7), 0).UTC().Format(time.RFC3339)
		case "$l":
			list := make([]string, 1+r.IntN(4))
			for i := range list {
				list[i] = word()
			}
			return strings.Join(list, ", ")
		default:
			return word()
		}
	})
}

// Measures pairwise F1 against the generating templates.
func TestGroups_RecoverTemplates(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 2, 20)) {
		r := rand.New(rand.NewPCG(seed, 3))
		var groups stat.Groups
		kinds, found, both := make(map[int]float64), make(map[int]float64), make(map[[2]int]float64)
		for range 3000 {
			kind := int(float64(len(messages)) * r.Float64() * r.Float64()) // skewed distribution
			group := groups.Add(fill(messages[kind], r))
			kinds[kind]++
			found[group]++
			both[[2]int{kind, group}]++
		}
		f1 := 2 * pairs(both) / (pairs(kinds) + pairs(found))
		t.Logf("seed %d: %d kinds of errors in %d groups, pair F1 %.4f", seed, len(kinds), len(found), f1)
		if f1 < 0.98 {
			t.Errorf("seed %d: %d kinds of errors in %d groups, pair F1 %.3f, want 0.98", seed, len(kinds), len(found), f1)
		}
	}
}

func pairs[K comparable](counts map[K]float64) (n float64) {
	for _, c := range counts {
		n += c * (c - 1)
	}
	return n
}

func TestGroups_RenderTemplate(t *testing.T) {
	var groups stat.Groups
	for _, text := range []string{
		"invoice 4711: customer \"Mei\" has no address\nstack", "invoice 4712: customer \"Jo\" has no address", "", "dial tcp 10.0.0.1:80: refused",
	} {
		groups.Add(text)
	}
	if got, want := groups.Text(0), `invoice … customer "…" has no address`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := groups.Text(1); got != "" {
		t.Errorf("template of an empty message = %q", got)
	}
}

func TestGroups_AreBounded(t *testing.T) {
	var groups stat.Groups
	last := 0
	for i := range 1000 {
		last = groups.Add(strings.Repeat("a", i+1) + " failed")
	}
	if last != -1 {
		t.Errorf("Add = %d, want -1", last)
	}
}

func TestGroups_TruncatesBetweenWords(t *testing.T) {
	var groups stat.Groups
	want := strings.Repeat("x", 290)
	if got := groups.Text(groups.Add(want + " first.last@example.com")); got != want {
		t.Errorf("got %q, want only the first word", got)
	}
}
