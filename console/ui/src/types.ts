// Code generated from openapi.json by go generate ./console. DO NOT EDIT.

export type Attempt = {
  error?: string;
  fence?: number;
  finished?: string;
  number: number;
  outcome?: string;
  started?: string;
  worker?: string;
};

export type Audit = {
  changes: Array<Changed>;
  next?: number;
};

export type Backfill = {
  from: string;
  pace?: string;
  to: string;
};

export type Backfilled = {
  ticks: number;
};

export type BackupHealth = {
  error?: string;
  file?: string;
  since?: string;
  time?: string;
};

export type BlockedKey = {
  error?: string;
  failures?: number;
  key: string;
  retry_at?: string;
  run: string;
  step?: string;
  task: string;
  tenant?: string;
  waiting: number;
};

export type BringBack = {
  at: string;
};

export type Bulk = {
  count?: number;
  first?: number;
  note?: string;
  rate?: number;
};

export type BulkChange = {
  count?: number;
  note?: string;
  options: OptionChanges;
  rate?: number;
};

export type Calendar = {
  except: Array<CalendarPart>;
};

export type CalendarPart = {
  days?: Array<string>;
  from?: string;
  ics?: string;
  length?: string;
  match?: Array<string>;
  skip?: Array<string>;
  to?: string;
  window?: string;
};

export type Calendars = {
  calendars: Array<string>;
};

export type Cause = {
  cause: string;
  error: string;
  failed: number;
  first?: string;
  last?: string;
  n: number;
  queue: string;
  retrying: number;
  run: string;
  task: string;
};

export type Causes = {
  causes: Array<Cause>;
};

export type Change = {
  field: string;
  from: string;
  to: string;
};

export type Changed = {
  action: string;
  author?: string;
  count?: number;
  detail?: string;
  filter?: string;
  from?: string;
  index: number;
  note?: string;
  operation?: string;
  refused?: boolean;
  target?: string;
  time: string;
  until?: string;
  value?: Record<string, unknown>;
  value_omitted?: boolean;
};

export type Cluster = {
  alerts?: Array<Need>;
  disk_free?: number;
  disk_used?: number;
  health: Health;
  nodes: Array<Node>;
  stats: Stats;
  workers: Array<Worker>;
};

export type Coming = {
  at: string;
  n: number;
};

export type Count = {
  cause?: string;
  ever_failed?: number;
  failed_attempts?: number;
  n: number;
  queue?: string;
  state?: string;
  task?: string;
  tenant?: string;
  time?: string;
  took_p50?: string;
  took_p99?: string;
};

export type Day = {
  day: string;
  late?: number;
  outcomes: Record<string, number>;
  took_p50?: string;
  took_p99?: string;
};

export type Days = {
  days: Array<Day>;
  zone: string;
};

export type Demand = {
  held: number;
  oldest: string;
  queue: string;
  ready: number;
  running: number;
  slots: number;
  upcoming?: number;
  upcoming_peak?: number;
  upcoming_work?: string;
  work: string;
};

export type Demands = {
  queues: Array<Demand>;
  slots: number;
};

export type Drain = {
  clears_in?: string;
  enqueued: number;
  finished: number;
  trend: string;
  window: string;
};

export type EnqueueResult = {
  id?: string;
  outcome: string;
};

export type EraseOptions = {
  note?: string;
};

export type Erasure = {
  canceled: number;
  refused?: string;
  remaining?: Array<Leftover>;
  runs: number;
  schedules: number;
  settings: boolean;
  unpurged_sites?: Array<string>;
  versions: number;
};

export type Explanation = {
  ahead?: number;
  gates?: Array<Gate>;
  outdated?: OutdatedOptions;
  question?: string;
  reason: string;
  run: Run;
};

export type FailedCleanup = {
  retrying?: boolean;
  run: string;
  step: string;
  undo?: boolean;
};

export type Fault = {
  field?: string;
  hint?: string;
  pos?: number;
  text: string;
};

