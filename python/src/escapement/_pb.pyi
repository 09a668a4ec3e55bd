# Code generated from workers.proto by go generate. DO NOT EDIT.

import builtins as _b
from collections import abc as _abc

from google.protobuf.message import Message as _Message

class AppendItemsRequest(_Message):
    session: _b.int
    command: _b.bytes
    def __init__(self, *, session: _b.int = ..., command: _b.bytes = ...) -> None: ...

class AppendItemsResponse(_Message):
    codes: _abc.MutableSequence[_b.int]
    def __init__(self, *, codes: _abc.Iterable[_b.int] = ...) -> None: ...

class ReadStreamRequest(_Message):
    run: _b.bytes
    name: _b.str
    offset: _b.int
    def __init__(self, *, run: _b.bytes = ..., name: _b.str = ..., offset: _b.int = ...) -> None: ...

class ReadStreamResponse(_Message):
    items: _abc.MutableSequence[StreamItem]
    ended: _b.bool
    def __init__(self, *, items: _abc.Iterable[StreamItem] = ..., ended: _b.bool = ...) -> None: ...

class StreamItem(_Message):
    run: _b.bytes
    step: _b.str
    attempt: _b.int
    value: _b.bytes
    checkpoint: _b.int
    def __init__(self, *, run: _b.bytes = ..., step: _b.str = ..., attempt: _b.int = ..., value: _b.bytes = ..., checkpoint: _b.int = ...) -> None: ...

class SiteCall(_Message):
    session: _b.int
    node: _b.str
    id: _b.str
    def __init__(self, *, session: _b.int = ..., node: _b.str = ..., id: _b.str = ...) -> None: ...

class ExchangeRequest(_Message):
    call: SiteCall
    control: _b.bytes
    data: _b.bytes
    def __init__(self, *, call: SiteCall = ..., control: _b.bytes = ..., data: _b.bytes = ...) -> None: ...

class ExchangeResponse(_Message):
    reply: _b.bytes
    def __init__(self, *, reply: _b.bytes = ...) -> None: ...

class ClaimRunsRequest(_Message):
    session: _b.int
    cluster: _b.str
    leases: _abc.MutableSequence[Lease]
    list: _b.bool
    after: _b.bytes
    copies: _abc.MutableSequence[_b.bytes]
    def __init__(self, *, session: _b.int = ..., cluster: _b.str = ..., leases: _abc.Iterable[Lease] = ..., list: _b.bool = ..., after: _b.bytes = ..., copies: _abc.Iterable[_b.bytes] = ...) -> None: ...

class ClaimRunsResponse(_Message):
    ended: _abc.MutableSequence[Lease]
    held: _abc.MutableSequence[HeldRun]
    def __init__(self, *, ended: _abc.Iterable[Lease] = ..., held: _abc.Iterable[HeldRun] = ...) -> None: ...

class HeldRun(_Message):
    run: _b.bytes
    created: _b.int
    retries: _b.int
    def __init__(self, *, run: _b.bytes = ..., created: _b.int = ..., retries: _b.int = ...) -> None: ...

class SyncSiteRequest(_Message):
    session: _b.int
    cluster: _b.str
    status: _b.bytes
    clock_offset: _b.int
    file_version: _b.str
    takes_deletions: _b.bool
    deleted: _abc.MutableSequence[_b.int]
    purge_index: _b.int
    purged_index: _b.int
    def __init__(self, *, session: _b.int = ..., cluster: _b.str = ..., status: _b.bytes = ..., clock_offset: _b.int = ..., file_version: _b.str = ..., takes_deletions: _b.bool = ..., deleted: _abc.Iterable[_b.int] = ..., purge_index: _b.int = ..., purged_index: _b.int = ...) -> None: ...

class SiteDeletion(_Message):
    number: _b.int
    runs: _abc.MutableSequence[HeldRun]
    tenant: _b.str
    before: _b.int
    def __init__(self, *, number: _b.int = ..., runs: _abc.Iterable[HeldRun] = ..., tenant: _b.str = ..., before: _b.int = ...) -> None: ...

class SyncSiteResponse(_Message):
    resend: _b.bool
    file_name: _b.str
    file_version: _b.str
    file_data: _b.bytes
    file_error: _b.str
    poll_interval: _b.int
    deletions: _abc.MutableSequence[SiteDeletion]
    def __init__(self, *, resend: _b.bool = ..., file_name: _b.str = ..., file_version: _b.str = ..., file_data: _b.bytes = ..., file_error: _b.str = ..., poll_interval: _b.int = ..., deletions: _abc.Iterable[SiteDeletion] = ...) -> None: ...

