package inputlimit

// protocolFields holds the fields of the worker protocol whose limit is not the default one.
var protocolFields = map[string]Limit{
	// Nodes shorten or drop these. Refusing one would lose a result, a log or a session.
	"Report.error": payload, "Line.text": payload, "Said.note": payload,
	"ProcessExit.summary": payload, "ProcessExit.report": payload,
	"EnqueueRequest.traceparent": payload, "EnqueueRequest.trace_context": payload, "ExtendedSignal.trace_context": payload,

	// JSON documents, which may hold payloads. Their own fields have limits; see CheckJSON.
	"NamedRun.options": payload,

	// JSON documents by task.
	"OpenRequest.defaults":        {Bytes: maxText, Items: maxBatch, values: &payload},
	"SetDefaultsRequest.defaults": {Bytes: maxText, Items: maxBatch, values: &payload},

	"OpenRequest.labels": standard, "OpenRequest.resources": standard,
	"ReadSchedulesRequest.tenants": standard, "ReadSchedulesRequest.tasks": standard, "ReadSchedulesRequest.queues": standard,
}

// OfProtocol returns the limit of a string, list or map of the worker protocol, such as
// "OpenRequest.tasks". A bytes field is a payload, even as an item of a list.
//
// Lists are batches by default, since a worker cannot shorten the list of its leases or tasks.
func OfProtocol(field string) Limit {
	if l, ok := protocolFields[field]; ok {
		return l
	}
	return batch
}

// MapValue returns the limit of the values of a protocol map that has limit l.
func (l Limit) MapValue() Limit { return l.Member("") }
