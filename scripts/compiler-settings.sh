# Sourced from the repository's root by .ci/run and "make test", which thereby share a build cache.
# shellcheck shell=sh

# Go disables cgo where there is no C compiler, as in the CI step "readme". Disabling
# it everywhere lets that step share the build cache. "make race" enables it.
export CGO_ENABLED=0

# Do not add -trimpath, with which each module that requires the root compiles it again. Debug
# information is never used, and lint runs vet. Each go subcommand ignores the flags it does not support.
export GOFLAGS="${GOFLAGS:+$GOFLAGS }-buildvcs=false -gcflags=all=-dwarf=false -ldflags=-w -timeout=30m -vet=off"

# Collecting garbage less often saves the compiler about a fifth of its CPU time. The wrapper
# keeps the setting from the tests, and does not change the keys of the build cache.
GOFLAGS="$GOFLAGS '-toolexec=env GOGC=600 GOMEMLIMIT=1500MiB'"
