#!/usr/bin/env bash
# Usage: run.sh [evaluation] [protocol] [tools]
#
# Serves a small language model with llama.cpp on loopback, and runs the given
# stages, or all of them, against it. THREADS sets the server's threads.
#
# Requires micromamba, curl, and Python 3.11 or later with the venv module. The
# first run installs llama.cpp and the model under .cache, which takes 1.5 GB.
set -euo pipefail
cd "$(dirname "$0")/../.."

model=HuggingFaceTB/SmolLM2-135M-Instruct
window=8192
tools=$PWD/scripts/live-model
cache=$PWD/.cache/live-model
weights=$cache/${model#*/}.gguf
GO=${GO:-go}

install_server() {
  if ! command -v micromamba >/dev/null; then
    echo 'micromamba is required to install llama.cpp' >&2
    exit 1
  fi
  micromamba create -y -q -p "$cache/llama" --override-channels -c conda-forge 'llama.cpp=9222=cpu*'
}

# The publisher's repository has no GGUF file, so its weights are converted here.
install_model() {
  local file source=$cache/source
  for file in config.json tokenizer.json tokenizer_config.json model.safetensors; do
    curl -fsSL --retry 3 --create-dirs -o "$source/$file" "${HF_ENDPOINT:-https://huggingface.co}/$model/resolve/main/$file"
  done
  python3 -m venv --clear "$source/venv"
  "$source/venv/bin/pip" install --quiet --disable-pip-version-check --no-compile -r "$tools/requirements.txt"
  "$source/venv/bin/python" "$tools/convert.py" "$source" "$source/model.gguf"
  mv "$source/model.gguf" "$weights"
  rm -rf "$source"
}

server=
stop_server() {
  [ -z "$server" ] || { kill "$server" 2>/dev/null && wait "$server"; } || true
  server=
}
trap stop_server EXIT

# Starts llama.cpp with additional arguments, and sets url. conda-forge's build has
# no half-precision instructions, so it is faster with a 32-bit attention cache.
start_server() {
  local log=$cache/server.log
  : >"$log"
  "$cache/llama/bin/llama-server" --model "$weights" --host 127.0.0.1 --port 0 --ctx-size $window --parallel 1 \
    --threads "${THREADS:-1}" --temp 0 --flash-attn off --cache-type-k f32 --cache-type-v f32 "$@" >>"$log" 2>&1 &
  server=$!
  until url=$(grep -m 1 -o 'http://127.0.0.1:[1-9][0-9]*' "$log") && curl -fs -o /dev/null "$url/health"; do
    if ! kill -0 $server 2>/dev/null; then
      cat "$log" >&2
      exit 1
    fi
    sleep 0.2
  done
  url+=/v1
}

[ -x "$cache/llama/bin/llama-server" ] || install_server
[ -f "$weights" ] || install_model

# A proxy in the environment must not receive the requests.
export no_proxy=127.0.0.1
live_test() { ESCAPEMENT_LIVE_URL=$url $GO -C ai test -count 1 -timeout 1h -p 1 -v "$@"; }

[ $# -gt 0 ] || set -- protocol tools evaluation
for stage; do
  echo "=== $stage: $model"
  case $stage in
  evaluation)
    # The model often repeats itself until it reaches a limit.
    start_server
    live_test . -run '^TestLongEvaluation$' -args -url "$url" -model "$model" -window $window -extra '{"n_predict": 96}'
    ;;
  protocol)
    start_server
    live_test ./openai -run '^TestLive_'
    ;;
  tools)
    start_server --chat-template-file "$tools/tools.jinja"
    live_test ./openai ./examples/... -run '^TestLiveTools_'
    ;;
  *)
    echo "unknown stage $stage; use evaluation, protocol or tools" >&2
    exit 2
    ;;
  esac
  stop_server
done