class OpenSiteRequest(_Message):
    worker: OpenRequest
    cluster: _b.str
    epoch: _b.int
    attached: _b.bool
    refused: _b.bool
    def __init__(self, *, worker: OpenRequest = ..., cluster: _b.str = ..., epoch: _b.int = ..., attached: _b.bool = ..., refused: _b.bool = ...) -> None: ...

class OpenSiteResponse(_Message):
    session: _b.int
    cluster: _b.str
    refusal: _b.str
    def __init__(self, *, session: _b.int = ..., cluster: _b.str = ..., refusal: _b.str = ...) -> None: ...

class OpenRequest(_Message):
    name: _b.str
    tasks: _abc.MutableSequence[_b.str]
    slots: _b.int
    process: _b.int
    last: _b.int
    patience: _b.int
    app: _b.str
    generation: _b.int
    queues: _abc.MutableSequence[_b.str]
    level: _b.int
    labels: _abc.Mapping[_b.str, _b.str]
    resources: _abc.Mapping[_b.str, _b.int]
    packs: _b.bool
    defaults: _abc.Mapping[_b.str, _b.str]
    default_records: _b.bytes
    edition: _b.int
    previous_exit: ProcessExit
    def __init__(self, *, name: _b.str = ..., tasks: _abc.Iterable[_b.str] = ..., slots: _b.int = ..., process: _b.int = ..., last: _b.int = ..., patience: _b.int = ..., app: _b.str = ..., generation: _b.int = ..., queues: _abc.Iterable[_b.str] = ..., level: _b.int = ..., labels: _abc.Mapping[_b.str, _b.str] = ..., resources: _abc.Mapping[_b.str, _b.int] = ..., packs: _b.bool = ..., defaults: _abc.Mapping[_b.str, _b.str] = ..., default_records: _b.bytes = ..., edition: _b.int = ..., previous_exit: ProcessExit = ...) -> None: ...

class ProcessExit(_Message):
    cluster: _b.str
    session: _b.int
    cause: _b.int
    lived: _b.int
    summary: _b.str
    report: _b.str
    task: _b.str
    queue: _b.str
    run: _b.bytes
    fence: _b.int
    def __init__(self, *, cluster: _b.str = ..., session: _b.int = ..., cause: _b.int = ..., lived: _b.int = ..., summary: _b.str = ..., report: _b.str = ..., task: _b.str = ..., queue: _b.str = ..., run: _b.bytes = ..., fence: _b.int = ...) -> None: ...

class OpenResponse(_Message):
    session: _b.int
    max_payload: _b.int
    cluster: _b.str
    defaults_stored: _b.bool
    def __init__(self, *, session: _b.int = ..., max_payload: _b.int = ..., cluster: _b.str = ..., defaults_stored: _b.bool = ...) -> None: ...

class SetDefaultsRequest(_Message):
    session: _b.int
    defaults: _abc.Mapping[_b.str, _b.str]
    default_records: _b.bytes
    edition: _b.int
    def __init__(self, *, session: _b.int = ..., defaults: _abc.Mapping[_b.str, _b.str] = ..., default_records: _b.bytes = ..., edition: _b.int = ...) -> None: ...

class SetDefaultsResponse(_Message):
    def __init__(self) -> None: ...

class DeclareRequest(_Message):
    session: _b.int
    files: _abc.MutableSequence[ScheduleFile]
    schedules: _abc.MutableSequence[ScheduleRecord]
    queues: _abc.Mapping[_b.str, _b.str]
    prune: _b.bool
    zone: _b.str
    cluster: _b.str
    apply_changes: _b.bool
    def __init__(self, *, session: _b.int = ..., files: _abc.Iterable[ScheduleFile] = ..., schedules: _abc.Iterable[ScheduleRecord] = ..., queues: _abc.Mapping[_b.str, _b.str] = ..., prune: _b.bool = ..., zone: _b.str = ..., cluster: _b.str = ..., apply_changes: _b.bool = ...) -> None: ...

class ScheduleFile(_Message):
    name: _b.str
    data: _b.bytes
    def __init__(self, *, name: _b.str = ..., data: _b.bytes = ...) -> None: ...

