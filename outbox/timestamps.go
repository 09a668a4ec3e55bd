package outbox

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tinylib/msgp/msgp"
)

// Debounced rows are ranked by the database's clock, because the writers' clocks may
// disagree. The database appends a timestamp to such a row's body when the row is
// inserted, and another when it is first claimed. Each is a space followed by decimal
// Unix microseconds. Columns would require a migration of existing tables.

// withTimestamp returns a SQL expression that appends the current time to body.
// body is itself a SQL expression, whose value is a byte string.
func (b *Box) withTimestamp(body string) string {
	switch b.database {
	case Postgres:
		return "CAST(" + body + " AS bytea) || convert_to(' ' || CAST(extract(epoch FROM statement_timestamp()) * 1000000 AS bigint), 'UTF8')"
	case MySQL:
		return "CONCAT(CAST(" + body + " AS BINARY), ' ', TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)))"
	default:
		// All writers share a host. In a UTF-16 database, || truncates to an even
		// length, which the trailing space absorbs.
		return fmt.Sprintf("CAST(%s || x'%x' AS blob)", body, fmt.Sprintf(" %d ", time.Now().UnixMicro()))
	}
}

// splitTimestamps splits an outbox row's body into the encoded call and the times when
// the row was written and first claimed (Unix microseconds, 0 if absent). A malformed
// body is returned whole, so that decoding it reports the error.
func splitTimestamps(body []byte) (call []byte, written, claimed int64) {
	rest, err := msgp.Skip(body)
	if err != nil {
		return body, 0, 0
	}

	var times [2]int64
	for i, field := range strings.Fields(string(rest)) {
		micros, err := strconv.ParseUint(field, 10, 63)
		if err != nil || i >= len(times) {
			return body, 0, 0
		}
		times[i] = int64(micros)
	}
	return body[:len(body)-len(rest)], times[0], times[1]
}
