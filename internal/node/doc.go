// Package node assembles one scheduler process. It opens the data directory, Raft
// log, dispatcher and worker pool in that order, and closes them in reverse. The
// root package converts options to a [Config] and stored records to public values.
//
// Callers use the exported components of a [Node]:
//
//	Replica        reads the state and proposes commands
//	Runs           enqueues, queries, awaits and explains runs
//	Workflows      signals, updates, streams, retries and step logs
//	Storage        backups, restores, purges and repairs
//	Locks          distributed locks
//	Peers          queries that only another node can answer
//	Triggers       compiles and evaluates schedule triggers
//	RemoteWorkers  sessions of out-of-process workers
//
// The main internal components are lifecycle (startup and shutdown state),
// localWorker (the handler pool), dispatcherConnector (the pool's connection to the leader)
// and backpressureController (load shedding). No component refers to the Node.
//
// # Invariants
//
//   - A single node opens no port.
//   - A process changes its tasks within its session (store.SessionUpdate), so it keeps
//     its leases. Its pool gets the handlers first, and the dispatcher follows the stored
//     session.
//   - [FileVersions] orders the nodes' copies of a whole file. Package reconcile orders
//     the versions of each schedule, with its own history.
//   - Package failing decides that a job is failing, and the leader's troubleDetector that
//     it starves, hangs or grows without bound. Health, Explain, the log, alerts and
//     notifications present their verdicts.
package node