class ScheduleRecord(_Message):
    command: _b.bytes
    by_name: _b.int
    def __init__(self, *, command: _b.bytes = ..., by_name: _b.int = ...) -> None: ...

class DeclareResponse(_Message):
    warnings: _abc.MutableSequence[_b.str]
    pending: _b.str
    def __init__(self, *, warnings: _abc.Iterable[_b.str] = ..., pending: _b.str = ...) -> None: ...

class FromWorker(_Message):
    attach: Attach
    credit: Credit
    ping: Ping
    retire: Retire
    def __init__(self, *, attach: Attach = ..., credit: Credit = ..., ping: Ping = ..., retire: Retire = ...) -> None: ...

class FromLeader(_Message):
    attached: Attached
    refused: Refused
    assign: Assign
    cancel: Cancel
    pong: Pong
    retired: Retired
    fragment: Fragment
    site_call: SiteCall
    def __init__(self, *, attached: Attached = ..., refused: Refused = ..., assign: Assign = ..., cancel: Cancel = ..., pong: Pong = ..., retired: Retired = ..., fragment: Fragment = ..., site_call: SiteCall = ...) -> None: ...

class Fragment(_Message):
    data: _b.bytes
    last: _b.bool
    def __init__(self, *, data: _b.bytes = ..., last: _b.bool = ...) -> None: ...

class Attach(_Message):
    session: _b.int
    term: _b.int
    credit: Credit
    held: _abc.MutableSequence[Lease]
    records: _b.bool
    cluster: _b.str
    fragments: _b.bool
    heartbeat_timeouts: _b.bool
    assigned_heartbeat_timeouts: _b.bool
    site: _b.bool
    site_calls: _b.bool
    def __init__(self, *, session: _b.int = ..., term: _b.int = ..., credit: Credit = ..., held: _abc.Iterable[Lease] = ..., records: _b.bool = ..., cluster: _b.str = ..., fragments: _b.bool = ..., heartbeat_timeouts: _b.bool = ..., assigned_heartbeat_timeouts: _b.bool = ..., site: _b.bool = ..., site_calls: _b.bool = ...) -> None: ...

class Credit(_Message):
    any: _b.int
    critical: _b.int
    slots: _b.int
    def __init__(self, *, any: _b.int = ..., critical: _b.int = ..., slots: _b.int = ...) -> None: ...

class Ping(_Message):
    sent: _b.int
    wall: _b.int
    said: _abc.MutableSequence[Said]
    pause: _b.int
    health: _b.int
    health_cause: _b.str
    memory_used: _b.int
    memory_available: _b.int
    round_trip: _b.int
    def __init__(self, *, sent: _b.int = ..., wall: _b.int = ..., said: _abc.Iterable[Said] = ..., pause: _b.int = ..., health: _b.int = ..., health_cause: _b.str = ..., memory_used: _b.int = ..., memory_available: _b.int = ..., round_trip: _b.int = ...) -> None: ...

class Said(_Message):
    fence: _b.int
    progress: _b.float
    note: _b.str
    def __init__(self, *, fence: _b.int = ..., progress: _b.float = ..., note: _b.str = ...) -> None: ...

class Retire(_Message):
    def __init__(self) -> None: ...

class Attached(_Message):
    term: _b.int
    ended: _abc.MutableSequence[Ended]
    def __init__(self, *, term: _b.int = ..., ended: _abc.Iterable[Ended] = ...) -> None: ...

class Refused(_Message):
    UNKNOWN: _b.int
    NOT_LEADING: _b.int
    NO_SESSION: _b.int
    ENDED: _b.int
    why: _b.int
    def __init__(self, *, why: _b.int = ...) -> None: ...

class Assign(_Message):
    at: _b.int
    runs: _abc.MutableSequence[Assignment]
    records: _b.bytes
    def __init__(self, *, at: _b.int = ..., runs: _abc.Iterable[Assignment] = ..., records: _b.bytes = ...) -> None: ...

