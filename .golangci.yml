# golangci-lint v2; the Makefile pins its version and runs it with `go run`.
version: "2"

run:
  tests: true
  modules-download-mode: readonly
  allow-parallel-runners: true

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  # By default, only one finding per line is reported.
  uniq-by-line: false

formatters:
  enable: [gofumpt, gci]
  settings:
    gofumpt:
      module-path: github.com/escapement-go/scheduler
      extra-rules: false
    gci:
      sections: [standard, default, "prefix(github.com/escapement-go/scheduler)"]
  exclusions:
    generated: strict
    paths: ['_gen\.go$', '_gen_test\.go$', '\.pb\.go$', '(^|/)testdata/']

linters:
  default: none
  enable:
    - containedctx
    - contextcheck
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - godoclint
    - govet
    - ineffassign
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - testableexamples
    - thelper
    - unconvert
    - unparam
    - unused
    - usetesting

  settings:
    # Import rules between packages are in internal/test/archtest.
    depguard:
      rules:
        superseded:
          list-mode: lax
          files: ["$all"]
          deny:
            - {pkg: "math/rand$", desc: use math/rand/v2}
            - {pkg: io/ioutil, desc: use io and os}
            - {pkg: github.com/pkg/errors, desc: use errors and fmt}

    errcheck:
      check-type-assertions: false
      check-blank: false
      exclude-functions:
        # A deferred Rollback is expected to fail after Commit.
        - (*go.etcd.io/bbolt.Tx).Rollback
        # Neither can fail.
        - (hash.Hash).Write
        - (*github.com/cespare/xxhash/v2.Digest).Write

    errorlint:
      errorf: false # %v deliberately keeps a cause out of the API contract

    exhaustive:
      check: [switch]
      default-signifies-exhaustive: true
      ignore-enum-types: '^time\.(Month|Weekday)$'
      ignore-enum-members: '(End|None)$'

    forbidigo:
      analyze-types: true
      exclude-godoc-examples: true
      forbid:
        - {pattern: '^context\.(Background|TODO)$', msg: "use the caller's context"}
        - {pattern: '^time\.(After|Tick)$', msg: "use a timer and stop it"}
        - {pattern: '^(fmt\.Print(|f|ln)|print|println)$', msg: "library code must not print"}
        - {pattern: '^filepath\.Glob$', msg: "use disk.Glob; a directory name may contain wildcards"}
        - {pattern: '^os\.Exit$', msg: "library code must not exit"}
        - {pattern: '^log\.', pkg: '^log$', msg: "log through the injected slog.Logger"}
        - {pattern: '^slog\.(SetDefault|SetLogLoggerLevel)$', msg: "library code must not change global defaults"}
        - {pattern: '^signal\.', msg: "library code must not trap signals"}
        - {pattern: '^http\.DefaultServeMux$', msg: "library code must not use the global mux"}
        - {pattern: '^time\.(Now|Since|Until|Sleep|NewTimer|NewTicker|AfterFunc)$', msg: "a pure core takes the time as an argument"}

    godoclint:
      default: basic
      enable: [no-unused-link]

    modernize:
      disable: [omitzero] # would change the encoded output

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - {name: atomic}
        - {name: blank-imports}
        - {name: context-as-argument}
        - {name: context-keys-type}
        - {name: defer, arguments: [[call-chain, loop, method-call, return]]}
        - {name: dot-imports}
        - {name: early-return, arguments: [preserve-scope]}
        - {name: empty-block}
        - {name: error-naming}
        - {name: error-return}
        - {name: error-strings}
        - {name: errorf}
        - {name: exported, arguments: [disableStutteringCheck]}
        - {name: identical-branches}
        - {name: increment-decrement}
        - {name: indent-error-flow, arguments: [preserve-scope]}
        - {name: package-comments}
        - {name: range}
        - {name: receiver-naming}
        - {name: redefines-builtin-id}
        - {name: superfluous-else, arguments: [preserve-scope]}
        - {name: time-naming}
        - {name: unexported-return}
        - {name: unnecessary-stmt}
        - {name: unreachable-code}
        - {name: var-declaration}
        - {name: waitgroup-by-value}

    sloglint:
      no-mixed-args: true
      no-global: all
      no-raw-keys: true
      static-msg: true
      msg-style: lowercased
      key-naming-case: snake

    staticcheck:
      checks: [all, "-QF*", -ST1000, -ST1003, -ST1020, -ST1021, -ST1022] # revive and godoclint check comments and names

    thelper:
      benchmark: {begin: false} # parameterized benchmark bodies are not helpers

    usetesting:
      context-background: true
      context-todo: true

  exclusions:
    generated: strict
    warn-unused: false
    paths: ['_gen\.go$', '_gen_test\.go$', '\.pb\.go$', '(^|/)testdata/']
    rules:
      # Only deterministic packages are barred from reading the clock.
      - linters: [forbidigo]
        text: a pure core takes the time
        path-except: '^(engine|engine/cron|dag|store)/[^/]+\.go$'
      # godoclint already reports this.
      - linters: [revive]
        text: 'exported: comment on exported .* should be of the form'
      # Programs and tests may print, exit and create root contexts.
      - linters: [forbidigo, sloglint]
        path: '(_test\.go$|^((ai/)?(examples|bench|cmd)|internal/cli/process|docs|integration|outbox/outboxtest|schedulertest|scripts|console/(ui|browser)|internal/test/(apitarget|apitest|sim|harness|stress|testmain|typecheck)|store/storetest)/)'
      - linters: [containedctx, contextcheck, exhaustive, noctx, unparam]
        path: '(_test\.go$|^((ai/)?(examples|bench)|docs|integration|outbox/outboxtest)/)'
      - linters: [godoclint, revive]
        path: '(_test\.go$|^((ai/)?(examples|bench)|docs|integration|outbox/outboxtest|internal/test/apitest)/)'
        text: '(exported|should start with symbol name|package-comments|should have a package comment|pkg-doc|unused-receiver|empty-block)'
      # Tests and programs release their resources on exit.
      - linters: [errcheck]
        path: '(_test\.go$|^((ai/)?(examples|bench)|docs|integration|outbox/outboxtest)/)'
        text: 'Error return value of .*\.(Close|Shutdown|Remove|RemoveAll|Rollback|Fprint.*)` is not checked'
      # Test bodies passed to schedulertest.Run are not helpers.
      - linters: [thelper]
        path: '_test\.go$'
        text: 'should start from t.Helper'
      # Switching and draining branches writes for the whole workflow. That uses the attempt's
      # context, because the calling branch's may be canceled.
      - linters: [contextcheck]
        path: '^internal/workflow/branch_'
        text: should pass the context parameter
      - linters: [contextcheck]
        text: '->drain->nextToDrain'
      # An interface dictates the signatures of these methods.
      - linters: [unparam]
        path: '^console/'
        text: '\.target - result 1'
      # The generators that go:generate runs are programs.
      - linters: [forbidigo]
        path: '(^|/)(gen|generate)\.go$'