export type Fields = {
  after?: string;
  after_all?: Array<string>;
  at_most_once?: boolean;
  attempts?: number | string;
  backoff?: string;
  backoff_factor?: number;
  backoff_jitter?: number;
  broadcast?: "fail_if_lost" | "skip_if_lost" | "reassign_if_lost";
  canary?: {
    failures?: number;
    max_latency?: string;
    runs?: number;
    share: number;
  };
  catch_up?: "latest" | "none" | "all";
  catch_up_age?: string;
  catch_up_count?: number;
  catch_up_pace?: string;
  cost?: number;
  cron?: string;
  custom?: {
    name: string;
    params?: unknown;
  };
  dialect?: string;
  dst?: "run-once" | "skip" | "shift" | "both";
  end?: string;
  every?: string;
  except?: Array<{
    days: Array<string>;
  } | {
    calendar: string;
  } | {
    length: string;
    window: string;
  } | {
    ics: string;
    match?: Array<string>;
    skip?: Array<string>;
  } | {
    from: string;
    to: string;
  }>;
  exclusive?: boolean;
  expire_after?: string;
  hash_key?: string;
  heartbeat_timeout?: string;
  id?: string;
  input?: unknown;
  jitter?: string;
  key?: string;
  max_backoff?: string;
  max_runs?: number;
  meta?: Record<string, string>;
  note?: string;
  once_per?: "day" | "week" | "month";
  overlap?: string;
  pause_on_failure?: string;
  paused?: boolean;
  preemptible?: boolean;
  priority?: "low" | "normal" | "high" | "critical";
  queue?: string;
  requires?: Record<string, Array<string> | string>;
  retain?: string;
  retain_failed?: string;
  shared_trace?: boolean;
  start?: string;
  start_within?: string;
  steps?: Array<StepFields>;
  strict_retry?: boolean;
  task?: string;
  tenant?: string;
  timeout?: string;
  times?: Array<string>;
  total_timeout?: string;
  uses?: Record<string, number>;
  working_days?: Fields['except'];
  zone?: string;
};

export type FieldsPatch = {
  after?: unknown;
  after_all?: unknown;
  at_most_once?: unknown;
  attempts?: unknown;
  backoff?: unknown;
  backoff_factor?: unknown;
  backoff_jitter?: unknown;
  broadcast?: unknown;
  canary?: unknown;
  catch_up?: unknown;
  catch_up_age?: unknown;
  catch_up_count?: unknown;
  catch_up_pace?: unknown;
  cost?: unknown;
  cron?: unknown;
  custom?: unknown;
  dialect?: unknown;
  dst?: unknown;
  end?: unknown;
  every?: unknown;
  except?: unknown;
  exclusive?: unknown;
  expire_after?: unknown;
  hash_key?: unknown;
  heartbeat_timeout?: unknown;
  id?: unknown;
  input?: unknown;
  jitter?: unknown;
  key?: unknown;
  max_backoff?: unknown;
  max_runs?: unknown;
  meta?: unknown;
  note?: unknown;
  once_per?: unknown;
  overlap?: unknown;
  pause_on_failure?: unknown;
  paused?: unknown;
  preemptible?: unknown;
  priority?: unknown;
  queue?: unknown;
  requires?: unknown;
  retain?: unknown;
  retain_failed?: unknown;
  shared_trace?: unknown;
  start?: unknown;
  start_within?: unknown;
  steps?: unknown;
  strict_retry?: unknown;
  task?: unknown;
  tenant?: unknown;
  timeout?: unknown;
  times?: unknown;
  total_timeout?: unknown;
  uses?: unknown;
  working_days?: unknown;
  zone?: unknown;
};

export type Figures = {
  failed_share: number;
  lateness_p50?: string;
  lateness_p99?: string;
  longest_wait?: string;
  per_second: number;
  usual?: UsualFigures;
};

export type Finding = {
  computed_at?: string;
  examples?: Array<string>;
  rule: string;
  schedule?: string;
  schedules?: number;
  severity: string;
  shared?: boolean;
  text: string;
};

export type Findings = {
  computed_at?: string;
  findings: Array<Finding>;
};

