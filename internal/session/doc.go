// Package session implements the protocol between a worker pool and the dispatcher
// on another node.
//
//	Client.Run (worker)                          Server.Serve (leader)
//	│── attach: session, tasks, capacity, leases ──▶│ Dispatcher.Attach
//	│◀─ attached: term, ended leases; or refused ───│
//	│◀─ assign: runs and due times ─────────────────│ Worker.Assign
//	│◀─ cancel: ended or preempted leases ──────────│ Worker.Cancel, Worker.Preempt
//	│── credit ────────────────────────────────────▶│ Dispatcher.SetCapacity
//	│── ping: send time, health ───────────────────▶│ checks term and session
//	│◀─ pong: leader's clocks; or refused ──────────│
//	│── retire ────────────────────────────────────▶│ ServerConfig.Retire
//	│◀─ remaining assignments, then retired ────────│
//	│              disconnect or timeout            │ Dispatcher.Detach
//
// Attempt results are Raft commands and do not use this protocol.
//
// # Reconnecting
//
// The worker redials after an error, timeout, or leader or session change, and
// keeps its leases meanwhile. Frames are not acknowledged. Instead, each attach
// reconciles the worker's leases with the replicated state: ended leases are
// canceled before starts resume, and missing ones are resent. The pool ignores
// duplicate assignments.
//
// A deposed leader would treat its successor's leases as ended, so the worker
// rejects terms below the highest it has seen.
//
// # Start deadline
//
// The leader reassigns an unreachable worker's runs after a lease timeout, which
// restarts with each new leader. The worker must stop starting attempts before
// then. Its deadline is TTL after it sent the last acknowledged ping or attach.
// Running attempts continue; if their leases expire, they are canceled with
// [worker.ErrLeaseLost] on reconnect. Exclusive attempts are canceled 0.4 TTL after
// the deadline, before another worker can get the run.
//
// An idle worker may ping less often to reduce leader load. Each ping announces the
// extra delay, and every hop extends its timeout to match. The first assignment
// triggers an immediate ping.
//
// # Due times
//
// No attempt starts early by the leader's clock. Due times are absolute on the
// leader's monotonic clock, so queueing adds no delay. The worker converts them
// using a lower bound on the clock offset (see clockOffset), which makes attempts
// late by the fastest recent one-way trip. Half a round trip would not be a bound,
// because paths can be asymmetric.
//
// # Transport
//
// A [Conn] carries frames. A follower uses [Relay] to connect a remote worker to
// the leader; times and terms remain end to end.
//
// Between nodes ([NewConn]), a frame is a 4-byte big-endian body length, a kind
// byte, and a msgp body of at most 8 MiB. Anything else closes the connection with
// [ErrProtocol]. Runs are sent as stored, with each spec listed once per frame.
//
// # Concurrency
//
// [Server.Serve] and [Client.Run] wait for all their goroutines. The dispatcher
// calls in with its locks held, so its messages are only queued. A write deadline
// disconnects a stalled worker long before the queue fills.
package session