class Assignment(_Message):
    run: _b.bytes
    fence: _b.int
    due: _b.int
    task: _b.str
    input: _b.bytes
    attempt: _b.int
    timeout: _b.int
    schedule: _b.str
    scheduled_at: _b.int
    traceparent: _b.str
    checkpoint: _b.bytes
    meta: _abc.Mapping[_b.str, _b.str]
    uses: _abc.Mapping[_b.str, _b.int]
    idempotency_key: _b.bytes
    exclusive: _b.bool
    at_most_once: _b.bool
    input_from: _b.bytes
    heartbeat_timeout: _b.int
    input_schedule: _b.str
    shared_trace: _b.bool
    tenant: _b.str
    tenant_known: _b.bool
    tick_time: _b.int
    tick_zone: _b.str
    tick_offset: _b.int
    period_start: _b.int
    period_start_offset: _b.int
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ..., due: _b.int = ..., task: _b.str = ..., input: _b.bytes = ..., attempt: _b.int = ..., timeout: _b.int = ..., schedule: _b.str = ..., scheduled_at: _b.int = ..., traceparent: _b.str = ..., checkpoint: _b.bytes = ..., meta: _abc.Mapping[_b.str, _b.str] = ..., uses: _abc.Mapping[_b.str, _b.int] = ..., idempotency_key: _b.bytes = ..., exclusive: _b.bool = ..., at_most_once: _b.bool = ..., input_from: _b.bytes = ..., heartbeat_timeout: _b.int = ..., input_schedule: _b.str = ..., shared_trace: _b.bool = ..., tenant: _b.str = ..., tenant_known: _b.bool = ..., tick_time: _b.int = ..., tick_zone: _b.str = ..., tick_offset: _b.int = ..., period_start: _b.int = ..., period_start_offset: _b.int = ...) -> None: ...

class Cancel(_Message):
    ended: _abc.MutableSequence[Ended]
    def __init__(self, *, ended: _abc.Iterable[Ended] = ...) -> None: ...

class Pong(_Message):
    sent: _b.int
    sent_wall: _b.int
    got: _b.int
    got_wall: _b.int
    at: _b.int
    contested: _b.bool
    def __init__(self, *, sent: _b.int = ..., sent_wall: _b.int = ..., got: _b.int = ..., got_wall: _b.int = ..., at: _b.int = ..., contested: _b.bool = ...) -> None: ...

class Retired(_Message):
    def __init__(self) -> None: ...

class Lease(_Message):
    run: _b.bytes
    fence: _b.int
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ...) -> None: ...

class Ended(_Message):
    UNKNOWN: _b.int
    LOST: _b.int
    CANCELED: _b.int
    TIMED_OUT: _b.int
    PREEMPTED: _b.int
    run: _b.bytes
    fence: _b.int
    why: _b.int
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ..., why: _b.int = ...) -> None: ...

class Report(_Message):
    UNKNOWN: _b.int
    SUCCEEDED: _b.int
    FAILED: _b.int
    PERMANENT: _b.int
    RETRY_AFTER: _b.int
    SNOOZED: _b.int
    RELEASED: _b.int
    INTERRUPTED: _b.int
    CANCELED: _b.int
    UNREADABLE: _b.int
    WAITS: _b.int
    MISFIT: _b.int
    run: _b.bytes
    fence: _b.int
    outcome: _b.int
    started: _b.int
    finished: _b.int
    result: _b.bytes
    error: _b.str
    panicked: _b.bool
    delay: _b.int
    heartbeat_timed_out: _b.bool
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ..., outcome: _b.int = ..., started: _b.int = ..., finished: _b.int = ..., result: _b.bytes = ..., error: _b.str = ..., panicked: _b.bool = ..., delay: _b.int = ..., heartbeat_timed_out: _b.bool = ...) -> None: ...

class ReportRequest(_Message):
    session: _b.int
    reports: _abc.MutableSequence[Report]
    records: _b.bytes
    def __init__(self, *, session: _b.int = ..., reports: _abc.Iterable[Report] = ..., records: _b.bytes = ...) -> None: ...

class ReportResponse(_Message):
    late: _abc.MutableSequence[_b.int]
    def __init__(self, *, late: _abc.Iterable[_b.int] = ...) -> None: ...

class CheckpointRequest(_Message):
    session: _b.int
    run: _b.bytes
    fence: _b.int
    data: _b.bytes
    def __init__(self, *, session: _b.int = ..., run: _b.bytes = ..., fence: _b.int = ..., data: _b.bytes = ...) -> None: ...

class CheckpointResponse(_Message):
    def __init__(self) -> None: ...

class SayRequest(_Message):
    session: _b.int
    speeches: _abc.MutableSequence[Speech]
    def __init__(self, *, session: _b.int = ..., speeches: _abc.Iterable[Speech] = ...) -> None: ...