export type FirstTick = {
  at: string;
  schedule: string;
  task: string;
  tenant?: string;
};

export type FollowTaskRequest = {
  dry_run?: boolean;
};

export type FollowTaskResult = {
  changes: Array<PlacementChange>;
  disputed?: Array<string>;
  dry_run: boolean;
  options: Array<string>;
  schedules: number;
};

export type Forecast = {
  computed_at?: string;
  counts: Array<Load>;
  incomplete?: boolean;
  most?: Load;
  omitted?: number;
  schedules?: Array<FirstTick>;
};

export type Gate = {
  by?: string;
  have?: number;
  latest?: string;
  most?: number;
  name: string;
  open: boolean;
  provisional?: boolean;
  reason?: string;
  retry_after?: boolean;
  until?: string;
};

export type Health = {
  applied?: number;
  backup?: BackupHealth;
  leader?: string;
  leader_since?: string;
  level?: number;
  node?: string;
  offsite?: OffsiteHealth;
  ok: boolean;
  pressure?: string;
  problems?: Array<HealthProblem>;
  reasons?: Array<string>;
  role?: string;
  volatile?: boolean;
};

export type HealthProblem = {
  kind: string;
  reason: string;
  severity: string;
  subject?: string;
};

export type LateResult = {
  error?: string;
  fence?: number;
  finished?: string;
  number: number;
  outcome?: string;
  result?: unknown;
  started?: string;
  worker?: string;
};

export type LeftAlone = {
  n: number;
  reason: string;
};

export type Leftover = {
  count: number;
  examples?: Array<string>;
  kind: string;
  pending?: boolean;
  reason: string;
};

export type Load = {
  n: number;
  schedules: number;
  time: string;
};

export type LogLine = {
  attempt: number;
  level: string;
  number: number;
  source: string;
  text: string;
  time: string;
};

export type Mark = {
  at: string;
  late?: string;
  outcome: string;
  run?: string;
  state?: string;
  trial?: boolean;
};

export type Message = {
  index: number;
  topic?: string;
};

export type Meta = {
  allowed: Array<string>;
  features: Array<string>;
  node: string;
  now: string;
  read_only: boolean;
  release?: string;
  retention?: string;
  title?: string;
  unauthenticated?: boolean;
  user?: string;
  version: string;
  zone: string;
};

export type Minute = {
  failed?: number;
  failed_attempts?: number;
  failed_earlier?: number;
  n: number;
};

export type Need = {
  kind: string;
  level: string;
  message?: NeedMessage;
  proof?: string;
  since?: string;
  text?: string;
  title: string;
  values: NeedAbout;
};

export type NeedAbout = {
  cause?: string;
  count?: number;
  failed?: number;
  gate?: string;
  limit?: number;
  node?: string;
  outcome?: string;
  problem?: string;
  queue?: string;
  remedy?: string;
  retrying?: number;
  run?: string;
  schedule?: string;
  schedules?: number;
  signal?: string;
  site?: string;
  sites?: Array<string>;
  subject?: string;
  task?: string;
  usual?: string;
  wait?: string;
};

export type NeedMessage = {
  id?: string;
  parts?: Array<NeedMessage>;
  text: string;
};

export type NextTick = {
  at: string;
  schedule: string;
  task: string;
};

export type Node = {
  address?: string;
  behind?: number;
  clock_drift?: number;
  clock_error?: string;
  clock_offset?: string;
  contact?: string;
  edition?: number;
  health?: Health;
  id: string;
  leader?: boolean;
  observer?: boolean;
  self?: boolean;
  status?: string;
  voter: boolean;
};

export type ObjectiveList = {
  objectives: Array<TaskObjective>;
};

export type OffsiteHealth = {
  error?: string;
  snapshot?: string;
  synced?: string;
};

export type Operation = {
  action: string;
  began: string;
  declared?: number;
  done: number;
  ended?: string;
  expected: number;
  filter: string;
  id: string;
  left?: Array<LeftAlone>;
  note?: string;
  options?: string;
  outcomes?: RetryOutcomes;
  reason?: string;
  skipped?: number;
  state: string;
  undoable?: boolean;
  user?: string;
  warnings?: Array<Warning>;
};

export type OptionChanges = {
  attempts?: number | string;
  backoff?: string;
  backoff_factor?: number;
  backoff_jitter?: number;
  expire_after?: string;
  from_task?: Array<string>;
  heartbeat_timeout?: string;
  max_backoff?: string;
  priority?: "low" | "normal" | "high" | "critical";
  queue?: string;
  requires?: Record<string, Array<string> | string>;
  timeout?: string;
  total_timeout?: string;
  uses?: Record<string, number>;
};

export type OptionDifference = {
  n: number;
  text: string;
};

export type OutdatedOptions = {
  options: Array<string>;
  run: string;
  task: string;
  text: string;
};

export type Overview = {
  counting?: boolean;
  figures: Figures;
  longest: Array<Run>;
  needs: Array<Need>;
  next: Array<NextTick>;
  nodes?: Array<Node>;
  queues: Array<Queue>;
  states: Record<string, number>;
};

export type Part = {
  name: string;
  run: string;
  state: string;
};

export type PauseGroup = {
  author?: string;
  n: number;
  operation?: string;
};

export type PlacementChange = {
  example: string;
  from: string;
  option: string;
  schedules: number;
  to: string;
};

export type PlannedStep = {
  action: string;
  after_failure?: boolean;
  blocking?: boolean;
  idempotency_key?: string;
  new_key?: boolean;
  parent: string;
  queue: string;
  reason: string;
  run: string;
  state: string;
  step: string;
  task: string;
};

export type Preview = {
  differences?: Array<OptionDifference>;
  examples: Array<Run>;
  go: string;
  left?: Array<LeftAlone>;
  matching: number;
  outdated?: Array<OutdatedOptions>;
  paused_by?: Array<PauseGroup>;
  refused?: string;
  schedules?: Array<string>;
  warnings?: Array<Warning>;
  will: number;
  workflows?: number;
};

export type Problem = {
  by?: string;
  changes?: Array<Change>;
  detail?: string;
  erasure?: Erasure;
  error_payloads?: unknown;
  expr?: string;
  field?: string;
  holder?: string;
  in?: string;
  key?: string;
  path?: Array<string>;
  pos?: number;
  retry_after?: string;
  run?: string;
  status: number;
  tenant?: string;
  title: string;
  type: string;
  version?: number;
  what?: string;
};

export type PublishedState = {
  run: string;
  state: unknown;
};

export type Pulse = {
  from: string;
  minutes: Array<Minute>;
  soon: Array<Coming>;
};

export type Queue = {
  active?: number;
  blocked?: Array<BlockedKey>;
  blocked_keys?: number;
  breaker?: Record<string, unknown>;
  closed?: boolean;
  drain?: Drain;
  ended?: Array<number>;
  gates?: Record<string, number>;
  held_until?: string;
  key_breaker?: Record<string, unknown>;
  key_limit?: number;
  key_max_active?: number;
  key_rate?: Rate;
  later?: number;
  leased: number;
  limit?: number;
  longest?: string;
  max_active?: number;
  max_waiting?: number;
  name: string;
  oldest?: Run;
  ordered?: boolean;
  paused?: boolean;
  rate?: Rate;
  ready?: number;
  retrying?: number;
  routing?: string;
  strict_rate?: boolean;
  tripped?: Array<TrippedKey>;
  tripped_keys?: number;
  tripped_omitted?: number;
  waiting: number;
  warnings?: Array<Warning>;
};

export type QueueBounds = {
  breaker?: Record<string, unknown>;
  key_breaker?: Record<string, unknown>;
  key_limit?: number;
  key_max_active?: number;
  key_rate?: Record<string, unknown>;
  limit?: number;
  max_active?: number;
  max_waiting?: number;
  ordered?: boolean;
  rate?: Record<string, unknown>;
  routing?: string;
  strict_rate?: boolean;
};