class Speech(_Message):
    run: _b.bytes
    fence: _b.int
    attempt: _b.int
    offset: _b.int
    lines: _abc.MutableSequence[Line]
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ..., attempt: _b.int = ..., offset: _b.int = ..., lines: _abc.Iterable[Line] = ...) -> None: ...

class Line(_Message):
    number: _b.int
    time: _b.int
    source: _b.str
    level: _b.int
    text: _b.str
    def __init__(self, *, number: _b.int = ..., time: _b.int = ..., source: _b.str = ..., level: _b.int = ..., text: _b.str = ...) -> None: ...

class SayResponse(_Message):
    def __init__(self) -> None: ...

class WaitRequest(_Message):
    session: _b.int
    run: _b.bytes
    fence: _b.int
    queue: _b.str
    back: _b.bool
    def __init__(self, *, session: _b.int = ..., run: _b.bytes = ..., fence: _b.int = ..., queue: _b.str = ..., back: _b.bool = ...) -> None: ...

class WaitResponse(_Message):
    again: _b.bool
    def __init__(self, *, again: _b.bool = ...) -> None: ...

class StepsRequest(_Message):
    session: _b.int
    run: _b.bytes
    fence: _b.int
    add: _b.bytes
    get: _b.bytes
    cancel: _b.bytes
    live: _b.int
    level: _b.bool
    broadcast_targets: _b.bool
    inherited: _b.str
    page: _b.bytes
    def __init__(self, *, session: _b.int = ..., run: _b.bytes = ..., fence: _b.int = ..., add: _b.bytes = ..., get: _b.bytes = ..., cancel: _b.bytes = ..., live: _b.int = ..., level: _b.bool = ..., broadcast_targets: _b.bool = ..., inherited: _b.str = ..., page: _b.bytes = ...) -> None: ...

class StepsResponse(_Message):
    record: _b.bytes
    missed: _b.bool
    live: _abc.MutableSequence[_b.bytes]
    last: _b.int
    level: _b.int
    broadcast_targets: _b.bytes
    settled: _abc.MutableSequence[_b.bytes]
    unsettled: _abc.MutableSequence[_b.bytes]
    next: _b.bytes
    def __init__(self, *, record: _b.bytes = ..., missed: _b.bool = ..., live: _abc.Iterable[_b.bytes] = ..., last: _b.int = ..., level: _b.int = ..., broadcast_targets: _b.bytes = ..., settled: _abc.Iterable[_b.bytes] = ..., unsettled: _abc.Iterable[_b.bytes] = ..., next: _b.bytes = ...) -> None: ...

class CloseRequest(_Message):
    session: _b.int
    def __init__(self, *, session: _b.int = ...) -> None: ...

class CloseResponse(_Message):
    def __init__(self) -> None: ...

class EnqueueRequest(_Message):
    calls: _b.bytes
    traceparent: _b.str
    runs: _abc.MutableSequence[NamedRun]
    trace_context: _b.str
    handler_tenant: _b.str
    def __init__(self, *, calls: _b.bytes = ..., traceparent: _b.str = ..., runs: _abc.Iterable[NamedRun] = ..., trace_context: _b.str = ..., handler_tenant: _b.str = ...) -> None: ...

class NamedRun(_Message):
    id: _b.bytes
    task: _b.str
    input: _b.bytes
    options: _b.str
    delay: _b.int
    at: _b.int
    unique: _b.str
    def __init__(self, *, id: _b.bytes = ..., task: _b.str = ..., input: _b.bytes = ..., options: _b.str = ..., delay: _b.int = ..., at: _b.int = ..., unique: _b.str = ...) -> None: ...

class EnqueueResponse(_Message):
    existing: _abc.MutableSequence[ExistingRun]
    runs: _abc.MutableSequence[_b.bytes]
    read_handler_tenant: _b.bool
    def __init__(self, *, existing: _abc.Iterable[ExistingRun] = ..., runs: _abc.Iterable[_b.bytes] = ..., read_handler_tenant: _b.bool = ...) -> None: ...

class RunRequest(_Message):
    run: _b.bytes
    waiter: _b.bytes
    waiter_fence: _b.int
    handler_wait: HandlerWait
    def __init__(self, *, run: _b.bytes = ..., waiter: _b.bytes = ..., waiter_fence: _b.int = ..., handler_wait: HandlerWait = ...) -> None: ...