export type QueueStats = {
  active?: number;
  breaker?: Record<string, unknown>;
  closed?: boolean;
  key_breaker?: Record<string, unknown>;
  key_limit?: number;
  key_max_active?: number;
  key_rate?: Rate;
  leased: number;
  limit?: number;
  max_active?: number;
  max_waiting?: number;
  name: string;
  ordered?: boolean;
  paused?: boolean;
  rate?: Rate;
  routing?: string;
  strict_rate?: boolean;
  tripped_keys?: number;
  waiting: number;
};

export type Queues = {
  queues: Array<Queue>;
  tenants?: Array<TenantStats>;
};

export type Rate = {
  burst?: number;
  n?: number;
  per?: string;
};

export type RescheduleRequest = {
  at?: string;
  in?: string;
  priority?: string;
  queue?: string;
};

export type Resolution = {
  at: string;
  by?: string;
  note?: string;
  was: string;
};

export type ResolveRequest = {
  result?: unknown;
};

export type ResolvedRun = {
  continued: boolean;
  run: Run;
  warnings?: Array<Warning>;
};

export type RetryOutcomes = {
  failed: number;
  pending: number;
  succeeded: number;
};

export type RetryPlan = {
  change_refusal?: string;
  differences?: Array<string>;
  needs_confirmation?: boolean;
  omitted?: number;
  outdated?: OutdatedOptions;
  refusal?: string;
  run: string;
  steps: Array<PlannedStep>;
  strict?: boolean;
  warnings?: Array<Warning>;
};

export type RetryStepsRequest = {
  steps: Array<string>;
};

export type Rollback = {
  version: number;
};

export type Run = {
  attempt?: number;
  attempts?: Array<Attempt>;
  broadcast?: string;
  canceled?: boolean;
  cause?: string;
  continued_as?: string;
  crashes?: number;
  created?: string;
  debounce_key?: string;
  debounced_calls?: number;
  due?: string;
  error?: string;
  error_payloads?: unknown;
  error_types?: Array<string>;
  failed_attempts?: number;
  failed_cleanup?: Array<FailedCleanup>;
  failed_in_a_row?: number;
  failures?: number;
  fence?: number;
  finally?: boolean;
  finished?: string;
  gist?: string;
  id: string;
  input?: unknown;
  interrupts?: number;
  key?: string;
  late_results?: Array<LateResult>;
  meta?: Record<string, string>;
  needs?: Array<string>;
  nominal?: string;
  note?: string;
  options?: Record<string, unknown>;
  outcome_unknown?: boolean;
  panicked?: boolean;
  parent?: string;
  paused?: boolean;
  paused_until?: string;
  priority: string;
  progress?: number;
  published?: unknown;
  queue?: string;
  rejected?: boolean;
  resolution?: Resolution;
  result?: unknown;
  retrying?: boolean;
  schedule?: string;
  signal?: string;
  signal_kind?: string;
  site_attempt?: number;
  snoozes?: number;
  started?: string;
  state: string;
  step?: string;
  step_kind?: string;
  step_number?: number;
  steps?: number;
  task: string;
  tenant?: string;
  timed_out?: boolean;
  undo?: boolean;
  undo_with_parent?: boolean;
  undone?: boolean;
  unique_key?: string;
  unread_signals?: Array<UnreadSignal>;
  update?: string;
  warnings?: Array<Warning>;
  worker?: string;
};

export type RunComparison = {
  changes?: Array<Change>;
  last_success?: string;
  logs_hidden?: boolean;
  logs_incomplete?: boolean;
  new_lines?: Array<string>;
  omitted_lines?: number;
  succeeded_at?: string;
};

export type RunPage = {
  next?: string;
  runs: Array<Run>;
  searched?: string;
  total?: number;
  warnings?: Array<Warning>;
};

export type RunStream = {
  items: number;
  name: string;
};

export type RunStreamItem = {
  attempt: number;
  checkpoint?: number;
  offset: number;
  run: string;
  step?: string;
  value?: unknown;
};

export type RunStreamList = {
  streams: Array<RunStream>;
};

export type Runs = {
  results?: Array<EnqueueResult>;
  runs: Array<Run>;
  warnings?: Array<Warning>;
};

export type ScanProgress = {
  read?: number;
  scan: string;
  total?: number;
};

export type Schedule = {
  changed?: string;
  created?: string;
  declared?: boolean;
  definition?: Fields;
  findings?: Array<Finding>;
  id: string;
  inherited?: Record<string, unknown>;
  last?: Array<Mark>;
  live?: Array<string>;
  next?: string;
  paused?: boolean;
  queue?: string;
  says: Words;
  says_in_full?: Words;
  since?: string;
  soon?: Array<string>;
  task?: string;
  tenant?: string;
  took?: string;
  trial?: number;
  trigger?: Record<string, unknown>;
  version?: number;
  waiting?: number;
  warnings?: Array<Warning>;
  zone?: string;
};

export type ScheduleBatchRequest = {
  schedules: Array<Fields>;
};

export type ScheduleBatchResult = {
  id: string;
  moved?: boolean;
  outcome: string;
  previous_tenant?: string;
  problem?: Problem;
  warnings?: Array<Warning>;
};

export type ScheduleBatchResults = {
  failed: number;
  results: Array<ScheduleBatchResult>;
  warnings?: Array<Warning>;
};

export type ScheduleBulkOptions = {
  count?: number;
  note?: string;
  rate?: number;
};

export type Schedules = {
  next?: string;
  schedules: Array<Schedule>;
  shared_findings?: Array<Finding>;
  total?: number;
};

export type Setting = {
  name: string;
  usual?: boolean;
  value?: string;
};

export type Settings = {
  settings: Array<Setting>;
};

export type SiteSchedule = {
  failed: number;
  id: string;
  last_error?: string;
  last_failure?: string;
  last_outcome?: string;
  last_success?: string;
  paused?: boolean;
  retrying?: boolean;
  runs: number;
};

export type SiteStatus = {
  access?: string;
  alerts?: Array<string>;
  clock_offset?: number;
  file?: string;
  file_version?: string;
  last_seen?: string;
  omitted?: number;
  problems?: Array<HealthProblem>;
  schedules?: Array<SiteSchedule>;
};

export type Sites = {
  next?: string;
  sites: Array<Worker>;
  total?: number;
};

export type Stats = {
  history: number;
  live: number;
  queues?: Array<QueueStats>;
  schedules: number;
  tenants?: Array<TenantStats>;
  unflushed?: number;
};

export type Status = {
  alerts: Array<Need>;
  nodes: Array<Node>;
  partial?: boolean;
};

export type Step = {
  after?: Array<string>;
  attempt?: number;
  attempts?: Array<Attempt>;
  broadcast?: string;
  canceled?: boolean;
  cause?: string;
  column: number;
  continued_as?: string;
  crashes?: number;
  created?: string;
  debounce_key?: string;
  debounced_calls?: number;
  due?: string;
  error?: string;
  error_payloads?: unknown;
  error_types?: Array<string>;
  failed_attempts?: number;
  failed_cleanup?: Array<FailedCleanup>;
  failed_in_a_row?: number;
  failures?: number;
  fence?: number;
  finally?: boolean;
  finished?: string;
  gist?: string;
  id: string;
  input?: unknown;
  interrupts?: number;
  key?: string;
  lane: number;
  late_results?: Array<LateResult>;
  meta?: Record<string, string>;
  needs?: Array<string>;
  nominal?: string;
  note?: string;
  options?: Record<string, unknown>;
  outcome_unknown?: boolean;
  panicked?: boolean;
  parent?: string;
  parts?: Array<Part>;
  paused?: boolean;
  paused_until?: string;
  priority: string;
  progress?: number;
  published?: unknown;
  queue?: string;
  rejected?: boolean;
  resolution?: Resolution;
  result?: unknown;
  retrying?: boolean;
  schedule?: string;
  signal?: string;
  signal_kind?: string;
  site_attempt?: number;
  snoozes?: number;
  started?: string;
  state: string;
  step?: string;
  step_kind?: string;
  step_number?: number;
  steps?: number;
  task: string;
  tenant?: string;
  timed_out?: boolean;
  undo?: boolean;
  undo_with_parent?: boolean;
  undone?: boolean;
  unique_key?: string;
  unread_signals?: Array<UnreadSignal>;
  update?: string;
  warnings?: Array<Warning>;
  worker?: string;
};