class HandlerWait(_Message):
    runs: _abc.MutableSequence[_b.bytes]
    fences: _abc.MutableSequence[_b.int]
    lenient: _b.bool
    keeps_permit: _b.bool
    strict: _b.bool
    def __init__(self, *, runs: _abc.Iterable[_b.bytes] = ..., fences: _abc.Iterable[_b.int] = ..., lenient: _b.bool = ..., keeps_permit: _b.bool = ..., strict: _b.bool = ...) -> None: ...

class RunResponse(_Message):
    run: _b.bytes
    def __init__(self, *, run: _b.bytes = ...) -> None: ...

class FindRequest(_Message):
    task: _b.str
    key: _b.str
    tenant: _b.str
    def __init__(self, *, task: _b.str = ..., key: _b.str = ..., tenant: _b.str = ...) -> None: ...

class FindResponse(_Message):
    run: _b.bytes
    def __init__(self, *, run: _b.bytes = ...) -> None: ...

class WatchRequest(_Message):
    run: _b.bytes
    fence: _b.int
    seq: _b.int
    def __init__(self, *, run: _b.bytes = ..., fence: _b.int = ..., seq: _b.int = ...) -> None: ...

class WatchResponse(_Message):
    next: WatchRequest
    publisher: _b.bytes
    finished: _b.bool
    def __init__(self, *, next: WatchRequest = ..., publisher: _b.bytes = ..., finished: _b.bool = ...) -> None: ...

class ListRequest(_Message):
    filter: _b.bytes
    def __init__(self, *, filter: _b.bytes = ...) -> None: ...

class ListResponse(_Message):
    runs: _abc.MutableSequence[_b.bytes]
    more: _b.bool
    def __init__(self, *, runs: _abc.Iterable[_b.bytes] = ..., more: _b.bool = ...) -> None: ...

class CancelResponse(_Message):
    def __init__(self) -> None: ...

class SignalRequest(_Message):
    run: _b.bytes
    name: _b.str
    value: _b.bytes
    extended: ExtendedSignal
    def __init__(self, *, run: _b.bytes = ..., name: _b.str = ..., value: _b.bytes = ..., extended: ExtendedSignal = ...) -> None: ...

class ExtendedSignal(_Message):
    name: _b.str
    key: _b.str
    start: _b.bytes
    sender: _b.bytes
    trace_context: _b.str
    def __init__(self, *, name: _b.str = ..., key: _b.str = ..., start: _b.bytes = ..., sender: _b.bytes = ..., trace_context: _b.str = ...) -> None: ...

class SignalResponse(_Message):
    run: _b.bytes
    again: _b.bool
    def __init__(self, *, run: _b.bytes = ..., again: _b.bool = ...) -> None: ...

class UpdateResponse(_Message):
    run: _b.bytes
    def __init__(self, *, run: _b.bytes = ...) -> None: ...

class AwaitReplyRequest(_Message):
    run: _b.bytes
    name: _b.str
    key: _b.str
    def __init__(self, *, run: _b.bytes = ..., name: _b.str = ..., key: _b.str = ...) -> None: ...

class AwaitReplyResponse(_Message):
    reply: _b.bytes
    def __init__(self, *, reply: _b.bytes = ...) -> None: ...

class LogsRequest(_Message):
    run: _b.bytes
    attempt: _b.int
    last: _b.int
    follow: _b.bool
    def __init__(self, *, run: _b.bytes = ..., attempt: _b.int = ..., last: _b.int = ..., follow: _b.bool = ...) -> None: ...

class LogsResponse(_Message):
    speeches: _abc.MutableSequence[Speech]
    def __init__(self, *, speeches: _abc.Iterable[Speech] = ...) -> None: ...

class Fault(_Message):
    name: _b.str
    key: _b.str
    run: _b.bytes
    what: _b.str
    retry_after: _b.int
    def __init__(self, *, name: _b.str = ..., key: _b.str = ..., run: _b.bytes = ..., what: _b.str = ..., retry_after: _b.int = ...) -> None: ...

class ExistingRun(_Message):
    call: _b.int
    run: _b.bytes
    merged: _b.bool
    def __init__(self, *, call: _b.int = ..., run: _b.bytes = ..., merged: _b.bool = ...) -> None: ...

class RescheduleRequest(_Message):
    command: _b.bytes
    def __init__(self, *, command: _b.bytes = ...) -> None: ...