export type StepFields = {
  at_most_once?: Fields['at_most_once'];
  attempts?: Fields['attempts'];
  backoff?: Fields['backoff'];
  backoff_factor?: Fields['backoff_factor'];
  backoff_jitter?: Fields['backoff_jitter'];
  broadcast?: Fields['broadcast'];
  cost?: Fields['cost'];
  exclusive?: Fields['exclusive'];
  expire_after?: Fields['expire_after'];
  finally?: boolean;
  from?: string;
  heartbeat_timeout?: Fields['heartbeat_timeout'];
  input?: Fields['input'];
  keep_dependents?: boolean;
  key?: Fields['key'];
  max_backoff?: Fields['max_backoff'];
  meta?: Fields['meta'];
  name: string;
  needs?: Array<string>;
  optional?: boolean;
  pause_on_failure?: Fields['pause_on_failure'];
  preemptible?: Fields['preemptible'];
  priority?: Fields['priority'];
  queue?: Fields['queue'];
  repeat_with_needs?: boolean;
  requires?: Fields['requires'];
  retain?: Fields['retain'];
  retain_failed?: Fields['retain_failed'];
  shared_trace?: Fields['shared_trace'];
  start_within?: Fields['start_within'];
  strict_retry?: Fields['strict_retry'];
  task: Fields['task'];
  tenant?: Fields['tenant'];
  timeout?: Fields['timeout'];
  total_timeout?: Fields['total_timeout'];
  undo?: boolean;
  uses?: Fields['uses'];
};

export type Submission = {
  at?: string;
  at_most_once?: boolean;
  attempts?: number | string;
  backoff?: string;
  backoff_factor?: number;
  backoff_jitter?: number;
  broadcast?: "fail_if_lost" | "skip_if_lost" | "reassign_if_lost";
  cost?: number;
  debounce?: string;
  debounce_delay?: string;
  debounce_max_delay?: string;
  exclusive?: boolean;
  expire_after?: string;
  heartbeat_timeout?: string;
  id?: string;
  in?: string;
  input?: unknown;
  key?: string;
  max_backoff?: string;
  meta?: Record<string, string>;
  name?: string;
  pause_on_failure?: string;
  payload?: unknown;
  preemptible?: boolean;
  priority?: string;
  queue?: string;
  requires?: Record<string, Array<string> | string>;
  retain?: string;
  retain_failed?: string;
  shared_trace?: boolean;
  start_within?: string;
  strict_retry?: boolean;
  task?: string;
  tenant?: string;
  timeout?: string;
  total_timeout?: string;
  unique?: string;
  unique_for?: string;
  unique_per_tenant?: boolean;
  uses?: Record<string, number>;
};

export type Submissions = {
  runs: Array<Submission>;
  skip_duplicates?: boolean;
};

export type Tally = {
  counts: Array<Count>;
  total: number;
};

export type Task = {
  attempts?: number;
  defaults?: Record<string, unknown>;
  description?: string;
  failed?: number;
  n: number;
  params?: Record<string, string>;
  queue?: string;
  queues?: Array<string>;
  schedules?: Array<string>;
  task: string;
  tenant?: string;
  timeout?: string;
  took_p50?: string;
  took_p99?: string;
  workers?: Array<string>;
};

export type TaskCommand = {
  command?: string;
  description?: string;
};

export type TaskObjective = {
  every?: string;
  last_success?: string;
  missed?: number;
  overdue?: number;
  reason?: string;
  run?: string;
  runs?: number;
  since?: string;
  state: string;
  task: string;
  tenant?: string;
  tolerate: number;
  within?: string;
};

export type Tasks = {
  tasks: Array<Task>;
};

export type TenantBounds = {
  calls?: Rate;
  like?: string;
  limit?: number;
  max_schedules?: number;
  max_uses?: Record<string, number>;
  max_uses_per_run?: Record<string, number>;
  max_waiting?: number;
  rate?: Rate;
  weight?: number;
};

export type TenantLimitsPatch = {
  calls?: Record<string, unknown>;
  like?: string;
  limit?: number;
  max_schedules?: number;
  max_uses?: Record<string, number>;
  max_uses_per_run?: Record<string, number>;
  max_waiting?: number;
  rate?: Record<string, unknown>;
  weight?: number;
};

export type TenantPage = {
  next?: string;
  tenants: Array<TenantStats>;
  total: number;
};

export type TenantStats = {
  calls?: Rate;
  leased: number;
  like?: string;
  limit?: number;
  max_schedules?: number;
  max_uses?: Record<string, number>;
  max_uses_per_run?: Record<string, number>;
  max_waiting?: number;
  name: string;
  paused?: boolean;
  rate?: Rate;
  uses?: Record<string, number>;
  waiting: number;
  weight: number;
};

export type Tick = {
  at: string;
  backfilled?: boolean;
  decided?: string;
  late?: string;
  outcome: string;
  reason?: string;
  run?: string;
  state?: string;
  took?: string;
  trial?: boolean;
  until?: string;
  version?: number;
};

export type TickAnswer = {
  at: string;
  run?: Run;
  tick: Tick;
  ticks?: Array<Tick>;
  truncated?: boolean;
};

export type Ticks = {
  deleted?: string;
  deleted_by?: string;
  more?: string;
  soon?: Array<string>;
  ticks: Array<Tick>;
  zone: string;
};

export type TriggerPreview = {
  fault?: Fault;
  findings?: Array<Finding>;
  next?: Array<string>;
  says?: Words;
  zone?: string;
};

export type TriggerQuestion = {
  after?: string;
  cron?: string;
  dialect?: string;
  dst?: string;
  end?: string;
  every?: string;
  from?: string;
  hash_key?: string;
  jitter?: string;
  once_per?: string;
  schedule?: string;
  start?: string;
  ticks?: number;
  times?: Array<string>;
  zone?: string;
};

export type TrippedKey = {
  attempts: number;
  failed: number;
  held_until?: string;
  key: string;
  tenant?: string;
};

export type UnreadSignal = {
  at?: string;
  by?: string;
  name: string;
  undecodable?: boolean;
  update?: boolean;
  value?: unknown;
};

export type UpdateOrStartRequest = {
  start: Submission;
  value?: unknown;
};

export type UpdateReply = {
  run: string;
  step: string;
  value?: unknown;
};

export type UsualFigures = {
  failed_share: number;
  per_second: number;
};

export type Version = {
  at: string;
  author?: string;
  changes?: Array<Change>;
  current?: boolean;
  input?: unknown;
  note?: string;
  on_trial?: boolean;
  says: Words;
  task: string;
  tenant?: string;
  trial?: string;
  trigger: Record<string, unknown>;
  version: number;
};

export type Versions = {
  versions: Array<Version>;
};

export type Warning = {
  kind: string;
  text: string;
};

export type Words = {
  en: string;
  zh: string;
};

export type Worker = {
  app?: string;
  connected?: boolean;
  edition?: number;
  generation?: number;
  health?: number;
  health_cause?: string;
  labels?: Record<string, string>;
  node: string;
  remote?: boolean;
  resources?: Record<string, number>;
  runs?: number;
  since?: string;
  site?: SiteStatus;
  slots: number;
  stopping?: boolean;
  tasks?: Array<string>;
};

export type WorkerCanary = {
  failures?: number;
  max_latency?: string;
  share?: number;
  tenants?: Array<string>;
  version: string;
};

export type Workflow = {
  columns: number;
  lanes: number;
  reason: string;
  run: Run;
  steps: Array<Step>;
};

export type WorkflowTask = {
  at?: Step;
  live: number;
  runs: Array<Run>;
  schedule?: string;
  task: string;
  took?: string;
};

export type Workflows = {
  truncated?: boolean;
  workflows: Array<WorkflowTask>;
};