class NamedRescheduleRequest(_Message):
    run: _b.bytes
    due_now: _b.bool
    delay: _b.int
    at: _b.int
    priority: _b.str
    queue: _b.str
    def __init__(self, *, run: _b.bytes = ..., due_now: _b.bool = ..., delay: _b.int = ..., at: _b.int = ..., priority: _b.str = ..., queue: _b.str = ...) -> None: ...

class RescheduleResponse(_Message):
    def __init__(self) -> None: ...

class EditSchedulesRequest(_Message):
    action: _b.str
    edits: _abc.MutableSequence[ScheduleEdit]
    def __init__(self, *, action: _b.str = ..., edits: _abc.Iterable[ScheduleEdit] = ...) -> None: ...

class ScheduleEdit(_Message):
    id: _b.str
    fields: _b.bytes
    run: _b.bytes
    record: ScheduleRecord
    zone_resolved: _b.bool
    option_flags: _b.int
    explicit_options: _abc.MutableSequence[_b.str]
    handler_tenant: _b.str
    def __init__(self, *, id: _b.str = ..., fields: _b.bytes = ..., run: _b.bytes = ..., record: ScheduleRecord = ..., zone_resolved: _b.bool = ..., option_flags: _b.int = ..., explicit_options: _abc.Iterable[_b.str] = ..., handler_tenant: _b.str = ...) -> None: ...

class EditSchedulesResponse(_Message):
    results: _abc.MutableSequence[ScheduleResult]
    read_handler_tenant: _b.bool
    def __init__(self, *, results: _abc.Iterable[ScheduleResult] = ..., read_handler_tenant: _b.bool = ...) -> None: ...

class ScheduleResult(_Message):
    outcome: _b.str
    code: _b.int
    message: _b.str
    fault: Fault
    field: _b.str
    moved: _b.bool
    previous_tenant: _b.str
    warnings: _abc.MutableSequence[ScheduleWarning]
    def __init__(self, *, outcome: _b.str = ..., code: _b.int = ..., message: _b.str = ..., fault: Fault = ..., field: _b.str = ..., moved: _b.bool = ..., previous_tenant: _b.str = ..., warnings: _abc.Iterable[ScheduleWarning] = ...) -> None: ...

class ScheduleWarning(_Message):
    kind: _b.str
    text: _b.str
    def __init__(self, *, kind: _b.str = ..., text: _b.str = ...) -> None: ...

class ReadSchedulesRequest(_Message):
    id: _b.str
    tenants: _abc.MutableSequence[_b.str]
    tasks: _abc.MutableSequence[_b.str]
    queues: _abc.MutableSequence[_b.str]
    prefix: _b.str
    text: _b.str
    by_paused: _b.bool
    paused: _b.bool
    failing: _b.bool
    after: _b.str
    limit: _b.int
    records: _b.bool
    def __init__(self, *, id: _b.str = ..., tenants: _abc.Iterable[_b.str] = ..., tasks: _abc.Iterable[_b.str] = ..., queues: _abc.Iterable[_b.str] = ..., prefix: _b.str = ..., text: _b.str = ..., by_paused: _b.bool = ..., paused: _b.bool = ..., failing: _b.bool = ..., after: _b.str = ..., limit: _b.int = ..., records: _b.bool = ...) -> None: ...

class ReadSchedulesResponse(_Message):
    schedules: _abc.MutableSequence[ScheduleInfo]
    more: _b.bool
    def __init__(self, *, schedules: _abc.Iterable[ScheduleInfo] = ..., more: _b.bool = ...) -> None: ...

class ScheduleInfo(_Message):
    id: _b.str
    version: _b.int
    task: _b.str
    queue: _b.str
    tenant: _b.str
    paused: _b.bool
    declared: _b.bool
    next: _b.int
    definition: _b.bytes
    record: _b.bytes
    inherited: _b.bytes
    def __init__(self, *, id: _b.str = ..., version: _b.int = ..., task: _b.str = ..., queue: _b.str = ..., tenant: _b.str = ..., paused: _b.bool = ..., declared: _b.bool = ..., next: _b.int = ..., definition: _b.bytes = ..., record: _b.bytes = ..., inherited: _b.bytes = ...) -> None: ...

class Status(_Message):
    details: _abc.MutableSequence[StatusDetail]
    def __init__(self, *, details: _abc.Iterable[StatusDetail] = ...) -> None: ...

class StatusDetail(_Message):
    type_url: _b.str
    value: _b.bytes
    def __init__(self, *, type_url: _b.str = ..., value: _b.bytes = ...) -> None: ...
